package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.common.util.ClusterClock;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.EventRequest.IdRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Insertion;
import io.pekkoraft.internal.eventstore.EventRequest.Load;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.Sender;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand;
import io.pekkoraft.internal.eventstore.schema.Decision;
import io.pekkoraft.internal.eventstore.schema.FencedNodes;
import io.pekkoraft.internal.eventstore.schema.Head;
import io.pekkoraft.internal.eventstore.schema.MutationBuilder;
import io.pekkoraft.internal.eventstore.schema.OffsetGaps;
import io.pekkoraft.internal.eventstore.schema.RequestRules;
import io.pekkoraft.internal.eventstore.schema.RequestRules.Decided;
import io.pekkoraft.internal.eventstore.schema.TimeMark;
import io.pekkoraft.internal.eventstore.schema.WriterHandover;
import io.pekkoraft.internal.placement.plan.Eviction;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Executes requests from one claim until the first failure. While the epoch is the group's current
 * one, the store has no other writer, so the local replica and the cached heads are up to date. A
 * write proves this by passing the fence. A read or refusal waits for a linearizable read of the
 * fence that begins after it was decided; one such read confirms many requests. A {@link Load} does
 * not wait.
 */
final class WriterSession {
  private static final int MAX_CACHED_HEADS = 4096;

  private final long number;
  private final LocalReplica replica;
  private final WriterHost host;
  private final HybridClock clock;
  private final JobQueue jobs;
  private final BatchPipeline<Write> pipeline;

  /** Committed heads, the least recently used first. */
  private final Map<String, Head> heads = new LinkedHashMap<>(16, 0.75f, true);

  private final StoreReads reads;
  private final LargeSnapshots snapshots;
  private final Stage<Answer> confirmations = new Stage<>();
  private final Watermark watermark;
  private final Watches watches;

  /** The writes that came during a pause. They get their offsets after it. */
  private final List<WriterRequest> deferred = new ArrayList<>();

  private final IntSupplier activeFormat;
  private int storedFormat;
  private boolean isPaused;
  private boolean hasWritten;
  private Optional<TimeMark> timeMark;
  private @Nullable RaftException endReason;
  private List<Eviction> knownEvictions = List.of();
  private FencedNodes fenced;

  /** The batch that stores {@link #fenced}. No request begins until it is committed. */
  private long fencingBatch;

  record Write(
      WriterRequest job,
      Object result,
      Optional<Head> head,
      MutationBuilder.FollowUp followUp,
      long lastOffset) {}

  private record Answer(
      WriterRequest job, @Nullable Object result, @Nullable RuntimeException refusal) {}

  WriterSession(
      Fence claimed,
      WriterHandover handover,
      LocalReplica replica,
      WriterHost host,
      HybridClock clock,
      JobQueue jobs,
      BatchPipeline<Write> pipeline,
      IntSupplier activeFormat) {
    this.number = claimed.epoch();
    this.replica = replica;
    this.host = host;
    this.clock = clock;
    this.jobs = jobs;
    this.pipeline = pipeline;
    this.reads = new StoreReads(replica, host, this::onDecided, this::end);
    this.snapshots = new LargeSnapshots(pipeline);
    this.watermark = new Watermark(clock, handover);
    this.watches = new Watches(host, jobs, watermark, pipeline::lastCommitted);
    this.activeFormat = activeFormat;
    this.storedFormat = handover.formatVersion();
    this.fenced = handover.fenced();
    this.timeMark = handover.timeMark();
    handover.cleanup().forEach(pipeline::addStep);
    handover.unswept().forEach(jobs::sweep);
  }

  boolean hasEnded() {
    return endReason != null;
  }

  /** Whether the epoch has ended with batches that may or may not be committed. */
  boolean isInDoubt() {
    return hasEnded() && pipeline.hasInFlight();
  }

  boolean hasInFlight() {
    return pipeline.hasInFlight() || !hasEnded() && watermark.hasUncommitted();
  }

  void learnEvictions(List<Eviction> evictions) {
    if (evictions != knownEvictions) {
      knownEvictions = evictions;
      ensureFenced(Sender.uidsOf(evictions));
    }
  }

  /** Fences the incarnations that are not fenced yet, and returns whether that is committed. */
  private boolean ensureFenced(List<Long> evicted) {
    if (!fenced.containsAll(evicted)) {
      snapshots.finishBeforeFencing(evicted);
      fenced = fenced.with(evicted);
      fencingBatch = addStep(fenced.toStep());
    }
    return pipeline.lastCommitted() >= fencingBatch;
  }

