package io.pekkoraft.internal.downing.rules;

import io.pekkoraft.internal.common.util.Stopwatches;
import io.pekkoraft.internal.downing.rules.LeaseMessage.Findings;
import io.pekkoraft.internal.downing.rules.LeaseMessage.Grant;
import io.pekkoraft.internal.downing.rules.LeaseMessage.Link;
import io.pekkoraft.internal.downing.rules.LeaseMessage.Renewal;
import io.pekkoraft.internal.downing.rules.MemberState.Status;
import io.pekkoraft.internal.placement.cluster.DowningSettings;
import io.pekkoraft.internal.placement.plan.Eviction;
import io.pekkoraft.internal.placement.plan.Eviction.Reason;
import io.pekkoraft.internal.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * One node's part in downing by a quorum. Not thread-safe.
 *
 * <ol>
 *   <li>A member stays only while it has a {@link Lease} from a {@link LeaseQuorum}.
 *   <li>A member that has failed is evicted by an entry of the placement group. A {@link Grantor}
 *       that knows the eviction never renews its lease again.
 *   <li>The others down it when a quorum knows the eviction, and has seen its last grants expire.
 * </ol>
 *
 * <p>Any two quorums share a voter, so the member has stopped before it is downed, even if the
 * eviction was a misjudgment. There are two exceptions, for which the event store is fenced: a
 * paused process can't stop, and refused connections are taken as proof that a process has ended.
 */
public final class DowningNode {

  /** How long the content of a message counts as current. */
  static final long RECENT_NANOS = Duration.ofSeconds(2).toNanos();

  private static final int TICKS_PER_RENEWAL = 2;

  /** The oldest healthy member proposes an eviction at once, and each next one this much later. */
  private static final Duration PROPOSER_DELAY = Duration.ofMillis(500);

  private final NodeIncarnation self;
  private final DowningSettings settings;
  private final Environment environment;
  private final LongSupplier clock;
  private final Stopwatches<Proposal> proposals = new Stopwatches<>();
  private final Stopwatches<Long> stopped = new Stopwatches<>();

  /** The members that were downed without an eviction, which they still need to be fenced. */
  private final Set<NodeIncarnation> downed = new TreeSet<>();

  private Lease lease;
  private final Grantor grantor;
  private Optional<PlacementTable> table = Optional.empty();
  private Map<NodeIncarnation, Reason> evicted = Map.of();
  private Map<NodeIncarnation, Boolean> availability = Map.of();
  private CompletableFuture<?> proposing = CompletableFuture.completedFuture(null);
  private long ticks;
  private long lastTickAt;
  private boolean isDown;

  private record Proposal(long number, NodeIncarnation member, Reason reason) {}

  /**
   * @param nanoTime a monotonic clock
   */
  public DowningNode(
      NodeIncarnation self,
      DowningSettings settings,
      Environment environment,
      LongSupplier nanoTime) {
    var start = nanoTime.getAsLong();
    this.self = self;
    this.settings = settings;
    this.environment = environment;
    this.clock = () -> nanoTime.getAsLong() - start;
    this.lease = new Lease(settings);
    this.grantor = new Grantor(settings, environment);
    lease.onNothingUnreachable(0);
  }

  /** Empty until this node has had a lease. */
  public Optional<Duration> remainingLease() {
    return Optional.of(lease)
        .filter(Lease::isHeld)
        .map(held -> Duration.ofNanos(held.remainingNanos(clock.getAsLong())));
  }

  public void receive(LeaseMessage message) {
    if (table.isEmpty() || !table.get().id().equals(message.tableId())) {
      return;
    }
    var now = clock.getAsLong();
    if (message instanceof Renewal renewal) {
      environment
          .ownDataDir()
          .ifPresent(
              voter -> environment.send(renewal.from(), grantor.onRenewal(voter, renewal, now)));
    } else if (message instanceof Grant grant && grant.to() == self.uid()) {
      lease.onGrant(grant, now);
    }
  }

