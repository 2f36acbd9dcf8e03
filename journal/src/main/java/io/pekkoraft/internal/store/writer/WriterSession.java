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
 * long as this node is the group's only writer. A session runs inside the {@link WriterActor}, and
 * so needs no locks.
 *
 * <p>The session validates each request against the local replica, and replicates only the
 * resulting puts and deletes, in numbered batches. That alone would be unsafe, because a leader may
 * be deposed without knowing it, and would then validate requests against outdated data. Each
 * session therefore starts with a {@code BeginEpoch} Raft command, which gives it the next
 * <em>epoch</em> number. The group's state machine, the {@link Fence}, accepts only batches of the
 * latest epoch, and only with consecutive numbers. A write is answered when the fence has accepted
 * its batch. A read is normally answered when the fence has shown that the session's epoch is still
 * current.
 *
 * <p>For example, the session of epoch 7 proposes batches 41 and 42, and then its peer loses
 * leadership. Both batches are now <em>in doubt</em>. After the next {@code BeginEpoch} command,
 * the fence shows that the last batch of epoch 7 was 41. The writes in batch 41 are therefore
 * acknowledged, and the writes in batch 42 can safely be retried.
 *
 * <p>The writer's classes use these terms:
 *
 * <ul>
 *   <li>The <em>head record</em> of a persistence id holds its sequence numbers.
 *   <li>A <em>step</em> is a set of puts and deletes that is never split between batches.
 *   <li>An <em>offset</em> is the position of a write in the order in which queries deliver data.
 *       The {@link Watermark} promises queries that no further write will commit at or below a
 *       certain offset.
 *   <li>A <em>sweep</em> is a request that does leftover work in the background, such as removing
 *       the keys of deleted data.
 *   <li>A <em>view</em> is a read model in the event store that a projection fills.
 *   <li>{@link NodeFencing} is different from the fence. It rejects the requests of nodes that were
 *       evicted from the cluster, whereas the fence rejects the batches of deposed writers.
 *   <li>A <em>job</em> is a request together with its callback. To <em>decide</em> a job is to
 *       evaluate it against the current data.
 * </ul>
 *
 * <p>The diagram shows the usual paths of a job from the queue ({@code jobs}) to its reply. In
 * between, the job is in exactly one of the fields shown, where {@link #end} or {@link #settle}
 * finds it:
 *
 * <pre>
 * jobs ─┬─▶ decider ─┬─ write ─▶ (snapshots) ─▶ pipeline ─▶ reply after the commit
 *       │            ├─ write during a pause ─▶ held
 *       │            ├─ read of a partly changed view ─▶ jobs
 *       │            └─ read or rejection ─▶ confirmations ─▶ reply
 *       ├─▶ confirmations ─▶ decider ⇄ waits ─▶ reply   readers that wait for a view
 *       └─▶ watches   live queries that wait for a write
 * </pre>
 *
 * <ul>
 *   <li>A write passes through {@code snapshots} only if it saves an entity's snapshot that needs
 *       several steps.
 *   <li>A backup can <em>pause</em> writing. New writes then wait in {@code held}.
 *   <li>A view is <em>partly changed</em> while a large update of its rows, which spans several
 *       batches, is unfinished. The read is repeated when the update is complete.
 *   <li>In {@code confirmations}, a job waits until the fence has shown that the epoch is current.
 *   <li>In {@code waits}, a reader waits for a limited time until a view has processed the writes
 *       that it needs.
 * </ul>
 */
final class WriterSession {

  private final long epoch;
  private final LocalReplica replica;
  private final WriterMailbox mailbox;

  /**
   * The queue of unanswered jobs. It belongs to the actor and outlives this session, so the next
   * session continues with the remaining jobs.
   */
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

  /**
   * The writes that were postponed because writing is paused, the oldest first. They have had no
   * effect, and are decided again after the pause.
   */
  private final List<WriterRequest> held = new ArrayList<>();

  /**
   * The reason why the session has stopped, or null until then. A job that had no effect in this
   * session is retried, and fails with this error if it has used up its attempts (see {@link
   * JobQueue#retry}).
   */
  private @Nullable RaftException endReason;

  /**
   * Creates the session for an epoch that has just started.
   *
   * @param claimed the state of the fence immediately after the {@code BeginEpoch} command
   * @param handover the state that earlier sessions have stored, such as the group's last offset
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

    // Clean up after earlier sessions: remove the keys of partly stored writes, and sweep the keys
    // of deleted data.
    handover.cleanup().forEach(pipeline::addStep);
    handover.unswept().forEach(id -> jobs.sweep(new Sweep(id)));
    if (handover.holdsEvents()) {
      sweeper.heldBackAt(handover.lastOffset());
    }
  }

  boolean hasEnded() {
    return state == SessionState.ENDED;
  }

  /**
   * Returns true if the session has stopped and has proposed batches that may or may not be
   * committed.
   */
  boolean isInDoubt() {
    return hasEnded() && pipeline.hasInFlight();
  }

  /**
   * Returns true if a proposed batch, or a write that has been assigned offsets, is not yet known
   * to be committed.
   */
  boolean hasInFlight() {
    return pipeline.hasInFlight() || watermark.hasUncommitted();
  }

  /** Rejects the requests of the given evicted nodes from now on. See {@link NodeFencing}. */
  void learnEvictions(List<Eviction> evictions) {
    if (!hasEnded()) {
      fencing.learn(evictions);
    }
  }

  // Executing requests.

  /**
   * Takes ready jobs (see {@link JobQueue}) from the queue, and starts the reads and proposals that
   * are due. The actor calls this method once after all the messages that were in its mailbox, so
   * that their writes can share a batch.
   *
   * @param mayWrite false while a backup has paused writing. See {@link SessionState#PAUSED}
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
    // Keep proposing during a pause while writes with assigned offsets are uncommitted, because the
    // backup waits for their commit.
    if (state == SessionState.SERVING || watermark.hasUncommitted()) {
      pipeline.send(this::propose);
    }
    decider.startReads(pipeline.lastCommitted());
    confirmations.start();
  }

  /**
   * Returns true if the job is a long poll, such as that of a live query, and may be held by this
   * session.
   *
   * <p>A poll is not held if the node that sent it is known to be evicted, because {@link
   * PendingWatches} answers a held poll without checking the sender. Nor is it held if the local
   * peer has stopped. {@code PendingWatches} does not check the leadership either, and the message
   * that a stopped peer is no longer the leader may not have arrived yet. In both cases, the poll
   * is executed like an ordinary request, and fails.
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

  /**
   * Carries out the decision about a job. The decision results in a rejection, in an answer that
   * changes nothing, or in a write, unless the job has to wait before it can be completed.
   */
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
      // Rethrow, because a bug must stop the whole session instead of rejecting only this job.
      throw bug;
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
   * Throws {@link Overloaded} if this node is closed for writes and the job is not allowed in that
   * state.
   *
   * <p>A node is closed, for example, so that a standby cluster can take over, or because one has
   * taken over. A standby is a copy that is kept up to date from the archive (the continuous
   * backup). A closed node rejects all writes except sweeps, which are needed to erase deleted data
   * from disk.
   *
   * <p>Writes that began before the node was closed may still be uncommitted. As long as there are
   * such writes, the node also rejects a {@link Watch} that asks for the group's last offset and is
   * not a long poll. A successful reply therefore proves that no such write is left. {@link
   * EventWriter#checkDrained} relies on this.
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
      // The query is resuming from an offset that is not part of this group's history, which can
      // happen after a restore. Store the offset so that it is always rejected. Otherwise it would
      // look valid once new writes have received higher offsets.
      sequencer.addStep(OffsetGaps.refusal(fetch.seen()));
    }
    confirmations.refuse(job, reason);
  }

  // Proposing batches, and learning their outcome.

  private void propose(ReplicaCommand.Batch batch) {
    Invariant.check(!hasEnded(), "a session that has ended must propose no batch");
    // Capture only the number, so that the callback does not retain the batch.
    var batchNumber = batch.number();
    replica.propose(
        batch,
        mailbox.pipe(
            fence -> new BatchAnswered(this, batchNumber, fence),
            cause -> new BatchFailed(this, batchNumber, cause)));
  }

  /**
   * Handles the fence's response to a proposed batch. If the fence has rejected the batch, it will
   * reject all later batches too, because it accepts only consecutive numbers. The session then
   * stops, and the writes in all these batches are retried.
   */
  void onBatchAnswered(BatchAnswered answered) {
    if (!answered.fence().contains(epoch, answered.batch())) {
      end(superseded());
      retryAll(pipeline.takeSentFrom(answered.batch()));
    }
    settle(answered.fence());
  }

  /**
   * Stops the session because a proposal has failed. If the failure proves that the batch had no
   * effect, the writes in this batch and in later batches are retried. After any other failure,
   * such as a timeout, Raft may still commit the batch, so it stays in doubt.
   */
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

  /**
   * Handles the read of the fence that was started to confirm a set of replies. If the session's
   * epoch is still current, no newer writer existed when these replies were computed, so they can
   * be sent.
   */
  void onConfirmed(Confirmed confirmed) {
    var fence = confirmed.fence();
    if (fence.epoch() != epoch) {
      settle(fence);
    } else {
      confirmations.send(confirmed.replies());
    }
  }

  /**
   * Resolves the proposed writes whose outcome can be determined from a committed state of the
   * fence. Stops the session if the fence shows that a later epoch has started.
   */
  void settle(Fence fence) {
    pipeline.takeCommitted(fence).forEach(this::onCommitted);
    watermark.batchCommitted(pipeline.lastCommitted());
    if (fence.epoch() > epoch) {
      end(superseded());
      // The fence remembers the last batch of a few earlier epochs. If this epoch is among them,
      // the remaining batches were not accepted and never will be, so retry their writes.
      // Otherwise, their outcome is unknown.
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
      jobs.repeat(job); // This write was only one part of the job's work.
    } else {
      jobs.end(job, write.result(), null);
    }
    if (write.followUp().sweeps()) {
      // Schedule a sweep for the work that this write has left, such as removing the keys that did
      // not fit into its batch.
      jobs.sweep(job.request instanceof Sweep sweep ? sweep : new Sweep(job.persistenceId()));
    }
  }

  // Stopping the session.

  /**
   * Stops the session, and returns the jobs that can safely be retried to the queue. The writes in
   * proposed batches stay with the session, because Raft may still commit them.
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
      // Check that only proposed writes remain. Any other job would never be answered. It could
      // also block all later jobs of its persistence id, because the queue runs the jobs of an id
      // one at a time.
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

  /**
   * Stops waiting for the outcome of the proposed batches, and fails their writes with {@link
   * OutcomeUnknown}.
   */
  void failWritesInDoubt() {
    for (var write : pipeline.takeSentFrom(0)) {
      var message =
          "The write to "
              + write.job().persistenceId()
              + " may or may not be stored: its group's leader has lost contact with a quorum.";
      jobs.end(write.job(), null, new OutcomeUnknown(message));
    }
  }

  /** Converts any failure into an error that informs the client that its request had no effect. */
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
    return new NotLeader("Another writer has taken over the event group.", Optional.empty());
  }
}