  /** Adds a step that belongs to no request, and returns the number of its batch. */
  private long addStep(Mutations step) {
    beginFormat(activeFormat.getAsInt());
    pipeline.addStep(step);
    return pipeline.lastAdded();
  }

  /** Decides the ready requests, and starts the reads and proposals that they need. */
  void advance(boolean mayWrite) {
    isPaused = !mayWrite;
    if (mayWrite) {
      deferred.forEach(jobs::repeat);
      deferred.clear();
    }
    while (jobs.hasReady() && ensureFenced(jobs.peekReady().sender.evicted())) {
      var job = jobs.takeReady();
      if (job.request.waits()
          && replica.isRunning()
          && !fenced.containsAll(List.of(job.sender.uid()))) {
        watches.hold(job);
        continue;
      }
      decideFromCache(job).ifPresentOrElse(decision -> apply(job, decision), () -> reads.add(job));
    }
    watches.advance(this::addStep);
    if (mayWrite) {
      snapshots.advance();
    }
    if (mayWrite || watermark.hasUncommitted()) {
      pipeline.send(/* mayLinger= */ !isPaused, this::propose);
    }
    reads.start(pipeline.lastCommitted());
    confirmations.start(Integer.MAX_VALUE, this::confirm);
  }

  private Optional<Decision<?>> decideFromCache(WriterRequest job) {
    if (job.request instanceof Watch watch) {
      return Optional.of(change -> watches.progress(watch));
    }
    return job.request instanceof IdRequest<?> request
        ? Optional.ofNullable(heads.get(request.persistenceId()))
            .flatMap(head -> RequestRules.decideFromHead(request, head))
        : Optional.empty();
  }

  private void onDecided(WriterRequest job, Decided decided) {
    cache(job, decided.head());
    apply(job, decided.decision());
  }

  private void apply(WriterRequest job, Decision<?> decision) {
    var time = clock.time().now();
    var floor = watermark.floor(time);
    // An earlier writer may have learned of an upgrade before this node.
    var format = Math.max(storedFormat, activeFormat.getAsInt());
    var change =
        new MutationBuilder(
            floor, job.request.slice(), time.reading().millis(), pipeline.maxStepBytes());
    Object result;
    List<Mutations> steps;
    try {
      fenced.requireAbsent(job.sender);
      result = decision.applyTo(change);
      steps = change.finish();
      if (job.request instanceof Insertion && !steps.isEmpty()) {
        requireDiskSpace();
      }
    } catch (RuntimeException refusal) {
      if (job.request instanceof Fetch fetch && refusal instanceof SequenceConflict) {
        addStep(OffsetGaps.refusal(fetch.seen()));
      }
      confirmations.waiting.add(new Answer(job, null, refusal));
      return;
    }
    if (job.request instanceof Load
        || job.request instanceof Fetch fetch && fetch.to() <= ((FeedPage) result).end()) {
      jobs.end(job, result, null);
    } else if (steps.isEmpty()) {
      confirmations.waiting.add(new Answer(job, result, null));
    } else if (isPaused) {
      deferred.add(job);
    } else {
      beginFormat(format);
      LongFunction<Write> write =
          last -> new Write(job, result, change.head(), change.followUp(), last);
      if (job.request instanceof SaveSnapshot && steps.size() > 1) {
        watermark.skipTo(change.lastOffset());
        snapshots.add(
            job,
            steps,
            rest -> {
              var then = clock.time().now();
              var later = watermark.floor(then);
              add(write.apply(Offsets.next(later, job.request.slice())), rest, later, then);
            });
      } else {
        add(write.apply(change.lastOffset()), steps, floor, time);
      }
    }
  }

  private void add(Write write, List<Mutations> steps, long floor, ClusterClock.Moment time) {
    if (!hasWritten) {
      hasWritten = true;
      pipeline.addStep(OffsetGaps.step(watermark.lastCommitted(), floor));
    }
    var first = Offsets.next(floor, write.job().request.slice());
    var mark = TimeMark.of(timeMark, first, time);
    if (mark != timeMark.orElse(null)) {
      pipeline.addStep(mark.replacing(timeMark, watermark.lastAssigned()));
      timeMark = Optional.of(mark);
    }
    watermark.assigned(floor, write.lastOffset());
    pipeline.add(write, steps, new Mutations.Stamp(first, write.lastOffset(), time.reading()));
  }