  /** Call it every {@link DowningSettings#TICK_INTERVAL}. */
  public void tick() {
    var latest = environment.table();
    var members = environment.members();
    var now = clock.getAsLong();
    // A lease outlasts a shorter pause.
    if (now - lastTickAt > settings.lease().toNanos() / 2) {
      lease.onResumed(now);
      grantor.onResumed(now);
    }
    lastTickAt = now;
    latest.filter(this::isNew).ifPresent(next -> adopt(next, now));
    grantor.tick(now);
    if (members.stream().allMatch(MemberState::isReachable)) {
      lease.onNothingUnreachable(now);
    }
    if (isDown || members.isEmpty()) {
      return;
    }
    var reason = reasonToStop(now);
    if (reason.isPresent()) {
      isDown = true;
      environment.downSelf(reason.get());
    } else if (table.isPresent()) {
      if (ticks++ % TICKS_PER_RENEWAL == 0 || members.stream().anyMatch(this::isEvicted)) {
        renew(members, now);
      }
      downStopped(members, now);
      propose(members, now);
    }
  }

  /** A holder ignores the table of emptied or restored data directories, so its lease ends. */
  private boolean isNew(PlacementTable next) {
    return next.version() > 0
        && table
            .map(
                known ->
                    known.id().equals(next.id())
                        ? next.version() > known.version()
                        : !lease.isHeld())
            .orElse(true);
  }

  private void adopt(PlacementTable next, long now) {
    if (table.isPresent() && !table.get().id().equals(next.id())) {
      lease = new Lease(settings);
      lease.onNothingUnreachable(now);
    }
    table = Optional.of(next);
    evicted = next.evictions().stream().collect(Collectors.toMap(Eviction::node, Eviction::reason));
    var quorum = LeaseQuorum.of(next);
    lease.onTable(next.version(), quorum);
    grantor.onTable(next, quorum, now);
  }

  private Optional<String> reasonToStop(long now) {
    if (evicted.containsKey(self)) {
      return Optional.of("it was evicted: " + evicted.get(self).description());
    }
    if (lease.isRefused()) {
      return Optional.of("it was evicted");
    }
    return lease.remainingNanos(now) == 0
        ? Optional.of("no quorum of the group " + PlacementTable.GROUP + " has renewed its lease")
        : Optional.empty();
  }

  private void renew(List<MemberState> members, long now) {
    var renewal =
        new Renewal(
            table.orElseThrow().id(),
            self,
            environment.processUid(),
            now,
            lease.nanosToRequest(now),
            lease.isHeld(),
            table.orElseThrow().evictionCount(),
            uids(
                members,
                member ->
                    !member.isReachable()
                        || member.status() == Status.EXITING
                        || isEvicted(member)),
            uids(members, member -> !member.answers()));
    lease.quorum().voters().forEach(voter -> environment.send(voter, renewal));
  }

  private static List<Long> uids(List<MemberState> members, Predicate<MemberState> condition) {
    return members.stream().filter(condition).map(MemberState::uid).toList();
  }

  private boolean isEvicted(MemberState member) {
    return evicted.containsKey(member.node());
  }

  private <T> boolean quorumFinds(Function<Findings, List<T>> finding, T subject, long now) {
    return lease
        .quorum()
        .agrees(voter -> finding.apply(lease.findingsOf(voter, now)).contains(subject));
  }

  /**
   * Pekko removes a member that is unavailable, and either down or exiting. So a member becomes
   * unavailable as soon as it has stopped, and an exiting one not before.
   */
  private void downStopped(List<MemberState> members, long now) {
    var removable = removable(members, now);
    var next = new HashMap<NodeIncarnation, Boolean>();
    for (var member : members) {
      var isExiting = member.status() == Status.EXITING;
      if (!availability.getOrDefault(member.node(), true)) {
        next.put(member.node(), false);
      } else if (removable.contains(member.uid())) {
        next.put(member.node(), false);
        if (!isExiting) {
          down(member);
        }
      } else if (isExiting) {
        next.put(member.node(), true);
      }
    }
    if (!next.equals(availability)) {
      availability = next;
      environment.overrideDetector(next);
    }
  }

  /**
   * Pekko downs an address. If the member is down already, Pekko may remove it and admit its
   * successor before the command arrives, which would then shut the restarted node down.
   */
  private void down(MemberState member) {
    if (member.status() != Status.DOWN) {
      environment.down(member.node());
    }
    environment.logDowned(member.node());
  }

