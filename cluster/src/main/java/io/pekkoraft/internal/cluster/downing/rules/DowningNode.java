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
 * One node's part in downing failed members of the Pekko Cluster. Pekko removes a member that has
 * been downed, and the member's entities and singletons then start on other members.
 *
 * <p>An unreachable member may still be running behind a network partition. Downing it after a
 * timeout could run an entity twice (a split brain). Keeping the side with the most members could
 * keep the side that does not have the data. The decision is therefore made by the <em>voters</em>
 * of the placement group. That is the Raft group that replicates the placement table, which records
 * where all replicas are stored. The protocol has three steps:
 *
 * <ol>
 *   <li>A member stays only while it has a {@link MemberLease} from a quorum of the voters. If the
 *       lease expires, the member downs itself. Until its first lease, a member may also stay as
 *       long as all members are reachable, because a new cluster has no voters yet.
 *   <li>A member that has failed is <em>evicted</em> by an entry in the placement table. A voter
 *       ({@link LeaseGrantor}) that has seen the eviction never renews that member's lease again.
 *   <li>The other members down the evicted member when a quorum of voters has seen the eviction and
 *       the last leases that these voters granted to the member have expired. Only then does Pekko
 *       remove the member, even if it was downed earlier (see {@link RemovalPermit}).
 * </ol>
 *
 * For example, with a lease of 4 s, node C is cut off from A and B at 0 s. At about 4 s, C downs
 * itself, and A proposes to evict C. A and B then wait for the stop margin of 1 s, plus an
 * allowance for clock drift, before they down C. The stop margin is the time that C is given to
 * stop its entities. A node that has just started, or whose renewals are slow, requests a lease of
 * up to three times the configured duration, so that mere slowness does not make it down itself. If
 * such a node fails, downing it can take correspondingly longer.
 *
 * <p>Any two quorums share a voter, so after step 3 the member cannot hold a lease from any quorum.
 * It has therefore stopped before it is removed, even if the eviction was a misjudgment. There are
 * two exceptions. First, a paused process cannot stop itself. Second, with {@link
 * DowningSettings#trustRefusedConnections}, a member that only seems to have crashed is removed
 * without waiting for its lease to expire. To cover these cases, the event store (this library's
 * replicated storage for Pekko Persistence) <em>fences</em> an evicted member, which means that it
 * rejects the member's requests.
 *
 * <p>On every node, this class maintains the node's own lease. On a node that is a voter, it also
 * grants leases. Times are in nanoseconds since the creation of this object. This class is not
 * thread-safe.
 */
public final class DowningNode {

  /** The time for which the information in a lease renewal or grant is considered up to date. */
  static final long RECENT_NANOS = Duration.ofSeconds(2).toNanos();

  private static final int TICKS_PER_RENEWAL = 2;

  /**
   * The delay between the members that propose the same eviction. The oldest healthy member
   * proposes the eviction immediately, and each younger member waits this much longer than the
   * previous member.
   */
  private static final Duration PROPOSER_DELAY = Duration.ofMillis(500);

  private final NodeIncarnation self;
  private final DowningSettings settings;
  private final DowningEnvironment environment;
  private final LongSupplier clock;

  /**
   * Tracks how long this node has considered each eviction necessary. This node proposes an
   * eviction only after that time has reached the node's delay (see {@link #PROPOSER_DELAY}).
   */
  private final ConditionDurations<Proposal> proposalAges = new ConditionDurations<>();

  /**
   * Tracks how long each evicted or exiting member, identified by its uid, has been known to have
   * stopped.
   */
  private final ConditionDurations<Long> stoppedFor = new ConditionDurations<>();

  /**
   * The members that have been downed, for example by an operator or by Pekko, and that have not
   * been evicted yet. They must still be evicted, so that the event store rejects their requests.
   */
  private final Set<NodeIncarnation> downedWithoutEviction = new TreeSet<>();

  /**
   * This node's own lease. The object is replaced if the node switches to a placement table with a
   * different id, which never happens once a quorum has granted the lease.
   */
  private MemberLease lease;

  private final LeaseGrantor grantor;

  /**
   * The latest committed placement table that this node has adopted. While this is empty, the node
   * ignores all lease messages.
   */
  private Optional<PlacementTable> table = Optional.empty();

  /** The members that {@link #table} lists as evicted, with the reason for each eviction. */
  private Map<NodeIncarnation, Reason> evicted = Map.of();

  /**
   * The availability that Pekko's failure detector must report for a member. Once a member is
   * {@link #removable}, its value is false and stays false. The value is true while the member is
   * exiting and may still be running. For members that are not in the map, the detector decides.
   */
  private Map<NodeIncarnation, Boolean> detectorOverrides = Map.of();

  private RemovalPermit removalPermit = RemovalPermit.ANY_MEMBER;
  private CompletableFuture<?> proposalInFlight = CompletableFuture.completedFuture(null);
  private long ticks;
  private long lastTickAt;
  private boolean hasDownedSelf;

  /**
   * An eviction to propose. The placement table numbers its evictions consecutively, and the
   * proposal takes effect only if {@code number} is still the next number.
   */
  private record Proposal(long number, NodeIncarnation member, Reason reason) {}

  /**
   * Creates the downing state for the node {@code self}.
   *
   * @param nanoTime a monotonic clock, in nanoseconds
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

  /**
   * Returns the remaining time of this node's lease, or empty if no quorum has granted the node a
   * lease yet.
   */
  public Optional<Duration> remainingLease() {
    return Optional.of(lease)
        .filter(MemberLease::isHeld)
        .map(held -> Duration.ofNanos(held.remainingNanos(clock.getAsLong())));
  }

  public RemovalPermit removalPermit() {
    return removalPermit;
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

  /**
   * Performs the periodic work of the protocol. A node that has joined the cluster downs itself if
   * it has been evicted or its lease has expired. Otherwise, once it has a placement table, it
   * renews its lease when a renewal is due, downs members that have stopped, and proposes
   * evictions. Call this method every {@link DowningSettings#TICK_INTERVAL}.
   */
  public void tick() {
    var latest = environment.table();
    var members = environment.members();
    var now = clock.getAsLong();
    // A gap of more than 3/5 of a lease between two ticks is taken to mean that this process was
    // paused, for example by garbage collection. All nodes may have been paused together, so extend
    // this node's lease to give the node time to renew it. Further pauses do not extend the lease
    // again until a quorum has renewed it. If the node was evicted during the pause, the event
    // store fences it (see the class comment). If the node is a voter, also give the other members
    // time to renew their leases. A shorter pause needs no special handling, because a lease
    // outlasts it.
    if (now - lastTickAt > settings.lease().toNanos() * 3 / 5) {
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
   * Returns true if this node should adopt the placement table {@code next}. A table with version 0
   * is not committed yet, and is never adopted. A table with the same id as the current table is
   * adopted if its version is higher.
   *
   * <p>A table with a different id normally comes from nodes whose stored data was deleted or
   * restored from a backup. A node adopts such a table only if the node has never held a lease.
   * Otherwise the node keeps the old id in its renewals. Voters that use the new table ignore these
   * renewals, so the node's lease expires and the node shuts down.
   */
  private boolean isNew(PlacementTable next) {
    return next.version() > 0
        && table
            .map(known ->
                known.id().equals(next.id()) ? next.version() > known.version() : !lease.isHeld())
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
    updateRemovalPermit();
  }

  private void updateRemovalPermit() {
    var stopped =
        detectorOverrides.keySet().stream()
            .filter(member -> !detectorOverrides.get(member))
            .map(NodeIncarnation::uid)
            .collect(Collectors.toSet());
    removalPermit = RemovalPermit.of(stopped, settings.trustRefusedConnections());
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
   * Sends a lease renewal to the voters if one is due. A renewal extends the lease, and the grants
   * that answer it carry the voters' {@link Findings} about failed members, which a failover
   * depends on. A node therefore renews frequently while any member may have failed, and skips some
   * renewals while all members seem healthy.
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

  /**
   * Returns true if the member is up and shows no sign of a failure. The pings of the library's own
   * network transport are checked as well, because they detect a failure after 400 ms by default,
   * whereas Pekko's heartbeats take seconds.
   */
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
   * Returns true if the recent grants of a quorum of voters all contain {@code subject} in the list
   * that {@code finding} selects.
   *
   * <p>Each grant carries the {@link Findings} of its voter, which describe what the voter has
   * observed about the members. A member is <em>overdue</em> if it has not renewed its lease in
   * time, <em>expired</em> if it has also been evicted and has had the time to stop, and
   * <em>ended</em> if its process has exited.
   */
  private <T> boolean quorumFinds(Function<Findings, List<T>> finding, T subject, long now) {
    return lease
        .quorum()
        .agrees(voter -> finding.apply(lease.findingsOf(voter, now)).contains(subject));
  }

  /**
   * Downs the evicted members that are considered to have stopped (step 3 in the class comment),
   * and updates the overrides of Pekko's failure detector.
   *
   * <p>Pekko removes a member that is unavailable and either down or exiting. This method therefore
   * reports a member as unavailable as soon as the member is {@link #removable}, and keeps an
   * exiting member available until then. An exiting member that merely stops responding is evicted
   * like any other member.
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
      updateRemovalPermit();
    }
  }

  /**
   * Downs the member unless it is down already, and logs the reason. A member must not be downed
   * again, because Pekko downs an address, not a process. Pekko could remove the member and admit
   * the restarted node before the second command arrives, and that command would then shut down the
   * restarted node.
   */
  private void down(MemberState member) {
    if (member.status() != Status.DOWN) {
      environment.down(member.node());
    }
    environment.logDowned(member.node());
  }

  /**
   * Returns the uids of the evicted or exiting members that have stopped, and that Pekko may now
   * remove from its list of members.
   *
   * <p>The removal waits until the remaining members have seen the eviction. When they recover the
   * evicted member's entities, they make the event store reject that member's requests, which they
   * can do only if they know of its eviction. A node that is still joining also waits, so that a
   * member that is up can act first (see {@link #letsOthersGoFirst}).
   *
   * <p>A member that stores data sees an eviction only after it has saved the new placement table
   * to its disk. The wait is limited to the duration of one lease, so a member with a failed disk
   * delays the failover by no more than that.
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
   * Returns true if this node is still joining and should leave the downing to a member that is up.
   * Pekko does not wait for a joining node to see a membership change. This node may therefore
   * still see a member that Pekko has already removed and replaced by a restarted node at the same
   * address. Because Pekko downs by address, this node could then down the restarted node.
   */
  private boolean letsOthersGoFirst(List<MemberState> members) {
    return members.stream().anyMatch(it -> it.node().equals(self) && it.status() == Status.JOINING)
        && members.stream()
            .anyMatch(it -> it.status() == Status.UP && it.isReachable() && !isEvicted(it));
  }

  private boolean hasStopped(MemberState member, long now) {
    return hasEnded(member, now) || quorumFinds(Findings::expired, member.uid(), now);
  }

  /**
   * Returns true if the member's process seems to have exited, and this node trusts that sign.
   * Voters with another configuration, as during a rolling upgrade, may report it regardless.
   */
  private boolean hasEnded(MemberState member, long now) {
    return settings.trustRefusedConnections()
        && (evicted.get(member.node()) == Reason.PROCESS_ENDED
            || quorumFinds(Findings::ended, member.uid(), now));
  }

  /**
   * Proposes to evict the members that have failed (step 2 in the class comment), with at most one
   * proposal in flight.
   */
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
   * Returns true if another eviction would make the placement table forget the eviction of a member
   * that is still in the cluster and is not {@link #removable} yet. The table keeps only the latest
   * evictions, and the voters could renew the lease of a member whose eviction has been dropped.
   */
  private boolean wouldForgetMember(List<MemberState> members) {
    var evictions = table.orElseThrow().evictions();
    return evictions.size() == Eviction.MAX_KEPT
        && members.stream()
            .map(MemberState::node)
            .anyMatch(node ->
                node.equals(evictions.get(0).node()) && detectorOverrides.getOrDefault(node, true));
  }

  private Optional<Reason> failureOf(MemberState member, long now) {
    if (hasEnded(member, now)) {
      return Optional.of(Reason.PROCESS_ENDED);
    }
    return quorumFinds(Findings::overdue, member.uid(), now)
        ? Optional.of(Reason.LEASE_EXPIRED)
        : Optional.empty();
  }

  /**
   * Returns the member to evict because some members cannot reach each other although they all hold
   * leases, or empty if no member should be evicted for that reason.
   */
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
