package io.pekkoraft.internal.cluster.downing.rules;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import java.util.List;

/**
 * A message between a member and a voter. It names other members by their uids in Pekko Cluster.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = LeaseMessage.Renewal.class, name = "renewal/1"),
  @JsonSubTypes.Type(value = LeaseMessage.Grant.class, name = "grant/1")
})
public sealed interface LeaseMessage {
  String tableId();

  /**
   * Requests a lease.
   *
   * @param processUid the sender's uid in the transport
   * @param sentAt by the sender's clock
   * @param isHolder whether the sender has had a lease, so that it stops when the lease ends
   * @param evictionCount in the sender's table
   * @param suspects the members that may have to be removed
   * @param silent the members that do not answer the sender's heartbeats of Pekko Cluster
   */
  record Renewal(
      String tableId,
      NodeIncarnation from,
      long processUid,
      long sentAt,
      long leaseNanos,
      boolean isHolder,
      long evictionCount,
      List<Long> suspects,
      List<Long> silent)
      implements LeaseMessage {}

  /**
   * Answers a renewal, with its {@code sentAt} and facts from the voter's placement table.
   *
   * @param leaseNanos counts from {@code sentAt}; {@link #EVICTED} refuses the lease for good
   */
  record Grant(
      String tableId,
      int voter,
      long to,
      long sentAt,
      long leaseNanos,
      long tableVersion,
      long evictionCount,
      LeaseQuorum quorum,
      Findings findings)
      implements LeaseMessage {
    static final long EVICTED = 0;
  }

  /**
   * What one voter knows about the members.
   *
   * @param overdue have not renewed their leases in time
   * @param ended their processes have ended
   * @param expired are evicted, and have had time to stop since this voter's last grant ran out
   * @param uninformed lack an eviction that this voter knows
   * @param cutLinks between members that both renew their leases; empty until a cut has lasted
   */
  record Findings(
      List<Long> overdue,
      List<Long> ended,
      List<Long> expired,
      List<Long> uninformed,
      List<Link> cutLinks) {
    static final Findings NONE =
        new Findings(List.of(), List.of(), List.of(), List.of(), List.of());
  }

  /** Two members, the lower uid first. */
  record Link(long one, long other) {
    static Link between(long one, long other) {
      return new Link(Math.min(one, other), Math.max(one, other));
    }

    boolean touches(long member) {
      return one == member || other == member;
    }
  }
}
