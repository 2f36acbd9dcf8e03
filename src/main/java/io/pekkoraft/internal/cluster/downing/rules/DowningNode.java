package io.pekkoraft.internal.cluster.downing.rules;

import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Findings;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Grant;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Link;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Renewal;
import io.pekkoraft.internal.cluster.downing.rules.MemberState.Status;
import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.Eviction.Reason;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.ConditionDurations;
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
 * One node's part in removing failed members from the Pekko Cluster, which Pekko calls downing.
 * Their entities and singletons then start on other members.
 *
 * <p>An unreachable member may still run behind a network partition. Downing it after a timeout
 * could run an entity twice: a split brain. Keeping the side with most members could keep the side
 * without the data. So the voters of the placement group, the Raft group that replicates the
 * placement table, decide:
 *
 * <ol>
 *   <li>A member stays only while it has a {@link MemberLease} from a quorum of these voters.
 *       Without one, it downs itself. Until its first lease, it is enough that it reaches all
 *       members, because a new cluster has no voters yet.
 *   <li>A member that has failed is <em>evicted</em> by an entry in the placement table. A voter
 *       ({@link LeaseGrantor}) that knows the eviction never renews its lease again.
 *   <li>The others down it when a quorum knows the eviction, and has seen its last grants expire.
 * </ol>
 *
 * <p>For example, with a lease of 5 s, node C is cut off from A and B at 0 s. At about 5 s, C downs
 * itself, and A proposes its eviction. A and B then wait for the stop margin of 1 s and an
 * allowance for clock drift before they down C. The stop margin is the time that C gets to stop its
 * entities. After a start or slow renewals, a lease is up to three times as long as configured.
 *
 * <p>Any two quorums share a voter, so the member has stopped before it is downed, even if the
 * eviction was a misjudgment. There are two exceptions: a paused process can't stop, and refused
 * connections are taken as proof that a process has ended. For these cases, the event store
 * <em>fences</em> an evicted member: it refuses its requests.
 *
 * <p>Each node plays the member's role, and a voter also that of the grantor. Times are nanoseconds
 * since the creation of this object. Not thread-safe.
 */
public final class DowningNode {

  /** How long the content of a message counts as current. */
  static final long RECENT_NANOS = Duration.ofSeconds(2).toNanos();

  private static final int TICKS_PER_RENEWAL = 2;

  /** The oldest healthy member proposes an eviction at once, and each next one this much later. */
  private static final Duration PROPOSER_DELAY = Duration.ofMillis(500);

  private final NodeIncarnation self;
  private final DowningSettings settings;
  private final DowningEnvironment environment;
  private final LongSupplier clock;

  /**
   * For how long each eviction has been due, to be compared with this node's delay as a proposer.
   */
  private final ConditionDurations<Proposal> proposalAges = new ConditionDurations<>();

  /** For how long each evicted or exiting member, by its uid, has been known to have stopped. */
  private final ConditionDurations<Long> stoppedFor = new ConditionDurations<>();

  /**
   * Members that an operator or Pekko has downed. They must still be evicted, so that they are
   * fenced.
   */
  private final Set<NodeIncarnation> downedWithoutEviction = new TreeSet<>();

  /** This node's own lease. Once a quorum has granted it, it is never replaced. */
  private MemberLease lease;

  private final LeaseGrantor grantor;

  /** The latest committed table that this node follows. Without one, it ignores all messages. */
  private Optional<PlacementTable> table = Optional.empty();

  /** The evictions of {@link #table}. */
  private Map<NodeIncarnation, Reason> evicted = Map.of();

  /**
   * What Pekko's failure detector must say about a member: false, for good, once it has stopped,
   * and true while it is exiting and may still run. For other members the detector decides.
   */
  private Map<NodeIncarnation, Boolean> detectorOverrides = Map.of();

  private CompletableFuture<?> proposalInFlight = CompletableFuture.completedFuture(null);
  private long ticks;
  private long lastTickAt;
  private boolean hasDownedSelf;

  /**
   * An eviction to propose. It takes effect only if {@code number} is still the next in the table.
   */
  private record Proposal(long number, NodeIncarnation member, Reason reason) {}

  /**
   * @param nanoTime a monotonic clock
   */
  public DowningNode(
      NodeIncarnation self,
      DowningSettings settings,
      DowningEnvironment environment,
      LongSupplier nanoTime) {
    var start = nanoTime.getAsLong();
    this.self = self;
    this.settings = settings;
    this.environment = environment;
    this.clock = () -> nanoTime.getAsLong() - start;
    this.lease = new MemberLease(settings);
    this.grantor = new LeaseGrantor(settings, environment);
    lease.onNothingUnreachable(0);
  }

  /** Empty until this node has had a lease. */
  public Optional<Duration> remainingLease() {
    return Optional.of(lease)
        .filter(MemberLease::isHeld)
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
    // After a long pause of this process, its lease is extended once, and as a voter it gives the
    // members time to renew theirs. A shorter pause needs neither, because a lease outlasts it.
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
    if (hasDownedSelf || members.isEmpty()) {
      return;
    }
    var reason = reasonToStop(now);
    if (reason.isPresent()) {
      hasDownedSelf = true;
      environment.downSelf(reason.get());
    } else if (table.isPresent()) {
      renewIfDue(members, now);
      downStopped(members, now);
      proposeEvictions(members, now);
    }
  }

  /**
   * Whether to follow a table. One with another id comes from emptied or restored data directories.
   * A node that has held a lease ignores it, so its lease ends, and it stops.
   */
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
      lease = new MemberLease(settings);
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

