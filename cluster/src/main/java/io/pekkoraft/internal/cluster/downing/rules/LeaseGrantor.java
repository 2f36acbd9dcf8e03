package io.pekkoraft.internal.cluster.downing.rules;

import io.pekkoraft.internal.cluster.downing.rules.DowningEnvironment.ProcessState;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Findings;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Grant;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Link;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Renewal;
import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.ConditionDurations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Grants member leases on a node that is a voter of the placement group. That Raft group replicates
 * the placement table, which records where the replicas are stored and which members have been
 * evicted (ordered to leave the cluster). A member lease is a node's right to stay in the Pekko
 * Cluster; {@link DowningNode} describes the protocol, and {@link MemberLease} is the member's side
 * of it.
 *
 * <p>The grantor grants a lease to each node incarnation (one run of a node) that its placement
 * table does not list as evicted. Each member chooses the duration of its lease. It normally
 * requests the <em>configured lease</em>. After its start, or if its renewals are slow, it requests
 * up to three times as much, which is the <em>longest lease</em>.
 *
 * <p>The grantor also tracks which members have failed to renew their leases, and attaches these
 * {@link Findings} to each grant. Grants are recorded only in memory, so a restarted voter must
 * assume that it has just granted the longest lease to every member. Times are in nanoseconds since
 * the {@link DowningNode} was created.
 */
final class LeaseGrantor {
  private static final long FORGET_AFTER_NANOS = Duration.ofMinutes(1).toNanos();

  private final DowningSettings settings;
  private final DowningEnvironment environment;
  private final Map<Long, Grantee> grantees = new TreeMap<>();
  private final ConditionDurations<Link> cuts = new ConditionDurations<>();
  private Findings findings = Findings.NONE;
  private PlacementTable table;
  private LeaseQuorum quorum;
  private Set<Long> evicted = Set.of();

  /**
   * The time by which all leases that this grantor has no record of have certainly expired, and
   * their holders have had time to stop. Such leases were granted by this voter before a restart,
   * or by other voters before the set of voters changed.
   */
  private long unknownGrantsExpireAt;

  /**
   * The time before which no member is reported as overdue, that is, as having failed to renew its
   * lease in time. After this voter's process was paused, the members have until this time to renew
   * their leases.
   */
  private long noneOverdueUntil;

  /**
   * The grantor's record of a member that has sent a renewal, or that another member's renewal has
   * named as a suspect. A <em>suspect</em> is a member that is unreachable, is exiting, or has been
   * evicted but is still in the cluster.
   */
  private static final class Grantee {
    private Optional<Renewal> last = Optional.empty();
    private boolean isHolder;
    private boolean wasRunning;
    private long renewedAt;
    private long suspectedUntil;

    /**
     * The time from which the member may be evicted. This is normally when its granted lease
     * expires. For a suspect that has never held a lease, see {@link LeaseGrantor#onSuspected}.
     */
    private long dueAt;

    /**
     * The time by which the member has certainly stopped if it has not renewed its lease. This is
     * {@link #dueAt} plus the time for the member to notice the expiry and stop, with an allowance
     * for clock drift.
     */
    private long expiresAt;
  }

  LeaseGrantor(DowningSettings settings, DowningEnvironment environment) {
    this.settings = settings;
    this.environment = environment;
  }

  void onTable(PlacementTable next, LeaseQuorum voters, long now) {
    if (!voters.equals(quorum)) {
      unknownGrantsExpireAt = now + settings.nanosUntilStopped(settings.maxLeaseNanos());
    }
    table = next;
    quorum = voters;
    evicted =
        next.evictions().stream()
            .map(eviction -> eviction.node().uid())
            .collect(Collectors.toSet());
  }

  /**
   * Handles the end of a long pause of this process. The members could not renew their leases with
   * this voter during the pause, so they are given the duration of one configured lease before they
   * count as overdue. The time for which two members have been unable to reach each other (see
   * {@link #cutLinks}) is also measured from zero again.
   */
  void onResumed(long now) {
    noneOverdueUntil = now + settings.lease().toNanos();
    cuts.update(List.of(), now);
  }

  Grant onRenewal(int voter, Renewal renewal, long now) {
    var uid = renewal.from().uid();
    var leaseNanos = Grant.EVICTED;
    if (!evicted.contains(uid)) {
      leaseNanos = Math.min(renewal.leaseNanos(), settings.maxLeaseNanos());
      var grantee = grantee(uid);
      grantee.last = Optional.of(renewal);
      grantee.isHolder |= renewal.isHolder();
      grantee.renewedAt = now;
      extend(grantee, leaseNanos, now);
      renewal.suspects().forEach(suspect -> onSuspected(grantee(suspect), now));
    }
    return new Grant(
        table.id(),
        voter,
        uid,
        renewal.sentAt(),
        leaseNanos,
        table.version(),
        table.evictionCount(),
        quorum,
        findings);
  }

