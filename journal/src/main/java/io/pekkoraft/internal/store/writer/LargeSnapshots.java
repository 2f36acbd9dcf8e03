package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.replica.Mutations;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * Adds large snapshots of entities to the {@link BatchPipeline} a few steps at a time, so that they
 * do not block other writes. A step is a set of puts and deletes that fits into one batch, and a
 * large snapshot needs several steps.
 *
 * <p>Other writes can be committed between those steps. Normally, writes must commit in the order
 * of their offsets (their positions in the order in which queries deliver events). The steps of a
 * snapshot are exempt because no query delivers snapshots. Only the last step, which completes the
 * snapshot, needs a position in that order.
 */
final class LargeSnapshots {

  /**
   * The maximum number of snapshot steps that {@link #advance} keeps uncommitted in the pipeline.
   * It is half the number of batches that may be in flight, which leaves the other half to other
   * writes.
   */
  static final int MAX_UNCOMMITTED = 2;

  private final BatchPipeline<?> pipeline;
  private final Deque<Pending> pending = new ArrayDeque<>();
  private final Deque<Long> uncommittedBatches = new ArrayDeque<>();

  /** The number of steps of the first pending snapshot that have been added to the pipeline. */
  private int fed;

  private record Pending(
      WriterRequest job, List<Mutations> steps, Consumer<List<Mutations>> finish) {}

  LargeSnapshots(BatchPipeline<?> pipeline) {
    this.pipeline = pipeline;
  }

  /**
   * Queues a large snapshot. {@link #advance} adds its steps to the pipeline.
   *
   * @param finish receives the remaining steps (usually just the last one), and adds them to the
   *     pipeline as an ordinary write
   */
  void add(WriterRequest job, List<Mutations> steps, Consumer<List<Mutations>> finish) {
    pending.add(new Pending(job, steps, finish));
  }

  void advance() {
    uncommittedBatches.removeIf(batch -> batch <= pipeline.lastCommitted());
    while (!pending.isEmpty() && uncommittedBatches.size() < MAX_UNCOMMITTED) {
      var steps = pending.getFirst().steps();
      if (fed < steps.size() - 1) {
        pipeline.addStep(steps.get(fed++));
      } else {
        finishFirst();
      }
      uncommittedBatches.add(pipeline.lastAdded());
    }
  }

  /**
   * Immediately adds the remaining steps of the pending snapshots to the pipeline, up to the last
   * snapshot that was sent by a node that has been evicted (ordered to leave the cluster). The
   * caller is about to add the step after which no write of these nodes may be stored (see {@link
   * NodeFencing}), so their snapshots must precede that step.
   *
   * @param evicted the uids of the evicted nodes
   */
  void finishBeforeFencing(List<Long> evicted) {
    while (pending.stream().anyMatch(snapshot -> evicted.contains(snapshot.job().sender.uid()))) {
      finishFirst();
    }
  }

  boolean isEmpty() {
    return pending.isEmpty();
  }

  private void finishFirst() {
    var first = pending.remove();
    first.finish().accept(first.steps().subList(fed, first.steps().size()));
    fed = 0;
  }

  void drain(Consumer<WriterRequest> action) {
    pending.forEach(snapshot -> action.accept(snapshot.job()));
    pending.clear();
  }
}
