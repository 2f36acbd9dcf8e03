package io.pekkoraft.internal.cluster.downing.rules;

import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Findings;
import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Grant;
import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.core.raft.rules.election.RecentDelays;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * This node's member lease, which is its right to stay in the Pekko Cluster. {@link DowningNode}
 * describes the protocol, and downs the node when the lease expires.
 *
 * <p>The node regularly sends a request for the lease (a <em>renewal</em>) to the voters of the
 * placement group (see {@link LeaseQuorum}), and this class collects their responses (the
 * <em>grants</em>). The placement group is the Raft group that replicates the placement table,
 * which records where the replicas are stored and which members have been evicted (ordered to leave
 * the cluster).
 *
 * <p>The lease is valid as long as the grants of a quorum are valid. Each grant is counted from the
 * moment at which the node sent its renewal, so a delayed response cannot lengthen the lease. For
 * example, if two of three voters grant 5 s in response to a renewal sent at 10 s, the lease
 * expires at 15 s. Times are in nanoseconds since the {@link DowningNode} was created.
 */
final class MemberLease {
  /**
   * The factor by which the longest recent gap between successful renewals is multiplied to compute
   * the lease duration to request. A node whose renewals are slow thus requests a longer lease. The
   * result is limited to the range from the configured lease to {@link
   * DowningSettings#maxLeaseNanos}.
   */
  private static final int GAPS_PER_LEASE = 4;

  /**
   * Limits how long {@link #needsNoRenewal} lets the node skip renewals. With the value 8, no
   * renewal is skipped once an eighth of the configured lease has passed since the last successful
   * renewal was sent.
   */
  private static final int SKIPPED_PART_OF_LEASE = 8;

  private final DowningSettings settings;

  /**
   * The latest grant of each voter. A voter is identified by the number that the placement table
   * has assigned to its data directory (the directory in which its node stores replicas).
   */
  private final Map<Integer, Grant> grants = new TreeMap<>();

  private final RecentDelays gaps = new RecentDelays();

  /**
   * The voters that grant the lease, according to the newest placement table that this node uses or
   * that a voter has reported in a grant. A node that stores data uses a new table only after it
   * has saved the table. Because grants also update the quorum, the node can keep its lease even if
   * its disk cannot save the table.
   */
  private LeaseQuorum quorum;

  private long tableVersion;
  private long evictionCount;

  /** The send time of the latest renewal that a quorum has answered. */
  private long renewedAt;

  /**
   * The time at which the member last skipped a renewal on purpose. The period before this time
   * does not count as part of a gap between renewals.
   */
  private long skippedAt;

  /**
   * The time at which the lease expires and the member must stop. Once a quorum has granted the
   * lease, this time never decreases.
   */
  private long endsAt;

  /**
   * True if a quorum has ever granted the lease. The flag stays true after the lease has expired.
   */
  private boolean isHeld;

  /**
   * True if a voter has reported that this member is evicted, so that the member must down itself.
   * The flag is also set if this member has held a lease, and more evictions have happened since
   * its last grant than the placement table keeps. An eviction of this member may then have been
   * dropped from the table already.
   */
  private boolean isRefused;

  /** True if {@link #onResumed} has been called since the last successful renewal. */
  private boolean hasUsedGrace;

  MemberLease(DowningSettings settings) {
    this.settings = settings;
  }

  void onTable(long version, LeaseQuorum voters) {
    if (version > tableVersion) {
      tableVersion = version;
      quorum = voters;
    }
  }

  void onGrant(Grant grant, long now) {
    var mayBeForgotten = isHeld && grant.evictionCount() - evictionCount > Eviction.MAX_KEPT;
    isRefused |= grant.leaseNanos() == Grant.EVICTED || mayBeForgotten;
    evictionCount = Math.max(evictionCount, grant.evictionCount());
    onTable(grant.tableVersion(), grant.quorum());
    grants.merge(
        grant.voter(), grant, (known, next) -> known.sentAt() > next.sentAt() ? known : next);
    var renewed = reached(Grant::sentAt);
    if (renewed > renewedAt) {
      // The first grant has no preceding gap. Record the longest lease duration as its gap, so that
      // nanosToRequest keeps requesting the longest lease for a while, because a starting JVM is
      // slow.
      var gap = isHeld ? now - Math.max(renewedAt, skippedAt) : settings.maxLeaseNanos();
      gaps.add(Duration.ofNanos(gap), now);
      renewedAt = renewed;
      var end = reached(last -> last.sentAt() + last.leaseNanos());
      if (end > now) {
        endsAt = isHeld ? Math.max(endsAt, end) : end;
        isHeld = true;
        hasUsedGrace = false;
      }
    }
  }

