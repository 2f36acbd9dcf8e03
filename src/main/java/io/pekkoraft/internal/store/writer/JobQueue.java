package io.pekkoraft.internal.store.writer;

import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.EventRequest.WaitingRead;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SweepRequests.Swept;
import io.pekkoraft.internal.store.Workload;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The unanswered requests of a group. A request is ready when the one before it for the same
 * persistence id has ended, or is a read that has its result. So it is always decided on committed
 * data. The queue outlives the sessions of its writer, so a request that one of them leaves keeps
 * its place among those of its id.
 */
final class JobQueue {

  /** After so many sessions have ended under a request, its client gets the error. */
  private static final int MAX_ATTEMPTS = 3;

  private static final Logger LOG = LoggerFactory.getLogger(JobQueue.class);

  private final Set<WriterRequest> unanswered = new LinkedHashSet<>();
  private final Deque<WriterRequest> ready = new ArrayDeque<>();

  /**
   * The end of each id's chain of {@link WriterRequest#next}. Only the first of a chain is ready or
   * under way. An id without requests has no entry.
   */
  private final Map<String, WriterRequest> lastById = new LinkedHashMap<>();

  private final Map<Workload, QueueBudget.Account> accounts;
  private final QueueBudget budget;

  /** The ids that wait for their turn to sweep. One sweeps at a time, so that writes pass. */
  private final Map<String, Sweep> unswept = new LinkedHashMap<>();

  private boolean isSweeping;

  /** After a failure, a job may be in no place or in two, so the checks of this class end. */
  private boolean isAbandoned;

  /** The reads that wait for a sweep of an id. */
  private final Map<String, List<WriterRequest>> afterSweep = new LinkedHashMap<>();

  JobQueue(QueueBudget budget, int groups) {
    this.accounts = Workload.each(workload -> budget.open(workload, groups));
    this.budget = budget;
  }

  void offer(WriterRequest job) {
    var account = accounts.get(job.workload);
    if (job.request instanceof WaitingRead) {
      offerWait(job);
    } else if (account.hasRoom()) {
      add(job);
    } else {
      reply(
          job,
          null,
          new Overloaded(
              "Requests with "
                  + account.bytes()
                  + " bytes wait for one group of the event store, and fill its share of"
                  + " pekko-raft.memory-budget. Try again later."));
    }
  }

  /**
   * The error is not {@link Overloaded}, after which the client would repeat the request, and pause
   * the queries that the view needs in order to catch up.
   */
  private void offerWait(WriterRequest job) {
    if (budget.tryAddWaitingReader()) {
      add(job);
    } else {
      var message =
          QueueBudget.MAX_WAITING_READERS
              + " readers are already waiting for views at one node, which is its limit. Wait again"
              + " when the views have caught up.";
      reply(job, null, new SequenceConflict(message));
    }
  }

  /** If the sweep fails, its mark stays, and the next epoch resumes it. */
  void sweep(Sweep request) {
    unswept.put(request.persistenceId(), request);
    if (!isSweeping) {
      sweepNext();
    }
  }

  private void sweepNext() {
    isSweeping = !unswept.isEmpty();
    if (isSweeping) {
      addOwn(unswept.remove(unswept.keySet().iterator().next()), this::sweepNext);
    }
  }

  /** Unlike {@link #offer}, it passes a full queue, which must not stop the sweeps. */
  void addOwn(Sweep request, Runnable onEnd) {
    add(new WriterRequest(RequestSender.LOCAL, request, (result, failure) -> onEnd.run()));
  }

  /**
   * Makes a read ready again when the large change of its view is applied. A sweep of the view's id
   * follows the write that does that, or does it itself. If the sweep fails, so does the read.
   */
  void repeatAfterSweep(WriterRequest read, String id) {
    if (afterSweep.putIfAbsent(id, new ArrayList<>()) == null) {
      BiConsumer<@Nullable Swept, @Nullable Throwable> onEnd =
          (swept, failure) ->
              afterSweep
                  .remove(id)
                  .forEach(failure == null ? this::repeat : it -> end(it, null, failure));
      add(new WriterRequest(RequestSender.LOCAL, new Sweep(id), onEnd));
    }
    read.holder = afterSweep;
    afterSweep.get(id).add(read);
  }

  private void add(WriterRequest job) {
    unanswered.add(job);
    accounts.get(job.workload).add(job.bytes);
    queueForId(job);
  }

  private void queueForId(WriterRequest job) {
    job.holdsId = true;
    var previous =
        job.request instanceof IdRequest<?> ofId ? lastById.put(ofId.persistenceId(), job) : null;
    if (previous == null) {
      ready.add(job);
    } else {
      previous.next = job;
    }
  }

  boolean hasReady() {
    return !ready.isEmpty();
  }

  WriterRequest peekReady() {
    return ready.element();
  }

  /** The holder must pass the job to {@link #end}, {@link #repeat} or {@link #retry}, once. */
  WriterRequest takeReady(Object holder) {
    var job = ready.remove();
    Invariant.check(job.holder == null, "a job that is ready must have no holder");
    job.holder = holder;
    return job;
  }

  private void takeBack(WriterRequest job) {
    Invariant.check(job.holder != null || isAbandoned, "a job must return to the queue only once");
    job.holder = null;
  }

  /** The number of unanswered jobs that {@code holder} has taken. It visits all jobs. */
  long countHeldBy(Object holder) {
    return unanswered.stream().filter(job -> job.holder == holder).count();
  }

  /** Makes a job ready again that has done a part of its work. */
  void repeat(WriterRequest job) {
    takeBack(job);
    ready.add(job);
  }

  /** Makes a job ready again that has had no effect, or gives it up. */
  void retry(WriterRequest job, RaftException reason) {
    takeBack(job);
    if (++job.attempts >= MAX_ATTEMPTS) {
      end(job, null, reason);
    } else if (job.holdsId) {
      ready.add(job);
    } else {
      queueForId(job);
    }
  }

  /**
   * Lets the next request of a job's id begin. A read that has its result only waits for a round
   * trip to a quorum. If each waited for its own, the reads of one id could pile up without end.
   */
  void releaseId(WriterRequest job) {
    if (job.next != null) {
      ready.add(job.next);
    } else if (job.holdsId && job.request instanceof IdRequest<?> ofId) {
      lastById.remove(ofId.persistenceId());
    }
    job.holdsId = false;
    job.next = null;
  }

  void refuseReady(RaftException reason) {
    while (hasReady()) {
      end(ready.remove(), null, reason);
    }
  }

  /** Fails all jobs, wherever they are. The queue can't be used afterwards. */
  void abandon(RaftException reason) {
    isAbandoned = true;
    unswept.clear();
    List.copyOf(unanswered).forEach(job -> end(job, null, reason));
  }

  /** Answers a job, and releases its memory and the next request of its id. */
  void end(WriterRequest job, @Nullable Object result, @Nullable Throwable failure) {
    if (!unanswered.remove(job)) {
      Invariant.check(isAbandoned, "a job must be answered only once");
      return;
    }
    job.holder = null;
    accounts.get(job.workload).add(-job.bytes);
    if (job.request instanceof WaitingRead) {
      budget.removeWaitingReader();
    }
    releaseId(job);
    reply(job, result, failure);
  }

  private static void reply(
      WriterRequest job, @Nullable Object result, @Nullable Throwable failure) {
    try {
      job.callback.accept(result, failure);
    } catch (Invariant.Violation bug) {
      throw bug; // The queue has callbacks of its own, which move other jobs.
    } catch (RuntimeException e) {
      LOG.error("The callback of a request to the event store has failed.", e);
    }
  }
}