  private Grantee grantee(long uid) {
    return grantees.computeIfAbsent(uid, unknown -> new Grantee());
  }

  /**
   * Records that a renewal has named a member as a suspect (see {@link Grantee}). If the suspect is
   * not known to have ever held a lease and was not already suspected, this method also sets its
   * deadline, the time from which it may be evicted ({@link Grantee#dueAt}).
   *
   * <p>A member that has never held a lease keeps running for the longest lease duration after it
   * last saw all members reachable (see {@link MemberLease#onNothingUnreachable}). The deadline
   * allows for that time plus one more configured lease, because the suspect's own failure detector
   * may notice the network partition later than the reporting member did.
   */
  private void onSuspected(Grantee suspect, long now) {
    if (!suspect.isHolder && now >= suspect.suspectedUntil) {
      extend(suspect, settings.maxLeaseNanos() + settings.lease().toNanos(), now);
    }
    suspect.suspectedUntil = now + DowningNode.RECENT_NANOS;
  }

  private void extend(Grantee grantee, long leaseNanos, long now) {
    grantee.dueAt = Math.max(grantee.dueAt, now + leaseNanos);
    grantee.expiresAt = Math.max(grantee.expiresAt, now + settings.nanosUntilStopped(leaseNanos));
  }

  /**
   * Updates the {@link Findings} that are attached to each grant, and forgets members whose leases
   * expired long ago.
   */
  void tick(long now) {
    grantees
        .values()
        .removeIf(grantee ->
            now - Math.max(grantee.expiresAt, grantee.suspectedUntil) > FORGET_AFTER_NANOS);
    var overdue = new ArrayList<Long>();
    var ended = new ArrayList<Long>();
    var uninformed = new ArrayList<Long>();
    var expired = new ArrayList<Long>();
    grantees.forEach((uid, grantee) -> {
      var hasDeadline = grantee.isHolder || now < grantee.suspectedUntil;
      if (hasDeadline && now >= grantee.dueAt && now >= noneOverdueUntil) {
        overdue.add(uid);
      }
      if (hasDeadline
          && evicted.contains(uid)
          && now >= grantee.expiresAt
          && now >= unknownGrantsExpireAt) {
        expired.add(uid);
      }
      if (settings.trustRefusedConnections() && hasEnded(grantee)) {
        ended.add(uid);
      }
      if (grantee.last.filter(last -> last.evictionCount() < table.evictionCount()).isPresent()) {
        uninformed.add(uid);
      }
    });
    findings = new Findings(overdue, ended, expired, uninformed, cutLinks(now));
  }

  /**
   * Returns true if the network transport reports that the member's process has exited. This method
   * believes such a report only if the transport has reported the same process as running before.
   * The reason is that, just after a node has restarted, the transport may still associate the
   * address with the previous process, and then reports the new process as ended.
   */
  private boolean hasEnded(Grantee grantee) {
    var state =
        grantee
            .last
            .map(last -> environment.processOf(last.from(), last.processUid()))
            .orElse(ProcessState.UNKNOWN);
    grantee.wasRunning |= state == ProcessState.RUNNING;
    return grantee.wasRunning && state == ProcessState.ENDED;
  }

  /**
   * Returns all cut links, that is, pairs of members that both renew their leases although one of
   * them receives no heartbeat responses from the other. Reporting such a link can get one of its
   * members evicted (see {@link CutLinks}), which a brief interruption must not cause. The result
   * is therefore empty until at least one link has been cut for as long as the longer lease of its
   * two members.
   */
  private List<Link> cutLinks(long now) {
    var leases = new LinkedHashMap<Link, Long>();
    for (var uid : grantees.keySet()) {
      recentRenewal(uid, now)
          .ifPresent(observer -> {
            for (var silent : observer.silent()) {
              recentRenewal(silent, now)
                  .ifPresent(subject ->
                      leases.put(
                          Link.between(uid, silent),
                          Math.max(observer.leaseNanos(), subject.leaseNanos())));
            }
          });
    }
    var hasLasted =
        cuts.update(leases.keySet(), now).entrySet().stream()
            .anyMatch(cut -> cut.getValue().toNanos() >= leases.get(cut.getKey()));
    return hasLasted ? List.copyOf(leases.keySet()) : List.of();
  }

  private Optional<Renewal> recentRenewal(long uid, long now) {
    return Optional.ofNullable(grantees.get(uid))
        .filter(
            grantee -> !evicted.contains(uid) && now - grantee.renewedAt < DowningNode.RECENT_NANOS)
        .flatMap(grantee -> grantee.last);
  }
}
