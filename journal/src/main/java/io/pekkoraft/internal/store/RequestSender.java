package io.pekkoraft.internal.store;

import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Insertion;
import java.util.List;

/**
 * Identifies the node incarnation (one run of a node) that has sent a request to the event store.
 *
 * <p>When a node is evicted (forced to leave the Pekko Cluster), its entities are restarted on
 * other nodes, although the evicted node may still be running. The event groups (the Raft groups
 * that store the entities) therefore <em>fence</em> the evicted incarnation, which means that they
 * reject its requests.
 *
 * @param uid the uid of the sending node in Pekko Cluster
 * @param evicted the uids of the evicted incarnations that the group must fence before it serves
 *     the request
 */
public record RequestSender(long uid, List<Long> evicted) {
  /**
   * The sender for a node that runs without a cluster, and for requests that the group's leader
   * issues itself. This sender is never fenced.
   */
  public static final RequestSender LOCAL = new RequestSender(0, List.of());

  public RequestSender {
    if (evicted.size() > Eviction.MAX_KEPT) {
      throw new IllegalArgumentException(
          "A request names "
              + evicted.size()
              + " evictions; at most "
              + Eviction.MAX_KEPT
              + " are allowed.");
    }
  }

  /**
   * Returns the sender to attach to a request. A request for one persistence id, such as a read
   * during an entity's recovery, carries the evictions that the sending node knows about, because
   * the leader's node may not have learned of them yet. An {@code Insertion} (a request that adds
   * data) does not need to carry the evictions, because the entity has recovered before it writes,
   * and the reads of that recovery have carried them.
   */
  public static RequestSender of(EventRequest<?> request, long uid, List<Eviction> known) {
    var carriesEvictions = request instanceof IdRequest && !(request instanceof Insertion);
    return new RequestSender(uid, carriesEvictions ? uidsOf(known) : List.of());
  }

  public static List<Long> uidsOf(List<Eviction> evictions) {
    return evictions.stream().map(eviction -> eviction.node().uid()).toList();
  }
}
