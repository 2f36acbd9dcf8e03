package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.eventstore.EventRequest.CopyRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Export;
import io.pekkoraft.internal.eventstore.EventRequest.Import;
import io.pekkoraft.internal.eventstore.EventRequest.KeepBatches;
import io.pekkoraft.internal.eventstore.EventRequest.LimitWrites;
import io.pekkoraft.internal.eventstore.GroupState;
import io.pekkoraft.internal.eventstore.writer.WriterMessage.PartRead;
import io.pekkoraft.internal.placement.plan.Grouping;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.Done;

/** Executes the {@link CopyRequest}s of a regrouping for a session, which need not be serving. */
final class CopyRequests {
  private final RegroupingRules rules;
  private final WriteSequencer sequencer;
  private final BatchPipeline<?> pipeline;
  private final ReadConfirmations confirmations;
  private final WriteLimit limit;
  private final LocalReplica replica;
  private final WriterMailbox mailbox;
  private final JobQueue jobs;

  /** The requests that wait for a batch, the oldest first. */
  private final Deque<Stored> storing = new ArrayDeque<>();

  private record Stored(WriterRequest job, Object result, long batch) {}

  CopyRequests(
      RegroupingRules rules,
      WriteSequencer sequencer,
      BatchPipeline<?> pipeline,
      ReadConfirmations confirmations,
      WriteLimit limit,
      LocalReplica replica,
      WriterMailbox mailbox,
      JobQueue jobs) {
    this.rules = rules;
    this.sequencer = sequencer;
    this.pipeline = pipeline;
    this.confirmations = confirmations;
    this.limit = limit;
    this.replica = replica;
    this.mailbox = mailbox;
    this.jobs = jobs;
  }

  /**
   * @param grouping of this node's table
   */
  void execute(WriterRequest job, Grouping grouping) {
    if (job.request instanceof Export export) {
      replica.export(
          export,
          mailbox.pipe(
              part -> new PartRead(this, job, part, null),
              cause -> new PartRead(this, job, null, cause)));
    } else if (job.request instanceof Import part) {
      store(job, part);
    } else if (job.request instanceof LimitWrites allowed) {
      // The request may arrive after the regrouping was cancelled.
      if (grouping.change().isPresent()) {
        limit.allow(allowed.bytes());
      }
      jobs.end(job, Done.done(), null);
    } else if (!(job.request instanceof KeepBatches keep)) {
      confirmations.answer(job, rules.state());
    } else if (rules.state().kind() != GroupState.Kind.OPEN) {
      confirmations.answer(job, Done.done());
    } else if (grouping.change().isEmpty()) {
      // After a cancellation, no later table would release the batches.
      confirmations.refuse(
          job, new NotLeader("This node knows of no regrouping.", Optional.empty()));
    } else {
      var batch = sequencer.addStep(rules.keep(keep.afterBatch(), grouping.step()));
      storing.add(new Stored(job, Done.done(), batch));
    }
  }

  private void store(WriterRequest job, Import part) {
    try {
      replica.requireDiskSpace();
      rules.store(part, pipeline.maxStepBytes()).forEach(pipeline::addStep);
    } catch (CommandRefused | IllegalArgumentException reason) {
      confirmations.refuse(job, reason);
      return;
    }
    var position = rules.positionOf(part.source());
    if (pipeline.lastAdded() > pipeline.lastCommitted()) {
      storing.add(new Stored(job, position, pipeline.lastAdded()));
    } else {
      confirmations.answer(job, position);
    }
  }

  /** A part has only committed data, so it needs no confirmation, and outlasts its session. */
  void onPartRead(PartRead read) {
    if (read.part() == null) {
      jobs.end(read.request(), null, WriterSession.refusalFor(read.failure()));
    } else {
      jobs.end(read.request(), rules.marked(read.part()), null);
    }
  }

  void answerCommitted() {
    while (!storing.isEmpty() && storing.getFirst().batch() <= pipeline.lastCommitted()) {
      var stored = storing.remove();
      jobs.end(stored.job(), stored.result(), null);
    }
  }

  /** These requests may have taken effect, but their repetition changes nothing then. */
  void drain(Consumer<WriterRequest> action) {
    storing.forEach(stored -> action.accept(stored.job()));
    storing.clear();
  }
}
