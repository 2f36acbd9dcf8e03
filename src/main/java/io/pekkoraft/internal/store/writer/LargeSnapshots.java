package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.replica.Mutations;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * Feeds the steps of large snapshots into the pipeline a few at a time, so that other writes pass
 * between them. A snapshot is in no feed, so only its last step needs a place in the order.
 */
final class LargeSnapshots {

  /** Half of the batches that may be in flight, which leaves the other half to other writes. */
  static final int MAX_UNCOMMITTED = 2;

  private final BatchPipeline<?> pipeline;
  private final Deque<Pending> pending = new ArrayDeque<>();
  private final Deque<Long> uncommittedBatches = new ArrayDeque<>();

  /** How many steps of the first snapshot are in the pipeline. */
  private int fed;

  private record Pending(
      WriterRequest job, List<Mutations> steps, Consumer<List<Mutations>> finish) {}

  LargeSnapshots(BatchPipeline<?> pipeline) {
    this.pipeline = pipeline;
  }

  /**
   * @param finish adds the remaining steps to the pipeline as an ordinary write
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
   * Lets nothing pass the snapshots any more, if one of them comes from one of these nodes.
   * Otherwise a snapshot of an evicted node could be stored after the fencing.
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
