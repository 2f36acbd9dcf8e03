package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.schema.FencedNodes;
import java.util.List;

/**
 * Makes a {@link WriterSession} reject the requests of nodes that the cluster has evicted (ordered
 * to leave), but that may still be running. Such a node is called <em>fenced</em>. The session is
 * the only writer of a Raft group of the event store (this library's replicated journal). It
 * proposes its writes to the group in numbered batches, which are committed in order.
 *
 * <p>For example, node A is evicted, and one of its entities restarts on node B, where it recovers
 * the events 1 to 5. If a delayed write of event 6 from A were stored after that, the new actor
 * would not know about the event. B's recovery request therefore lists the evicted nodes. The
 * session rejects their requests from then on, and stores this decision in a batch. The recovery
 * waits until that batch is committed, and so sees every write from A that will ever be stored.
 */
final class NodeFencing {
  private final WriteSequencer sequencer;
  private final LargeSnapshots snapshots;
  private final BatchPipeline<?> pipeline;

  /**
   * The nodes whose requests are rejected. This set is ahead of the stored set until {@link
   * #fencingBatch} is committed.
   */
  private FencedNodes fenced;

  /**
   * The number of the batch that stores {@link #fenced}, or 0 if this session has not changed the
   * set.
   */
  private long fencingBatch;

  /**
   * The list that was last passed to {@link #learn}. The caller passes a new list instance whenever
   * the evictions change, so comparing references is enough.
   */
  private List<Eviction> knownEvictions = List.of();

  NodeFencing(
      FencedNodes stored,
      WriteSequencer sequencer,
      LargeSnapshots snapshots,
      BatchPipeline<?> pipeline) {
    this.fenced = stored;
    this.sequencer = sequencer;
    this.snapshots = snapshots;
    this.pipeline = pipeline;
  }

  /**
   * Fences the evicted nodes that this node knows of, without waiting for an entity's recovery
   * request to list them.
   */
  void learn(List<Eviction> evictions) {
    if (evictions != knownEvictions) {
      knownEvictions = evictions;
      ensureFenced(RequestSender.uidsOf(evictions));
    }
  }

  /**
   * Fences the nodes with the given uids, unless they are already fenced.
   *
   * @return true if all fencing decisions so far are committed. Until then, the session must not
   *     start to execute any request
   */
  boolean ensureFenced(List<Long> evicted) {
    if (!fenced.containsAll(evicted)) {
      snapshots.finishBeforeFencing(evicted);
      fenced = fenced.with(evicted);
      fencingBatch = sequencer.addStep(fenced.toStep());
    }
    return pipeline.lastCommitted() >= fencingBatch;
  }

  boolean isFenced(RequestSender sender) {
    return fenced.containsAll(List.of(sender.uid()));
  }

  /** Throws an exception if the sender's node is fenced. See {@link FencedNodes#requireAbsent}. */
  void requireNotFenced(RequestSender sender) {
    fenced.requireAbsent(sender);
  }
}