  /**
   * Renewals have two purposes: they extend the lease, and the grants bring the voters' findings,
   * for which a failover waits. So a node renews often while any member may have failed, and
   * otherwise only as often as the lease needs.
   */
  private void renewIfDue(List<MemberState> members, long now) {
    var isDue = ticks++ % TICKS_PER_RENEWAL == 0;
    if (members.stream().anyMatch(this::isEvicted)) {
      renew(members, now);
    } else if (isDue
        && lease.needsNoRenewal(now)
        && members.stream().allMatch(this::seemsHealthy)) {
      lease.onRenewalSkipped(now);
    } else if (isDue) {
      renew(members, now);
    }
  }

  /** The pings notice a failure within 400 ms, and Pekko's heartbeats only after seconds. */
  private boolean seemsHealthy(MemberState member) {
    return member.status() == Status.UP
        && member.isReachable()
        && member.answers()
        && environment.answersPings(member.node());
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

  /**
   * Whether the recent grants of a quorum all list the subject under this finding. Each grant
   * carries the {@link Findings} of its voter, which say what it knows about the members. A member
   * is <em>overdue</em> if it has not renewed its lease in time, <em>expired</em> if it is also
   * evicted and has had the time to stop, and <em>ended</em> if its process is gone.
   */
  private <T> boolean quorumFinds(Function<Findings, List<T>> finding, T subject, long now) {
    return lease
        .quorum()
        .agrees(voter -> finding.apply(lease.findingsOf(voter, now)).contains(subject));
  }

  /**
   * Downs the members that have surely stopped (step 3). Pekko removes a member that is
   * unavailable, and either down or exiting. So a member becomes unavailable when it is {@link
   * #removable}, and an exiting one not before. An exiting member that only falls silent is evicted
   * like any other.
   */
  private void downStopped(List<MemberState> members, long now) {
    var removable = removable(members, now);
    var next = new HashMap<NodeIncarnation, Boolean>();
    for (var member : members) {
      var isExiting = member.status() == Status.EXITING;
      if (!detectorOverrides.getOrDefault(member.node(), true)) {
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
    if (!next.equals(detectorOverrides)) {
      detectorOverrides = next;
      environment.overrideDetector(next);
    }
  }

  /**
   * Pekko downs an address, not a process. If the member is down already, Pekko may remove it and
   * admit the restarted node before the command arrives, which would then shut that node down.
   */
  private void down(MemberState member) {
    if (member.status() != Status.DOWN) {
      environment.down(member.node());
    }
    environment.logDowned(member.node());
  }

  /**
   * The uids of the stopped members that may be removed now. The remaining members should know an
   * eviction first, because they fence the evicted member when they recover its entities. One that
   * can't save the table delays the failover only by the time of a lease.
   */
  private Set<Long> removable(List<MemberState> members, long now) {
    var gone =
        uids(
            members,
            member ->
                (member.status() == Status.EXITING || isEvicted(member))
                    && hasStopped(member, now));
    var areOthersInformed =
        gone.isEmpty()
            || lease.areInformed(
                uids(members, member -> !isEvicted(member) && !gone.contains(member.uid())),
                table.orElseThrow().evictionCount());
    var isDue = areOthersInformed && !letsOthersGoFirst(members);
    return stoppedFor.heldFor(isDue ? Duration.ZERO : settings.lease(), gone, now);
  }

  /**
   * Whether this node is still joining, and should leave the downing to a full member. Pekko
   * replaces a member without waiting for a joining node to see that, so this node could down the
   * restarted one.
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

  /** Proposes to evict the members that have failed (step 2), one at a time. */
  private void proposeEvictions(List<MemberState> members, long now) {
    var number = table.orElseThrow().evictionCount() + 1;
    var healthy = new ArrayList<MemberState>();
    var due = new ArrayList<Proposal>();
    for (var member : members) {
      if (!isEvicted(member) && detectorOverrides.getOrDefault(member.node(), true)) {
        failureOf(member, now)
            .ifPresentOrElse(
                reason -> due.add(new Proposal(number, member.node(), reason)),
                () -> healthy.add(member));
      }
      if (member.status() == Status.DOWN) {
        downedWithoutEviction.add(member.node());
      }
    }
    downedWithoutEviction.removeIf(evicted::containsKey);
    downedWithoutEviction.forEach(member -> due.add(new Proposal(number, member, Reason.DOWNED)));
    if (due.isEmpty()) {
      victimOfCuts(healthy, now)
          .ifPresent(victim -> due.add(new Proposal(number, victim.node(), Reason.LINK_CUT)));
    }
    var rank = healthy.stream().takeWhile(member -> !member.node().equals(self)).count();
    for (var proposal : proposalAges.heldFor(PROPOSER_DELAY.multipliedBy(rank), due, now)) {
      if (proposalInFlight.isDone() && !wouldForgetMember(members)) {
        proposalInFlight =
            environment
                .evict(proposal.number(), proposal.member(), proposal.reason())
                .toCompletableFuture();
      }
    }
  }

  /**
   * The table keeps only the latest evictions. Returns whether another one would push out that of a
   * member that is not down yet, whose lease the voters could then renew.
   */
  private boolean wouldForgetMember(List<MemberState> members) {
    var evictions = table.orElseThrow().evictions();
    return evictions.size() == Eviction.MAX_KEPT
        && members.stream()
            .map(MemberState::node)
            .anyMatch(
                node ->
                    node.equals(evictions.get(0).node())
                        && detectorOverrides.getOrDefault(node, true));
  }

  private Optional<Reason> failureOf(MemberState member, long now) {
    if (quorumFinds(Findings::ended, member.uid(), now)) {
      return Optional.of(Reason.PROCESS_ENDED);
    }
    return quorumFinds(Findings::overdue, member.uid(), now)
        ? Optional.of(Reason.LEASE_EXPIRED)
        : Optional.empty();
  }

  /** The member to evict if members that all have leases can't reach each other. */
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
