package io.pekkoraft.internal.cluster.downing.rules;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import java.util.List;

/**
 * A message of the protocol by which a member of the Pekko Cluster renews its lease, which is its
 * right to stay in the cluster. The member sends a {@link Renewal} to each voter of the placement
 * group (the Raft group that replicates the placement table), and each voter responds with a {@link
 * Grant}. The placement table records where the replicas are stored, and which members have been
 * evicted (ordered to leave the cluster). {@link DowningNode} describes the protocol. The messages
 * identify other members by their Pekko Cluster uids.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = LeaseMessage.Renewal.class, name = "renewal/1"),
  @JsonSubTypes.Type(value = LeaseMessage.Grant.class, name = "grant/1")
})
public sealed interface LeaseMessage {
  String tableId();

  /**
   * A member's request to a voter for a new or extended lease.
   *
   * @param processUid the uid of the sender's process in the library's transport
   * @param sentAt the time at which the request was sent, in nanoseconds on the sender's monotonic
   *     clock
   * @param leaseNanos the requested duration of the lease
   * @param isHolder true if a quorum has granted the sender a lease before, which means that the
   *     sender shuts down when its lease expires
   * @param evictionCount the number of evictions so far, according to the sender's placement table.
   *     From this number, the voter derives {@link Findings#uninformed}
   * @param suspects the members that are unreachable according to Pekko's gossip, are exiting, or
   *     have been evicted but are still in the cluster. The voter sets a deadline for each suspect
   *     that has never held a lease, so that such a member can become {@link Findings#overdue} too
   * @param silent the members that do not respond to the sender's own Pekko Cluster heartbeats.
   *     From these lists, the voter derives {@link Findings#cutLinks}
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
   * A voter's response to a {@link Renewal}. The grant echoes the renewal's {@code sentAt}. It also
   * carries values from the voter's placement table, such as the table's version, its number of
   * evictions, and the current set of voters ({@link LeaseQuorum}).
   *
   * @param voter identifies the sender. The placement table numbers the data directories of all
   *     nodes (the directories in which they store their replicas), and this is the number of the
   *     sender's directory
   * @param to the uid of the member that sent the renewal
   * @param leaseNanos the duration of the granted lease, counted from {@code sentAt}. The value
   *     {@link #EVICTED} means that the voter permanently denies the lease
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
   * The observations of one voter about the members, which the voter attaches to each {@link
   * Grant}.
   *
   * @param overdue the members that have not renewed their leases in time
   * @param ended the members whose processes have exited. The list is empty if the setting {@code
   *     trust-refused-connections} is off
   * @param expired the evicted members that have had time to stop. The last lease that this voter
   *     granted to such a member has expired, and a safety margin has passed as well
   * @param uninformed the members that have not yet seen an eviction that this voter has seen
   * @param cutLinks the pairs of members in which at least one member cannot reach the other,
   *     although both renew their leases. Reporting such a link can get one of its members evicted.
   *     A brief interruption must not cause an eviction, so the list is empty until some link has
   *     been cut for the duration of a lease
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

  /**
   * The network link between two members, which are identified by their uids. The lower uid comes
   * first.
   */
  record Link(long one, long other) {
    static Link between(long one, long other) {
      return new Link(Math.min(one, other), Math.max(one, other));
    }

    boolean touches(long member) {
      return one == member || other == member;
    }
  }
}
