package io.pekkoraft.internal.store.writer;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.ProjectionRead;
import io.pekkoraft.internal.store.EventRequest.ProjectionWrite;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.EventRequest.WaitingRead;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.WaitRequests.WatchWaits;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReplicaCommand;
import io.pekkoraft.internal.store.schema.EntityHead;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.OffsetGaps;
import io.pekkoraft.internal.store.schema.RequestDecision;
import io.pekkoraft.internal.store.schema.WriterHandover;
import io.pekkoraft.internal.store.writer.WriteSequencer.PendingWrite;
import io.pekkoraft.internal.store.writer.WriterMessage.BatchAnswered;
import io.pekkoraft.internal.store.writer.WriterMessage.BatchFailed;
import io.pekkoraft.internal.store.writer.WriterMessage.Confirmed;
import io.pekkoraft.internal.store.writer.WriterMessage.PagesRead;
import io.pekkoraft.internal.store.writer.WriterMessage.StoreRead;
import io.pekkoraft.internal.store.writer.WriterMessage.WatchesDue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Executes the requests to one group of the event store, such as appends and recoveries, for as
 * long as this node is the group's only writer. It runs in the {@link WriterActor}, without locks.
 *
 * <p>The session checks each request against the local replica, and replicates only the resulting
 * puts and deletes, in numbered batches. That alone would be unsafe: a leader may be deposed
 * without knowing it, and then decides on outdated data. So a session begins with a <em>claim</em>,
 * a Raft command that gives it the next <em>epoch</em>. The group's state machine, the {@link
 * Fence}, accepts only batches of the latest epoch, and without gaps. A write is answered when the
 * fence has accepted its batch, and a read when the fence has shown that the epoch is still
 * current.
 *
 * <p>Example: the session of epoch 7 proposes batches 41 and 42, and loses leadership. Both are
 * <em>in doubt</em>. After the next claim, the fence shows that epoch 7 has ended with batch 41. So
 * the writes in batch 41 are acknowledged, and those in batch 42 can safely be tried again.
 *
 * <p>The <em>head</em> of a persistence id holds its sequence numbers. A <em>step</em> is a set of
 * puts and deletes that is never divided between batches. An <em>offset</em> is a write's position
 * in the order in which queries deliver. The {@link Watermark} promises them that no further write
 * commits up to a certain offset. {@link NodeFencing} is not the fence: it shuts out the requests
 * of evicted nodes, whereas the fence shuts out deposed writers.
 *
 * <p>A <em>job</em> is a request with its callback. Each job that the session has taken from the
 * queue is in exactly one of these fields, where {@link #end} or {@link #settle} finds it:
 *
 * <pre>
 * jobs ─┬─▶ decider ─┬─ write ─▶ (snapshots) ─▶ pipeline ─▶ reply after the commit
 *       │            ├─ write during a pause ─▶ held
 *       │            ├─ read of a half-changed view ─▶ jobs
 *       │            └─ read or refusal ─▶ confirmations ─▶ reply
 *       ├─▶ confirmations ─▶ decider ⇄ waits ─▶ reply   readers that wait for a view
 *       └─▶ watches   live queries that wait for a write
 * </pre>
 */
final class WriterSession {

  private final long epoch;
  private final LocalReplica replica;
  private final WriterMailbox mailbox;

  /** Belongs to the actor and outlives the session, so the next session continues its jobs. */
  private final JobQueue jobs;

  private final RequestDecider decider;
  private final NodeFencing fencing;
  private final WriteSequencer sequencer;
  private final LargeSnapshots snapshots;
  private final BatchPipeline<PendingWrite> pipeline;
  private final ReadConfirmations confirmations;
  private final Watermark watermark;
  private final PendingWatches watches;
  private final HeldWaits waits;

  private final Sweeper sweeper;

  private SessionState state = SessionState.SERVING;

  /** The writes that are decided again after the pause, the oldest first. They had no effect. */
  private final List<WriterRequest> held = new ArrayList<>();

  /** The error for jobs that had no effect and are not tried again. Null except in ENDED. */
  private @Nullable RaftException endReason;

  /**
   * @param claimed the fence right after the claim
   * @param handover what the earlier sessions have stored for this one
   */
  WriterSession(
      WriterSetup setup,
      Fence claimed,
      WriterHandover handover,
      LocalReplica replica,
      WriterMailbox mailbox,
      JobQueue jobs) {
    this.epoch = claimed.epoch();
    this.replica = replica;
    this.mailbox = mailbox;
    this.jobs = jobs;
    this.pipeline = new BatchPipeline<>(claimed, setup.maxBatchBytes());
    this.snapshots = new LargeSnapshots(pipeline);
    this.watermark = new Watermark(setup.clock(), handover);
    this.sequencer = new WriteSequencer(setup, handover, pipeline, snapshots, watermark);
    this.fencing = new NodeFencing(handover.fenced(), sequencer, snapshots, pipeline);
    var groups = setup.groups();
    Runnable startTimer = () -> mailbox.schedule(PendingWatches.MAX_HOLD, new WatchesDue(this));
    var heads = new HeadCache(setup.headCacheBytes() / groups);
    var reads = new StoreReads(setup, replica, mailbox, this);
    this.confirmations = new ReadConfirmations(this, replica, mailbox, jobs, reads::add);
    this.waits = new HeldWaits(this, mailbox, jobs, setup.clock().time()::nanoTime, reads::add);
    this.watches =
        new PendingWatches(
            startTimer, groups, jobs, watermark, pipeline::lastCommitted, reads::readPages);

    this.sweeper = new Sweeper(this, setup, replica, mailbox, jobs, pipeline::lastCommitted);
    this.decider = new RequestDecider(heads, reads, watches, waits, sweeper, this::execute);

    // Removes what the interrupted large writes and deletions of earlier sessions have left.
    handover.cleanup().forEach(pipeline::addStep);
    handover.unswept().forEach(id -> jobs.sweep(new Sweep(id)));
    if (handover.holdsEvents()) {
      sweeper.heldBackAt(handover.lastOffset());
    }
  }

  boolean hasEnded() {
    return state == SessionState.ENDED;
  }

  /** Whether the session has ended with batches that may or may not be committed. */
  boolean isInDoubt() {
    return hasEnded() && pipeline.hasInFlight();
  }

  /** Whether a proposed batch, or a write that has its offsets, is not committed yet. */
  boolean hasInFlight() {
    return pipeline.hasInFlight() || watermark.hasUncommitted();
  }

  /** Refuses the requests of these nodes from now on. See {@link NodeFencing}. */
  void learnEvictions(List<Eviction> evictions) {
    if (!hasEnded()) {
      fencing.learn(evictions);
    }
  }

  // Taking requests.

  /**
   * Takes the jobs that are ready, and starts the reads and proposals that are due. The actor calls
   * it once for all messages that were in its mailbox, so that their writes share a batch.
   *
   * @param mayWrite false while a backup pauses the writes; see {@link SessionState#PAUSED}
   */
  void advance(boolean mayWrite) {
    if (!hasEnded()) {
      state = mayWrite ? SessionState.SERVING : SessionState.PAUSED;
      serveRequests();
    }
  }

  private void serveRequests() {
    if (state == SessionState.SERVING) {
      held.forEach(jobs::repeat);
      held.clear();
    }
    while (jobs.hasReady() && fencing.ensureFenced(jobs.peekReady().sender.evicted())) {
      var job = jobs.takeReady(this);
      if (job.request instanceof WaitingRead<?> wait) {
        waits.announceReader(wait.name());
        confirmations.confirmAndDecide(job);
      } else if (!mayWaitForWrites(job)) {
        decider.decide(job);
      } else if (job.request instanceof WatchWaits watch) {
        waits.hold(job, watch);
      } else {
        watches.hold(job);
      }
    }
    watches.advance(sequencer::addStep);
    if (state == SessionState.SERVING) {
      snapshots.advance();
    }
    // A backup waits for the commit of the writes that have offsets, so a pause must not stop them.
    if (state == SessionState.SERVING || watermark.hasUncommitted()) {
      pipeline.send(this::propose);
    }
    decider.startReads(pipeline.lastCommitted());
    confirmations.start();
  }

  /**
   * Whether a job is the long poll of a live query, and may wait here. {@link PendingWatches}
   * answers it without any check. So it goes the ordinary way, and fails there, if its node is
   * evicted, or if the local peer has stopped: such a peer does not report that it no longer leads.
   */
  private boolean mayWaitForWrites(WriterRequest job) {
    return job.request.waits() && replica.isRunning() && !fencing.isFenced(job.sender);
  }

  void onStoreRead(StoreRead read) {
    decider.onStoreRead(read);
  }

  void onPagesRead(PagesRead read) {
    watches.onPagesRead(read.watch(), read.reply());
  }

  void onWatchesDue() {
    watches.answerAll();
  }

  void onHoldExpired(WriterRequest job) {
    waits.onHoldExpired(job);
  }

  /** Carries out the decision about a job, which amounts to a refusal, an answer or a write. */
  private void execute(WriterRequest job, RequestDecision<?> decision) {
    var draft = sequencer.draft(job);
    Object result;
    List<Mutations> steps;
    try {
      fencing.requireNotFenced(job.sender);
      result = decision.applyTo(draft.change());
      steps = draft.change().finish();
      if (!steps.isEmpty() && job.request.addsData()) {
        replica.requireDiskSpace();
      }
      requireOpenFor(job, steps);
    } catch (Invariant.Violation bug) {
      throw bug; // It ends the session, whereas a refusal would concern only this job.
    } catch (RuntimeException reason) {
      refuse(job, reason);
      return;
    }
    if (draft.change().followUp() == MutationBuilder.FollowUp.WAIT) {
      jobs.repeatAfterSweep(job, ProjectionIds.idOf(((ProjectionRead<?>) job.request).name()));
    } else if (job.request instanceof WaitingRead) {
      waits.onDecided(job, result);
    } else if (steps.isEmpty()) {
      confirmations.answer(job, result);
    } else if (state == SessionState.PAUSED) {
      held.add(job);
    } else {
      sequencer.addWrite(draft, steps, result);
    }
  }

  /**
   * A closed node accepts no write but a sweep, which no client waits for, and which erasure needs.
   * It reports the end of its group only when the accepted writes are committed, so that the final
   * segment of the archive has them.
   */
  private void requireOpenFor(WriterRequest job, List<Mutations> steps) {
    var refusal = replica.whyClosed();
    if (refusal.isPresent()) {
      var isWrite = !steps.isEmpty() && !(job.request instanceof Sweep);
      var isDrained = !watermark.hasUncommitted() && snapshots.isEmpty();
      if (isWrite || job.request instanceof Watch && !isDrained) {
        throw new Overloaded(refusal.get());
      }
    }
  }

  private void refuse(WriterRequest job, RuntimeException reason) {
    if (job.request instanceof Fetch fetch && reason instanceof SequenceConflict) {
      // The query continues from an offset that this group never had, as after a restore. The
      // refusal is stored, because the offset would look valid once new writes have passed it.
      sequencer.addStep(OffsetGaps.refusal(fetch.seen()));
    }
    confirmations.refuse(job, reason);
  }

  // Proposing batches, and learning their outcome.

  private void propose(ReplicaCommand.Batch batch) {
    Invariant.check(!hasEnded(), "a session that has ended must propose no batch");
    var batchNumber = batch.number(); // The callback must not keep the batch's bytes in memory.
    replica.propose(
        batch,
        mailbox.pipe(
            fence -> new BatchAnswered(this, batchNumber, fence),
            cause -> new BatchFailed(this, batchNumber, cause)));
  }

  /** If the fence has refused a batch, it refuses all later ones too, because it accepts no gap. */
  void onBatchAnswered(BatchAnswered answered) {
    if (!answered.fence().contains(epoch, answered.batch())) {
      end(superseded());
      retryAll(pipeline.takeSentFrom(answered.batch()));
    }
    settle(answered.fence());
  }

  /** After a failure such as a timeout, Raft may still commit the batch, so it stays in doubt. */
  void onBatchFailed(BatchFailed failed) {
    var failure = failed.cause();
    end(failure);
    var hadNoEffect =
        failure instanceof NotLeader
            || failure instanceof Overloaded
            || failure instanceof CommandRefused;
    if (hadNoEffect) {
      retryAll(pipeline.takeSentFrom(failed.batch()));
    }
  }

  /** If the epoch is still current, no other writer existed when these replies were decided. */
  void onConfirmed(Confirmed confirmed) {
    var fence = confirmed.fence();
    if (fence.epoch() != epoch) {
      settle(fence);
    } else {
      confirmations.send(confirmed.replies());
    }
  }

  /** Completes the proposed writes whose outcome follows from a committed state of the fence. */
  void settle(Fence fence) {
    pipeline.takeCommitted(fence).forEach(this::onCommitted);
    watermark.batchCommitted(pipeline.lastCommitted());
    if (fence.epoch() > epoch) {
      end(superseded());
      // The fence remembers the last batch of a few earlier epochs. If this epoch is among them,
      // the remaining batches were not accepted, and never will be. Otherwise it can't tell.
      if (fence.lastBatchOf(epoch).isPresent()) {
        retryAll(pipeline.takeSentFrom(0));
      } else {
        failWritesInDoubt();
      }
    }
  }

  private void onCommitted(PendingWrite write) {
    var job = write.job();
    decider.cacheHead(job, write.head());
    watermark.committed(write.lastOffset());
    if (job.request instanceof ProjectionWrite<?> ofProjection) {
      waits.committed(ofProjection, write.lastOffset());
    } else {
      watches.committed((IdRequest<?>) job.request, write.lastOffset());
    }
    if (!job.request.addsData() && write.head().filter(EntityHead::hasUnswept).isPresent()) {
      sweeper.heldBackAt(write.lastOffset());
    }
    if (write.followUp().repeats()) {
      jobs.repeat(job); // The write was only a part of the job's work.
    } else {
      jobs.end(job, write.result(), null);
    }
    if (write.followUp().sweeps()) {
      // A deletion only hides the keys; this removes them.
      jobs.sweep(job.request instanceof Sweep sweep ? sweep : new Sweep(job.persistenceId()));
    }
  }

  // Ending.

  /**
   * Ends the session, and returns the jobs that can safely be tried again to the queue. The writes
   * in proposed batches stay, because Raft may still commit them.
   */
  void end(Throwable cause) {
    if (!hasEnded()) {
      endReason = refusalFor(cause);
      state = SessionState.ENDED;
      retryAll(pipeline.takeUnsent());
      snapshots.drain(this::retry);
      confirmations.drain(this::retry);
      decider.drain(this::retry);
      watches.drain(this::retry);
      waits.drain(this::retry);
      held.forEach(this::retry);
      // Any other job would never be answered, and would block its persistence id.
      var remaining = jobs.countHeldBy(this);
      Invariant.check(
          remaining <= pipeline.writesInFlight(),
          "a session that has ended must not hold %d jobs, but only its %d proposed writes",
          remaining,
          pipeline.writesInFlight());
    }
  }

  private void retry(WriterRequest job) {
    jobs.retry(job, endReason);
  }

  private void retryAll(List<PendingWrite> writes) {
    writes.forEach(write -> retry(write.job()));
  }

  /** Stops waiting for the outcome of the proposed batches, and tells their clients so. */
  void failWritesInDoubt() {
    for (var write : pipeline.takeSentFrom(0)) {
      var message =
          "The write to "
              + write.job().persistenceId()
              + " may or may not be stored: its group's leader has lost contact with a quorum.";
      jobs.end(write.job(), null, new OutcomeUnknown(message));
    }
  }

  /** Turns any failure into an error that tells a client that its request had no effect. */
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
}