  private void beginFormat(int format) {
    if (format > storedFormat) {
      pipeline.addStep(WriterHandover.beginFormat(format));
      storedFormat = format;
    }
  }

  private void requireDiskSpace() {
    var refusal = replica.writeRefusal();
    if (refusal.isPresent()) {
      throw new CommandRefused(CommandRefused.Reason.DISK_FULL, refusal.get());
    }
  }

  private void confirm(List<Answer> answers) {
    replica.readFence(
        host.asTask(
            (fence, failure) -> {
              if (failure != null) {
                end(failure);
              } else if (fence.epoch() != number) {
                learn(fence);
              } else if (confirmations.finish(answers)) {
                answers.forEach(
                    answer -> jobs.end(answer.job(), answer.result(), answer.refusal()));
              }
            }));
  }

  private void propose(ReplicaCommand.Batch batch) {
    var batchNumber = batch.number();
    replica.propose(
        batch, host.asTask((fence, failure) -> onProposed(batchNumber, fence, failure)));
  }

  private void onProposed(long batch, @Nullable Fence fence, @Nullable Throwable failure) {
    if (failure == null) {
      if (!fence.contains(number, batch)) {
        end(superseded());
        retry(pipeline.takeSentFrom(batch));
      }
      learn(fence);
    } else {
      end(failure);
      if (failure instanceof NotLeader
          || failure instanceof Overloaded
          || failure instanceof CommandRefused) {
        retry(pipeline.takeSentFrom(batch));
      }
    }
  }

  /** Settles the batches whose outcome follows from a committed state of the fence. */
  void learn(Fence fence) {
    pipeline.takeCommitted(fence).forEach(this::committed);
    watermark.batchCommitted(pipeline.lastCommitted());
    if (fence.epoch() > number) {
      end(superseded());
      if (fence.lastBatchOf(number).isPresent()) {
        retry(pipeline.takeSentFrom(0));
      } else {
        giveUp();
      }
    }
  }

  private void committed(Write write) {
    cache(write.job(), write.head());
    watermark.committed(write.lastOffset());
    watches.committed((IdRequest<?>) write.job().request, write.lastOffset());
    if (write.followUp() == MutationBuilder.FollowUp.REPEAT) {
      jobs.repeat(write.job());
      return;
    }
    jobs.end(write.job(), write.result(), null);
    if (write.followUp() == MutationBuilder.FollowUp.SWEEP) {
      jobs.sweep(idOf(write.job()));
    }
  }

  /** Stops deciding, and returns the requests that have certainly had no effect to the queue. */
  void end(Throwable cause) {
    if (!hasEnded()) {
      endReason = refusalFor(cause);
      heads.clear();
      retry(pipeline.takeUnsent());
      snapshots.drain(job -> jobs.retry(job, endReason));
      confirmations.drain(answer -> jobs.retry(answer.job(), endReason));
      reads.drain(job -> jobs.retry(job, endReason));
      watches.drain(job -> jobs.retry(job, endReason));
      deferred.forEach(job -> jobs.retry(job, endReason));
    }
  }

  /** Answers the writes that are still in doubt. */
  void giveUp() {
    for (var write : pipeline.takeSentFrom(0)) {
      jobs.end(
          write.job(),
          null,
          new OutcomeUnknown(
              "The write to "
                  + idOf(write.job())
                  + " may or may not be stored: its group's leader has lost contact with a"
                  + " quorum."));
    }
  }

  /** The error for a request that {@code cause} has kept from having an effect. */
  static RaftException refusalFor(Throwable cause) {
    if (cause instanceof NotLeader || cause instanceof Overloaded) {
      return (RaftException) cause;
    }
    return new NotLeader(
        "The request had no effect, because this node can't serve its group now. The group's last"
            + " error was: "
            + cause,
        Optional.empty());
  }

  static NotLeader superseded() {
    return new NotLeader("Another writer has claimed the group.", Optional.empty());
  }

  private void retry(List<Write> writes) {
    writes.forEach(write -> jobs.retry(write.job(), endReason));
  }

  private void cache(WriterRequest job, Optional<Head> head) {
    head.ifPresent(present -> heads.put(idOf(job), present));
    if (heads.size() > MAX_CACHED_HEADS) {
      heads.remove(heads.keySet().iterator().next());
    }
  }

  private static String idOf(WriterRequest job) {
    return ((IdRequest<?>) job.request).persistenceId();
  }
}
