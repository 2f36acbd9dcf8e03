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
 * A member's right to stay in the cluster. It lasts as long as the grants of a quorum, each counted
 * from the moment at which the member requested it. Times are nanoseconds since the node's start.
 */
final class MemberLease {
  /** A lease lasts for this many of the longest recent gaps between renewals. */
  private static final int GAPS_PER_LEASE = 4;

  /** A renewal is never skipped once this part of the configured lease has passed. */
  private static final int SKIPPED_PART_OF_LEASE = 10;

  private final DowningSettings settings;

  /** The latest grant of each voter, by the number of its data directory. */
  private final Map<Integer, Grant> grants = new TreeMap<>();

  private final RecentDelays gaps = new RecentDelays();

  /** From the newest table of this node or a voter, so that the lease needs no working disk. */
  private LeaseQuorum quorum;

  private long tableVersion;
  private long evictionCount;

  /** When the latest renewal was sent that a quorum has answered. */
  private long renewedAt;

  /** When the member last skipped a renewal. The time before that does not count as a delay. */
  private long skippedAt;

  /** When the member must stop. Once the lease is held, it never decreases. */
  private long endsAt;

  /** Whether a quorum has ever granted the lease. It stays true when the lease has ended. */
  private boolean isHeld;

  /**
   * Whether the member is evicted, or has missed so many evictions that its own may be among them.
   */
  private boolean isRefused;

  /** Whether {@link #onResumed} has extended the lease since its last renewal. */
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
      // A new member begins with the longest lease, because a starting JVM is slow.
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
   * Records that this node is no member yet, or that all members are reachable. That stands in for
   * the first lease, because a new cluster has members before it has a placement group.
   */
  void onNothingUnreachable(long now) {
    if (!isHeld) {
      endsAt = now + settings.maxLeaseNanos();
    }
  }

  /** All nodes may have been paused, so the member gets one chance to ask the voters. */
  void onResumed(long now) {
    if (!hasUsedGrace) {
      hasUsedGrace = true;
      endsAt = Math.max(endsAt, now + settings.lease().toNanos());
    }
  }

  /**
   * Whether a quorum has granted the lease very recently, and no voter has reported a finding. Even
   * with a long lease, the renewals must stay frequent enough to count as recent at the voters.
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

  /** Whether a quorum confirms that these members know this many evictions. */
  boolean areInformed(List<Long> members, long evictions) {
    return reached(
            grant ->
                Collections.disjoint(grant.findings().uninformed(), members)
                    ? grant.evictionCount()
                    : 0)
        >= evictions;
  }

  /** A voter's findings, if they are recent and the voter knows the current quorum. */
  Findings findingsOf(int voter, long now) {
    var grant = grants.get(voter);
    return grant != null
            && now - grant.sentAt() < DowningNode.RECENT_NANOS
            && grant.quorum().equals(quorum)
        ? grant.findings()
        : Findings.NONE;
  }
}
