package io.pekkoraft.internal.store;

import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Insertion;
import java.util.List;

/**
 * The node incarnation that a request comes from.
 *
 * @param uid its uid in Pekko Cluster
 * @param evicted the uids of the incarnations that the group must fence before it serves the
 *     request
 */
public record RequestSender(long uid, List<Long> evicted) {
  /** For a node without a cluster, and for the group's leader itself. It is never fenced. */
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
   * The reads of a recovery carry the evictions that their node knows, because the leader's node
   * may not know them yet. Insertions follow a recovery, so they need none.
   */
  public static RequestSender of(EventRequest<?> request, long uid, List<Eviction> known) {
    var carriesEvictions = request instanceof IdRequest && !(request instanceof Insertion);
    return new RequestSender(uid, carriesEvictions ? uidsOf(known) : List.of());
  }

  public static List<Long> uidsOf(List<Eviction> evictions) {
    return evictions.stream().map(eviction -> eviction.node().uid()).toList();
  }
}
