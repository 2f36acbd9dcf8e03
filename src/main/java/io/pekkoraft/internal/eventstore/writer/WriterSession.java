package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.eventstore.EventRequest.CopyRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.EventRequest.IdRequest;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.GroupState;
import io.pekkoraft.internal.eventstore.ImportRequests.ImportSlice;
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
import io.pekkoraft.internal.eventstore.schema.TimeMark;
import io.pekkoraft.internal.eventstore.schema.WriterHandover;
import io.pekkoraft.internal.eventstore.writer.WriterMessage.BatchAnswered;
import io.pekkoraft.internal.eventstore.writer.WriterMessage.BatchFailed;
import io.pekkoraft.internal.eventstore.writer.WriterMessage.Confirmed;
import io.pekkoraft.internal.eventstore.writer.WriterMessage.ReadFailed;
import io.pekkoraft.internal.eventstore.writer.WriterMessage.StoreRead;
import io.pekkoraft.internal.eventstore.writer.WriterMessage.WatchesDue;
import io.pekkoraft.internal.placement.plan.Eviction;
import io.pekkoraft.internal.placement.plan.Grouping;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.IntSupplier;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Executes requests from one claim until the first failure. While the epoch is the group's current
 * one, the store has no other writer, so the local replica and the cached heads are up to date. A
 * write proves this by passing the fence. A read or refusal waits for a linearizable read of the
 * fence that begins after it was decided; one such read confirms many requests.
 *
 * <p>Each request that the session has taken is in exactly one place, from which {@link #end} or
 * {@link #learn} settles it:
 *
 * <pre>
 * jobs ─┬─ head is cached ─┬─▶ Write ───────────▶ pipeline ──────▶ reply after the commit
 *       ├─▶ reads ─────────┴─▶ Answer, Refusal ─▶ confirmations ─▶ reply
 *       └─▶ watches                (a Write may first wait in deferred or in snapshots)
 * </pre>
 *
 * <p>During a regrouping, a write may wait in the {@link WriteLimit} before all that.
 */
final class WriterSession {

  private final long epoch;
  private final LocalReplica replica;
  private final WriterMailbox mailbox;
  private final HybridClock clock;
  private final JobQueue jobs;
  private final BatchPipeline<PendingWrite> pipeline;

  private final HeadCache heads;

  private final StoreReads reads;
  private final LargeSnapshots snapshots;
  private final Stage<Reply> confirmations = new Stage<>(Stage.MIN_IN_FLIGHT);
  private final Watermark watermark;
  private final Watches watches;

  /** The writes that came during a pause. They get their offsets after it. */
  private final List<WriterRequest> deferred = new ArrayList<>();

  private final Supplier<Grouping> grouping;
  private final RegroupingRules regrouping;
  private final CopyRequests copies;
  private final WriteLimit limit;

  /** The requests that wait until the group is open, or is replaced. */
  private final List<WriterRequest> held = new ArrayList<>();

  /** Unless it is set, the session decides nothing, and commits only what a regrouping needs. */
  private boolean isServing;

  /** The batch that changes the group's state. It is the session's last. */
  private OptionalLong closingBatch = OptionalLong.empty();

  /** The last that the session has followed. Compared by identity, as the evictions are. */
  private @Nullable Grouping followed;

  private final IntSupplier activeFormat;

  /**
   * The newest format that the group has, or that a step in the pipeline begins. It never falls.
   */
  private int storedFormat;

  /** Whether a backup holds the writes back, so that it copies a prefix of the order. */
  private boolean isPaused;

  /** False until the first write has recorded the {@linkplain OffsetGaps gap} before it. */
  private boolean hasWritten;

  private Optional<TimeMark> timeMark;

  /** Null until the session ends. Only requests that had no effect get this error. */
  private @Nullable RaftException endReason;

  /** Compared by identity, because each turn of the writer checks for new evictions. */
  private List<Eviction> knownEvictions = List.of();

  /** Includes the nodes whose fencing is still in the pipeline, so their refusal begins at once. */
  private FencedNodes fenced;

  /** The batch that stores {@link #fenced}. No request begins until it is committed. */
  private long fencingBatch;

  /** What a decision amounts to. */
  private sealed interface Outcome {}

  /** The result of a read, or of a write that changes nothing. */
  private record Answer(Object result) implements Outcome {}

  private record Refusal(RuntimeException reason) implements Outcome {}

  /**
   * @param floor the offsets of the change are above it
   */
  private record Write(
      Object result,
      MutationBuilder mutations,
      List<Mutations> steps,
      long floor,
      ClusterClock.Moment time,
      int format)
      implements Outcome {}

  /** A write that waits for the commit of its batch. Only then may its head enter the cache. */
  private record PendingWrite(
      WriterRequest job,
      Object result,
      Optional<Head> head,
      MutationBuilder.FollowUp followUp,
      long lastOffset) {}

  /** An answer or refusal that waits for a read of the fence. */
  record Reply(WriterRequest job, @Nullable Object result, @Nullable RuntimeException refusal) {}

  WriterSession(
      int number,
      WriterSetup setup,
      Fence claimed,
      WriterHandover handover,
      LocalReplica replica,
      WriterMailbox mailbox,
      JobQueue jobs) {
    this.epoch = claimed.epoch();
    this.replica = replica;
    this.mailbox = mailbox;
    this.clock = setup.clock();
    this.jobs = jobs;
    this.pipeline = new BatchPipeline<>(claimed, setup.maxBatchBytes());
    this.grouping = setup.grouping();
    this.regrouping = new RegroupingRules(number, grouping.get(), claimed, handover);
    this.copies = new CopyRequests(this, regrouping, pipeline, replica, mailbox, jobs);
    this.limit = new WriteLimit(clock.time()::nanoTime, mailbox);
    var groups = setup.shares(number);
    this.heads = new HeadCache(setup.headCacheBytes() / groups);
    this.reads = new StoreReads(setup.cores(), groups, replica, mailbox, this);
    this.snapshots = new LargeSnapshots(pipeline);
    this.watermark = new Watermark(clock, handover);
    this.watches =
        new Watches(
            () -> mailbox.schedule(Watches.MAX_HOLD, new WatchesDue(this)),
            groups,
            jobs,
            watermark,
            pipeline::lastCommitted);
    this.activeFormat = setup.activeFormat();
    this.storedFormat = handover.formatVersion();
    this.fenced = handover.fenced();
    this.timeMark = handover.timeMark();
    this.isServing = regrouping.state().kind() == GroupState.Kind.OPEN;
    if (isServing) {
      handover.cleanup().forEach(pipeline::addStep);
      handover.unswept().forEach(jobs::sweep);
    }
  }

  boolean hasEnded() {
    return endReason != null;
  }

  /** Whether the epoch has ended with batches that may or may not be committed. */
  boolean isInDoubt() {
    return hasEnded() && pipeline.hasInFlight();
  }

  boolean hasInFlight() {
    return pipeline.hasInFlight() || watermark.hasUncommitted();
  }

  void learnEvictions(List<Eviction> evictions) {
    if (isServing && evictions != knownEvictions) {
      knownEvictions = evictions;
      ensureFenced(Sender.uidsOf(evictions));
    }
  }

  /**
   * Fences the incarnations that are not fenced yet, and returns whether that is committed. A
   * recovery must not read before that: a write of the evicted node could be committed after the
   * read, and the entity's new actor would not know of it.
   */
  private boolean ensureFenced(List<Long> evicted) {
    if (!fenced.containsAll(evicted)) {
      snapshots.finishBeforeFencing(evicted);
      fenced = fenced.with(evicted);
      fencingBatch = addStep(fenced.toStep());
    }
    return pipeline.lastCommitted() >= fencingBatch;
  }

  /** Adds a step that belongs to no request, and returns the number of its batch. */
  long addStep(Mutations step) {
    beginFormat(activeFormat.getAsInt());
    pipeline.addStep(step);
    return pipeline.lastAdded();
  }

  /** Decides the ready requests, and starts the reads and proposals that they need. */
  void advance(boolean mayWrite) {
    isPaused = !mayWrite;
    if (mayWrite) {
      follow(grouping.get());
    }
    if (!isServing) {
      advanceClosed();
      return;
    }
    if (mayWrite) {
      deferred.forEach(jobs::repeat);
      deferred.clear();
    }
    while (jobs.hasReady() && ensureFenced(jobs.peekReady().sender.evicted())) {
      var job = jobs.takeReady();
      if (job.request instanceof CopyRequest) {
        copies.execute(job, grouping.get());
        continue;
      }
      // A held watch never touches the fence. So it is not held by a stopped peer, which reports no
      // loss of leadership, nor for an evicted node, which has to be refused.
      if (job.request.waits()
          && replica.isRunning()
          && !fenced.containsAll(List.of(job.sender.uid()))) {
        watches.hold(job);
        continue;
      }
      if (!limit.delays(job)) {
        decide(job);
      }
    }
    limit.release(this::decide);
    watches.advance(this::addStep);
    if (mayWrite) {
      snapshots.advance();
    }
    // A pause waits for the writes that already have offsets, so these still leave.
    if (mayWrite || watermark.hasUncommitted()) {
      pipeline.send(this::propose);
    }
    // The store gets a batch some time after its commit, so a read names the batch that it needs.
    reads.start(pipeline.lastCommitted());
    confirmations.start(Integer.MAX_VALUE, this::confirm);
  }

  // Regrouping.

  /**
   * A seal follows the writes that have their offsets, and no other request is decided after it.
   */
  private void follow(Grouping latest) {
    if (latest == followed || closingBatch.isPresent()) {
      return;
    }
    followed = latest;
    if (latest.change().isEmpty()) {
      limit.lift();
    }
    var transition = regrouping.transition(latest);
    if (transition.isPresent()) {
      isServing = false;
      snapshots.drain(held::add);
      transition.get().forEach(pipeline::addStep);
      closingBatch = OptionalLong.of(pipeline.lastAdded());
    } else if (isServing) {
      regrouping.release(latest).ifPresent(this::addStep);
    } else {
      regrouping
          .whyNeverOpens(latest)
          .ifPresent(LoggerFactory.getLogger(WriterSession.class)::error);
    }
  }

  /** The request may arrive after a cancellation. */
  void limitWrites(long bytes) {
    if (grouping.get().change().isPresent()) {
      limit.allow(bytes);
    }
  }

  /** Whether another {@link GroupState} is committed, which only a new session can take over. */
  boolean hasChangedState() {
    return closingBatch.isPresent() && pipeline.lastCommitted() >= closingBatch.getAsLong();
  }

  private void advanceClosed() {
    if (hasChangedState()) {
      end(new NotLeader("The group is being regrouped.", Optional.empty()));
      return;
    }
    while (jobs.hasReady()) {
      var job = jobs.takeReady();
      if (job.request instanceof CopyRequest && closingBatch.isEmpty()) {
        copies.execute(job, grouping.get());
      } else {
        held.add(job);
      }
    }
    pipeline.send(this::propose);
    confirmations.start(Integer.MAX_VALUE, this::confirm);
  }

  // Deciding.

  private void decide(WriterRequest job) {
    decideFromCache(job).ifPresentOrElse(decision -> execute(job, decision), () -> reads.add(job));
  }

  private Optional<Decision<?>> decideFromCache(WriterRequest job) {
    if (job.request instanceof Watch watch) {
      return Optional.of(change -> watches.progress(watch));
    }
    return job.request instanceof IdRequest<?> request
        ? heads
            .get(request.persistenceId())
            .flatMap(head -> RequestRules.decideFromHead(request, head))
        : Optional.empty();
  }

  void onStoreRead(StoreRead read) {
    reads.finish(
        read,
        (job, decided) -> {
          cache(job, decided.head());
          execute(job, decided.decision());
        });
  }

  void onWatchesDue() {
    watches.answerAll();
  }

  private void execute(WriterRequest job, Decision<?> decision) {
    if (!isServing) {
      held.add(job);
      return;
    }
    if (job.request instanceof ImportSlice imported) {
      watermark.skipTo(Offsets.reservedAfter(imported.lastOffset()));
    }
    var outcome = outcomeOf(job, decision);
    if (outcome instanceof Answer answer) {
      answer(job, answer.result());
    } else if (outcome instanceof Write write) {
      write(job, write);
    } else {
      refuse(job, ((Refusal) outcome).reason());
    }
  }

  /** Changes nothing, so the outcome may be dropped. */
  private Outcome outcomeOf(WriterRequest job, Decision<?> decision) {
    var time = clock.time().now();
    var floor = watermark.floor(time);
    // An earlier writer may have learned of an upgrade before this node.
    var format = Math.max(storedFormat, activeFormat.getAsInt());
    var change =
        new MutationBuilder(
            floor, job.request.slice(), time.reading().millis(), pipeline.maxStepBytes(), format);
    try {
      fenced.requireAbsent(job.sender);
      Object result = decision.applyTo(change);
      var steps = change.finish();
      if (steps.isEmpty()) {
        return new Answer(result);
      }
      if (job.request.addsData()) {
        requireDiskSpace();
      }
      return new Write(result, change, steps, floor, time, format);
    } catch (RuntimeException reason) {
      return new Refusal(reason);
    }
  }

  /**
   * The answer of a deposed writer may be outdated, so it waits for the fence. A page with all that
   * it has asked for is final, and need not wait.
   */
  void answer(WriterRequest job, Object result) {
    if (job.request.mayBeStale()
        || job.request instanceof Fetch fetch && fetch.to() <= ((FeedPage) result).end()) {
      jobs.end(job, result, null);
    } else {
      confirmations.waiting.add(new Reply(job, result, null));
    }
  }

  /** A refusal waits for the fence too: it may rest on data that another writer has changed. */
  void refuse(WriterRequest job, RuntimeException reason) {
    if (job.request instanceof Fetch fetch && reason instanceof SequenceConflict) {
      addStep(OffsetGaps.refusal(fetch.seen()));
    }
    confirmations.waiting.add(new Reply(job, null, reason));
  }

  private void write(WriterRequest job, Write write) {
    if (isPaused) {
      deferred.add(job);
      return;
    }
    beginFormat(write.format());
    var mutations = write.mutations();
    LongFunction<PendingWrite> endingAt =
        last -> new PendingWrite(job, write.result(), mutations.head(), mutations.followUp(), last);
    if (job.request instanceof SaveSnapshot && write.steps().size() > 1) {
      // Other writes pass its steps, so it gets its place in the order with the last of them.
      watermark.skipTo(mutations.lastOffset());
      snapshots.add(
          job,
          write.steps(),
          rest -> {
            var then = clock.time().now();
            var later = watermark.floor(then);
            add(endingAt.apply(Offsets.next(later, job.request.slice())), rest, later, then);
          });
    } else {
      add(endingAt.apply(mutations.lastOffset()), write.steps(), write.floor(), write.time());
    }
  }

  /**
   * Gives a write its place in the order. The steps that describe its offsets precede it, because
   * any prefix of the batches may be all that is committed.
   */
  private void add(
      PendingWrite write, List<Mutations> steps, long floor, ClusterClock.Moment time) {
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

  void requireDiskSpace() {
    var refusal = replica.writeRefusal();
    if (refusal.isPresent()) {
      throw new CommandRefused(CommandRefused.Reason.DISK_FULL, refusal.get());
    }
  }

  private void confirm(List<Reply> replies) {
    replica.readFence(
        mailbox.pipe(
            fence -> new Confirmed(this, replies, fence), cause -> new ReadFailed(this, cause)));
  }

  /** If the epoch is still the current one, it was also when these replies were decided. */
  void onConfirmed(Confirmed confirmed) {
    var fence = confirmed.fence();
    if (fence.epoch() != epoch) {
      learn(fence);
    } else if (confirmations.finish(confirmed.replies())) {
      confirmed.replies().forEach(reply -> jobs.end(reply.job(), reply.result(), reply.refusal()));
    }
  }

  private void propose(ReplicaCommand.Batch batch) {
    limit.proposed(batch.mutations().size());
    var batchNumber = batch.number(); // The callback must not hold the batch's bytes.
    replica.propose(
        batch,
        mailbox.pipe(
            fence -> new BatchAnswered(this, batchNumber, fence),
            cause -> new BatchFailed(this, batchNumber, cause)));
  }

  /** A refused batch voids all later ones of this epoch, because the fence accepts no gap. */
  void onBatchAnswered(BatchAnswered answered) {
    if (!answered.fence().contains(epoch, answered.batch())) {
      end(superseded());
      retry(pipeline.takeSentFrom(answered.batch()));
    }
    learn(answered.fence());
  }

  /** After any failure but these, the batch may still be committed, and stays in doubt. */
  void onBatchFailed(BatchFailed failed) {
    var failure = failed.cause();
    end(failure);
    if (failure instanceof NotLeader
        || failure instanceof Overloaded
        || failure instanceof CommandRefused) {
      retry(pipeline.takeSentFrom(failed.batch()));
    }
  }

  /** Settles the batches whose outcome follows from a committed state of the fence. */
  void learn(Fence fence) {
    pipeline.takeCommitted(fence).forEach(this::committed);
    watermark.batchCommitted(pipeline.lastCommitted());
    copies.answerCommitted();
    if (fence.epoch() > epoch) {
      end(superseded());
      // The fence remembers where this epoch has ended, so the remaining batches will never be
      // accepted. After too many further claims it does not, and their outcome stays unknown.
      if (fence.lastBatchOf(epoch).isPresent()) {
        retry(pipeline.takeSentFrom(0));
      } else {
        giveUp();
      }
    }
  }

  private void committed(PendingWrite write) {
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

  /**
   * Stops deciding, and returns the requests that have certainly had no effect to the queue. The
   * proposed batches stay, since they may be committed yet.
   */
  void end(Throwable cause) {
    if (!hasEnded()) {
      endReason = refusalFor(cause);
      heads.clear();
      retry(pipeline.takeUnsent());
      snapshots.drain(job -> jobs.retry(job, endReason));
      confirmations.drain(reply -> jobs.retry(reply.job(), endReason));
      reads.drain(job -> jobs.retry(job, endReason));
      watches.drain(job -> jobs.retry(job, endReason));
      deferred.forEach(job -> jobs.retry(job, endReason));
      held.forEach(job -> jobs.retry(job, endReason));
      limit.lift();
      limit.release(job -> jobs.retry(job, endReason));
      copies.drain(job -> jobs.retry(job, endReason));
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

  private void retry(List<PendingWrite> writes) {
    writes.forEach(write -> jobs.retry(write.job(), endReason));
  }

  private void cache(WriterRequest job, Optional<Head> head) {
    head.ifPresent(present -> heads.put(idOf(job), present));
  }

  private static String idOf(WriterRequest job) {
    return ((IdRequest<?>) job.request).persistenceId();
  }
}
