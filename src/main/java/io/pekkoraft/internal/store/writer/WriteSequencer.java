package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.ImportRequests.ImportSlice;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.schema.EntityHead;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.OffsetGaps;
import io.pekkoraft.internal.store.schema.TimeMark;
import io.pekkoraft.internal.store.schema.WriterHandover;
import java.util.List;
import java.util.Optional;
import java.util.function.IntSupplier;

/**
 * Gives the writes of a {@link WriterSession} their offsets, by which queries order events, and
 * adds them to the pipeline in that order. A write consists of <em>steps</em>: sets of puts and
 * deletes that each fit into a batch. Only a large write has more than one.
 *
 * <p>Readers need three records to interpret a write: the format version of the data, the offsets
 * that were skipped between two writers ({@link OffsetGaps}), and the time to which an offset
 * belongs ({@link TimeMark}). If the leader fails, any batch may be the last that is committed. So
 * when one of these records changes, it is added before the write that depends on it.
 */
final class WriteSequencer {
  private final HybridClock clock;
  private final IntSupplier activeFormat;
  private final BatchPipeline<PendingWrite> pipeline;
  private final LargeSnapshots snapshots;
  private final Watermark watermark;

  /** The group's format version, including the steps in the pipeline. It never falls. */
  private int storedFormat;

  /** The group's latest mark, including the steps in the pipeline. Empty if it has none yet. */
  private Optional<TimeMark> timeMark;

  /** False until the first write of the session, which records the offsets skipped before it. */
  private boolean hasRecordedGap;

  /**
   * A write that is being put together. It reserves no offsets, so it may be dropped. Otherwise it
   * must be added before the next draft begins, which could get the same offsets.
   *
   * @param change collects the puts and deletes
   * @param floor all offsets of the write are above it
   */
  record Draft(
      WriterRequest job, MutationBuilder change, long floor, ClusterClock.Moment time, int format) {

    private PendingWrite pending(Object result, long lastOffset) {
      return new PendingWrite(job, result, change.head(), change.followUp(), lastOffset);
    }
  }

  /**
   * A write that waits for the commit of its batch.
   *
   * @param result the reply to the client
   * @param head the new sequence numbers of the persistence id, if the write changes them
   */
  record PendingWrite(
      WriterRequest job,
      Object result,
      Optional<EntityHead> head,
      MutationBuilder.FollowUp followUp,
      long lastOffset) {}

  WriteSequencer(
      WriterSetup setup,
      WriterHandover handover,
      BatchPipeline<PendingWrite> pipeline,
      LargeSnapshots snapshots,
      Watermark watermark) {
    this.clock = setup.clock();
    this.activeFormat = setup.activeFormat();
    this.pipeline = pipeline;
    this.snapshots = snapshots;
    this.watermark = watermark;
    this.storedFormat = handover.formatVersion();
    this.timeMark = handover.timeMark();
  }

  /** Begins a write whose offsets lie above all earlier ones. */
  Draft draft(WriterRequest job) {
    if (job.request instanceof ImportSlice imported) {
      // Events from another journal bring their own offsets, and new ones must lie above those.
      watermark.skipTo(Offsets.reservedAfter(imported.lastOffset()));
    }
    var time = clock.time().now();
    var floor = watermark.floor(time);
    // The stored format is the newer one if an earlier writer learned of an upgrade first.
    var format = Math.max(storedFormat, activeFormat.getAsInt());
    var change =
        new MutationBuilder(
            floor, job.request.slice(), time.reading().millis(), pipeline.maxStepBytes(), format);
    return new Draft(job, change, floor, time, format);
  }

  /** Adds the steps of a finished draft. Its client gets {@code result} after their commit. */
  void addWrite(Draft draft, List<Mutations> steps, Object result) {
    raiseFormatTo(draft.format());
    var lastOffset = draft.change().lastOffset();
    if (draft.job().request instanceof SaveSnapshot && steps.size() > 1) {
      watermark.skipTo(lastOffset);
      snapshots.add(draft.job(), steps, rest -> finishLargeSnapshot(draft, rest, result));
    } else {
      append(draft.pending(result, lastOffset), steps, draft.floor(), draft.time());
    }
  }

  /**
   * Other writes may overtake a large snapshot, but writes must commit in the order of their
   * offsets. So the snapshot gets a new offset when its last step enters the pipeline.
   */
  private void finishLargeSnapshot(Draft draft, List<Mutations> remainingSteps, Object result) {
    var time = clock.time().now();
    var floor = watermark.floor(time);
    var offset = Offsets.next(floor, draft.job().request.slice());
    append(draft.pending(result, offset), remainingSteps, floor, time);
  }

  private void append(
      PendingWrite write, List<Mutations> steps, long floor, ClusterClock.Moment time) {
    if (!hasRecordedGap) {
      hasRecordedGap = true;
      pipeline.addStep(OffsetGaps.step(watermark.lastCommitted(), floor));
    }
    var first = Offsets.next(floor, write.job().request.slice());
    var mark = TimeMark.of(timeMark, first, time); // The same object, for as long as it fits.
    if (mark != timeMark.orElse(null)) {
      pipeline.addStep(mark.replacing(timeMark, watermark.lastAssigned()));
      timeMark = Optional.of(mark);
    }
    watermark.assigned(floor, write.lastOffset());
    pipeline.add(
        write, steps, new Mutations.WriteMarker(first, write.lastOffset(), time.reading()));
  }

  /** Adds a step of bookkeeping, which needs no offset, and returns the number of its batch. */
  long addStep(Mutations step) {
    raiseFormatTo(activeFormat.getAsInt());
    pipeline.addStep(step);
    return pipeline.lastAdded();
  }

  private void raiseFormatTo(int format) {
    if (format > storedFormat) {
      pipeline.addStep(WriterHandover.beginFormat(format));
      storedFormat = format;
    }
  }
}
