package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.schema.FencedNodes;
import java.util.List;

/**
 * Shuts out the nodes that the cluster has evicted (downed), but which may still be running.
 *
 * <p>Example: node A is evicted, and one of its entities restarts on node B, where it recovers the
 * events 1 to 5. If A's delayed write of event 6 were stored after that, the new actor would not
 * know of it. So B's recovery names the evicted nodes. The writer refuses their requests from then
 * on, and stores that decision in a batch. The recovery waits for the commit of this batch, and so
 * sees each write of A that is ever stored.
 */
final class NodeFencing {
  private final WriteSequencer sequencer;
  private final LargeSnapshots snapshots;
  private final BatchPipeline<?> pipeline;

  /** The nodes whose requests are refused. It is ahead of the store until the commit. */
  private FencedNodes fenced;

  /** The batch that stores {@link #fenced}; 0 if this session has not changed it. */
  private long fencingBatch;

  /** The last argument of {@link #learn}. The object changes only with its content. */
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

  /** Fences the evicted nodes that this node knows of, without waiting for a recovery. */
  void learn(List<Eviction> evictions) {
    if (evictions != knownEvictions) {
      knownEvictions = evictions;
      ensureFenced(RequestSender.uidsOf(evictions));
    }
  }

  /**
   * Fences the nodes with these uids, unless they are fenced already.
   *
   * @return whether all fencing so far is committed. Until then, no request may begin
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

  /** See {@link FencedNodes#requireAbsent}. */
  void requireNotFenced(RequestSender sender) {
    fenced.requireAbsent(sender);
  }
}