  /**
   * The members that take over should know an eviction first, because their recoveries fence the
   * evicted member. One that can't save the table delays the failover only by the time of a lease.
   */
  private Set<Long> removable(List<MemberState> members, long now) {
    var gone =
        uids(
            members,
            member ->
                (member.status() == Status.EXITING || isEvicted(member))
                    && hasStopped(member, now));
    var isKnown =
        gone.isEmpty()
            || lease.areInformed(
                uids(members, member -> !isEvicted(member) && !gone.contains(member.uid())),
                table.orElseThrow().evictionCount());
    var isDue = isKnown && !letsOthersGoFirst(members);
    return stopped.heldFor(isDue ? Duration.ZERO : settings.lease(), gone, now);
  }

  /**
   * Pekko replaces a member without waiting for a joining node to see that it is down, so such a
   * node could down the successor.
   */
  private boolean letsOthersGoFirst(List<MemberState> members) {
    return members.stream().anyMatch(it -> it.node().equals(self) && it.status() == Status.JOINING)
        && members.stream()
            .anyMatch(it -> it.status() == Status.UP && it.isReachable() && !isEvicted(it));
  }

  private boolean hasStopped(MemberState member, long now) {
    return evicted.get(member.node()) == Reason.PROCESS_ENDED
        || quorumFinds(Findings::ended, member.uid(), now)
        || quorumFinds(Findings::expired, member.uid(), now);
  }

  private void propose(List<MemberState> members, long now) {
    var number = table.orElseThrow().evictionCount() + 1;
    var healthy = new ArrayList<MemberState>();
    var due = new ArrayList<Proposal>();
    for (var member : members) {
      if (!isEvicted(member) && availability.getOrDefault(member.node(), true)) {
        failureOf(member, now)
            .ifPresentOrElse(
                reason -> due.add(new Proposal(number, member.node(), reason)),
                () -> healthy.add(member));
      }
      if (member.status() == Status.DOWN) {
        downed.add(member.node());
      }
    }
    downed.removeIf(evicted::containsKey);
    downed.forEach(member -> due.add(new Proposal(number, member, Reason.DOWNED)));
    if (due.isEmpty()) {
      victimOfCuts(healthy, now)
          .ifPresent(victim -> due.add(new Proposal(number, victim.node(), Reason.LINK_CUT)));
    }
    var rank = healthy.stream().takeWhile(member -> !member.node().equals(self)).count();
    for (var proposal : proposals.heldFor(PROPOSER_DELAY.multipliedBy(rank), due, now)) {
      if (proposing.isDone() && !wouldForgetMember(members)) {
        proposing =
            environment
                .evict(proposal.number(), proposal.member(), proposal.reason())
                .toCompletableFuture();
      }
    }
  }

  /** An eviction stays in the table until its member is down. */
  private boolean wouldForgetMember(List<MemberState> members) {
    var evictions = table.orElseThrow().evictions();
    return evictions.size() == Eviction.MAX_KEPT
        && members.stream()
            .map(MemberState::node)
            .anyMatch(
                node ->
                    node.equals(evictions.get(0).node()) && availability.getOrDefault(node, true));
  }

  private Optional<Reason> failureOf(MemberState member, long now) {
    if (quorumFinds(Findings::ended, member.uid(), now)) {
      return Optional.of(Reason.PROCESS_ENDED);
    }
    return quorumFinds(Findings::overdue, member.uid(), now)
        ? Optional.of(Reason.LEASE_EXPIRED)
        : Optional.empty();
  }

  private Optional<MemberState> victimOfCuts(List<MemberState> healthy, long now) {
    var reported = new LinkedHashSet<Link>();
    lease
        .quorum()
        .voters()
        .forEach(voter -> reported.addAll(lease.findingsOf(voter, now).cutLinks()));
    if (reported.isEmpty()) {
      return Optional.empty();
    }
    var staying =
        uids(healthy, member -> member.status() == Status.UP || member.status() == Status.JOINING);
    var links =
        reported.stream()
            .filter(link -> staying.contains(link.one()) && staying.contains(link.other()))
            .toList();
    return new CutLinks(table.orElseThrow(), healthy, links, environment.presentDataDirs())
        .victim();
  }
}