  private long reached(ToLongFunction<Grant> value) {
    return quorum.reached(
        voter -> grants.containsKey(voter) ? value.applyAsLong(grants.get(voter)) : 0);
  }

  /**
   * Records that this node has not joined the cluster yet, or that all members are reachable. Until
   * a quorum has granted the first lease, each call lets the node stay for the longest lease
   * duration. This is necessary because a new cluster has members before it has a placement group
   * that could grant leases.
   */
  void onNothingUnreachable(long now) {
    if (!isHeld) {
      endsAt = now + settings.maxLeaseNanos();
    }
  }

  /**
   * Handles the end of a long pause of this process by letting the lease last for at least one more
   * configured lease duration. All nodes may have been paused together, so the member is given a
   * chance to ask the voters before it downs itself. The lease is extended in this way only once
   * between successful renewals.
   */
  void onResumed(long now) {
    if (!hasUsedGrace) {
      hasUsedGrace = true;
      endsAt = Math.max(endsAt, now + settings.lease().toNanos());
    }
  }

  /**
   * Returns true if the next renewal can be skipped, because a quorum has granted the lease very
   * recently and no voter has reported a finding. A finding is a voter's observation about any
   * member, for example that the member has not renewed its lease in time. Findings arrive only
   * with grants, and a failover depends on them. While there are findings, the node therefore sends
   * every renewal.
   *
   * <p>A renewal also lists the members that do not answer this node's heartbeats. Voters ignore
   * that list once the renewal is older than {@link DowningNode#RECENT_NANOS}. To stay well within
   * that time, the node skips renewals for at most a quarter of it, even if the lease is long.
   */
  boolean needsNoRenewal(long now) {
    var limit =
        Math.min(settings.lease().toNanos() / SKIPPED_PART_OF_LEASE, DowningNode.RECENT_NANOS / 4);
    return isHeld
        && now - renewedAt < limit
        && quorum.voters().stream().allMatch(voter -> findingsOf(voter, now).equals(Findings.NONE));
  }

  void onRenewalSkipped(long now) {
    skippedAt = now;
  }

  long nanosToRequest(long now) {
    var wanted = Math.max(settings.lease().toNanos(), GAPS_PER_LEASE * gaps.longest(now).toNanos());
    return isHeld ? Math.min(wanted, settings.maxLeaseNanos()) : settings.maxLeaseNanos();
  }

  long remainingNanos(long now) {
    return Math.max(0, endsAt - now);
  }

  boolean isHeld() {
    return isHeld;
  }

  boolean isRefused() {
    return isRefused;
  }

  LeaseQuorum quorum() {
    return quorum;
  }

  /**
   * Returns true if a quorum of voters confirms that all the given members know of the first {@code
   * evictions} evictions.
   */
  boolean areInformed(List<Long> members, long evictions) {
    return reached(grant ->
        Collections.disjoint(grant.findings().uninformed(), members) ? grant.evictionCount() : 0)
        >= evictions;
  }

  /**
   * Returns the findings in the latest grant of {@code voter}. The result is {@code Findings.NONE}
   * if the voter has answered no renewal that was sent within the last {@link
   * DowningNode#RECENT_NANOS}, or if the grant names a lease quorum other than the current quorum.
   */
  Findings findingsOf(int voter, long now) {
    var grant = grants.get(voter);
    return grant != null
            && now - grant.sentAt() < DowningNode.RECENT_NANOS
            && grant.quorum().equals(quorum)
        ? grant.findings()
        : Findings.NONE;
  }
}
