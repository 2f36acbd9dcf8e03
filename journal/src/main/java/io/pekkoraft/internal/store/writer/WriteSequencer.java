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
 * Assigns offsets to the writes of a {@link WriterSession}, and adds the writes to the {@link
 * BatchPipeline} in the order of these offsets. An offset is a position in the order of all writes,
 * and queries order events by offset. A writer session is one period in which a node is the only
 * writer of a Raft group of the event store, and the pipeline replicates its writes in batches. A
 * write consists of <em>steps</em>, which are sets of puts and deletes that each fit into a batch.
 * Only a large write has more than one step.
 *
 * <p>Readers need three records to interpret a write: the format version of the data, the offsets
 * that were skipped between the previous writer session and the next ({@link OffsetGaps}), and the
 * mapping from offsets to times ({@link TimeMark}). If the leader fails, any batch may be the last
 * one to be committed. So when one of these records changes, the change is added to the pipeline
 * before the write that depends on it.
 */
final class WriteSequencer {
  private final HybridClock clock;
  private final IntSupplier activeFormat;
  private final BatchPipeline<PendingWrite> pipeline;
  private final LargeSnapshots snapshots;
  private final Watermark watermark;

  /**
   * The group's format version, including any change that is still in the pipeline. It never
   * decreases.
   */
  private int storedFormat;

  /**
   * The group's latest {@link TimeMark}, including any change that is still in the pipeline. It may
   * be empty until the first write of this session.
   */
  private Optional<TimeMark> timeMark;

  /**
   * True once the first write of this session has recorded the range of offsets that were skipped
   * since the previous writer's last write.
   */
  private boolean hasRecordedGap;

  /**
   * A write that is being assembled. A draft reserves no offsets, so it can simply be discarded. If
   * it is to be written, it must be passed to {@link #addWrite} before the next draft is created,
   * because that draft could get the same offsets.
   *
   * @param change collects the puts and deletes of the write
   * @param floor a lower bound: all offsets of the write are above this value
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
   * @param result the reply that the client receives after the commit, unless {@code followUp}
   *     makes the writer execute the request again, for example because it needs several writes
   * @param head the new head record (the sequence numbers) of the persistence id, if the write
   *     changes it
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

  /**
   * Creates the draft of a write for {@code job}. The draft's offsets are above those of all
   * earlier writes.
   */
  Draft draft(WriterRequest job) {
    if (job.request instanceof ImportSlice imported) {
      // Advance the clock from which new offsets are taken, because imported events keep their
      // original offsets, and new offsets must be above those.
      watermark.skipTo(Offsets.reservedAfter(imported.lastOffset()));
    }
    var time = clock.time().now();
    var floor = watermark.floor(time);
    // Use the newer of the group's stored format version and the version that this node knows to be
    // active in the cluster. The stored version is newer if an earlier writer learned of an upgrade
    // before this node did.
    var format = Math.max(storedFormat, activeFormat.getAsInt());
    var change =
        new MutationBuilder(
            floor, job.request.slice(), time.reading().millis(), pipeline.maxStepBytes(), format);
    return new Draft(job, change, floor, time, format);
  }

  /**
   * Adds the steps of a finished draft to the pipeline. The steps of a large snapshot are added
   * gradually by {@link LargeSnapshots}.
   *
   * @param result see {@link PendingWrite#result}
   */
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
   * Adds the steps of a large snapshot that {@link LargeSnapshots} has not added yet (usually just
   * the last step) to the pipeline, with a new offset. The offset of the draft cannot be used,
   * because other writes may have overtaken the snapshot, and writes must commit in the order of
   * their offsets.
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
    // TimeMark.of returns the same instance if the current mark also describes this write.
    var mark = TimeMark.of(timeMark, first, time);
    if (mark != timeMark.orElse(null)) {
      pipeline.addStep(mark.replacing(timeMark, watermark.lastAssigned()));
      timeMark = Optional.of(mark);
    }
    watermark.assigned(floor, write.lastOffset());
    pipeline.add(
        write, steps, new Mutations.WriteMarker(first, write.lastOffset(), time.reading()));
  }

  /**
   * Adds a bookkeeping step that belongs to no client write and needs no offset, and returns the
   * number of its batch.
   */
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
