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
 * Tracks the unanswered requests ("jobs") at the writer of one event group, limits their memory,
 * and runs the requests for each persistence id one at a time. An event group is a Raft group that
 * stores a share of the event store's entities. Its writer is the actor on the leader's node that
 * executes the group's requests.
 *
 * <p>A job is <em>ready</em> when the previous job for the same persistence id has been answered.
 * If the previous job reads an entity, it is enough that its result is known. A job is therefore
 * always validated against committed data. For example, if two appends to one entity arrive
 * together, the second becomes ready only when the first has been committed or has failed.
 *
 * <p>The queue outlives each {@link WriterSession} (one period in which this node is the group's
 * writer), so a write that one session returns unfinished keeps its position among the jobs of its
 * persistence id. The queue also schedules the writer's own <em>sweeps</em>, which are requests
 * that do leftover work in the background, such as removing the keys of deleted data.
 */
final class JobQueue {

  /**
   * The maximum number of attempts to execute a job. An attempt is counted each time a session that
   * has stopped returns the job through {@link #retry}.
   */
  private static final int MAX_ATTEMPTS = 3;

  private static final Logger LOG = LoggerFactory.getLogger(JobQueue.class);

  private final Set<WriterRequest> unanswered = new LinkedHashSet<>();
  private final Deque<WriterRequest> ready = new ArrayDeque<>();

  /**
   * The last job of each persistence id. The jobs of an id are chained through {@link
   * WriterRequest#next}, and only the first job of a chain is ready or in progress. An id without
   * jobs has no entry.
   */
  private final Map<String, WriterRequest> lastById = new LinkedHashMap<>();

  private final Map<Workload, QueueBudget.Account> accounts;
  private final QueueBudget budget;

  /**
   * The sweeps scheduled through {@link #sweep} that have not been started yet, by persistence id.
   * These sweeps run one at a time, so that they do not hold up the writes of clients.
   */
  private final Map<String, Sweep> unswept = new LinkedHashMap<>();

  private boolean isSweeping;

  /**
   * True once {@link #abandon} has been called, which happens after an exception in the writer. The
   * exception may have interrupted the handover of a job between two parts of the writer, so that
   * neither or both of them have the job. The checks that a job is returned and answered only once
   * are therefore disabled.
   */
  private boolean isAbandoned;

  /**
   * The reads that wait for a sweep, by the persistence id that is being swept. See {@link
   * #repeatAfterSweep}.
   */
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
   * Adds the request of a reader that waits for a view (a read model that a projection fills) to
   * catch up, or rejects it if too many readers are waiting. The error is deliberately not {@link
   * Overloaded}. After that error, the client would retry the request, and would also back off with
   * its other queries to this group. These may include the queries that the view needs in order to
   * catch up.
   */
  private void offerWait(WriterRequest job) {
    if (budget.tryAddWaitingReader()) {
      add(job);
    } else {
      var message =
          QueueBudget.MAX_WAITING_READERS
              + " readers are already waiting for views at one node, which is its limit. Retry when"
              + " the views have caught up.";
      reply(job, null, new SequenceConflict(message));
    }
  }

  /**
   * Schedules a sweep, which does the leftover work for one persistence id, such as removing the
   * keys of deleted data. If the sweep fails, the stored marker that the id needs a sweep remains,
   * and the next writer session resumes the sweep.
   */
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

  /**
   * Adds a sweep that the writer itself has requested, and runs {@code onEnd} when the sweep has
   * succeeded or failed. Unlike {@link #offer}, this method ignores the memory limit, because a
   * full queue must not stop the sweeps.
   */
  void addOwn(Sweep request, Runnable onEnd) {
    add(new WriterRequest(RequestSender.LOCAL, request, (result, failure) -> onEnd.run()));
  }

  /**
   * Postpones a read of a view (a read model that a projection fills) until a <em>large change</em>
   * of the view has been applied completely. A large change does not fit in one Raft command, so it
   * is applied to the view's rows in several steps, and a read must not see it half applied.
   *
   * <p>A sweep of the view guarantees that the change is complete, for two reasons. The jobs of one
   * id run in order, so the sweep runs after a write that is still applying the change. And besides
   * removing keys, the sweep applies any steps that are still left, for example after a crash. This
   * method therefore makes sure that a sweep is queued for the persistence id under which the view
   * is stored, and repeats the read after the sweep. If the sweep fails, the read fails too.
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

  /**
   * Removes and returns the next ready job, and records {@code holder} as responsible for it. The
   * holder must pass the job exactly once to {@link #end}, {@link #repeat}, {@link
   * #repeatAfterSweep} or {@link #retry}.
   */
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

  /**
   * Returns the number of unanswered jobs that {@code holder} has taken. This method iterates over
   * all jobs.
   */
  long countHeldBy(Object holder) {
    return unanswered.stream().filter(job -> job.holder == holder).count();
  }

  /**
   * Makes a job ready again, without counting an attempt. This is for a job that has done only part
   * of its work, or has been postponed.
   */
  void repeat(WriterRequest job) {
    takeBack(job);
    ready.add(job);
  }

  /**
   * Queues a job again after an attempt that had no effect. After {@link #MAX_ATTEMPTS} attempts,
   * fails the job with {@code reason} instead.
   */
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
   * Allows the next job for the same persistence id to start. For a read of an entity, this method
   * is called as soon as the result is known. The read then only waits for a quorum to confirm that
   * no newer writer has taken over the group. If each read delayed the next read by such a round
   * trip, the reads of one id could pile up without limit.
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

  /**
   * Fails all unanswered jobs, including those that are in progress. The queue cannot be used
   * afterwards.
   */
  void abandon(RaftException reason) {
    isAbandoned = true;
    unswept.clear();
    List.copyOf(unanswered).forEach(job -> end(job, null, reason));
  }

  /**
   * Answers a job with a result or a failure, releases its memory, and allows the next job for its
   * persistence id to start.
   */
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
      // Rethrow, because the callback may be one of the queue's own, which start the next sweep or
      // requeue waiting reads. A violation there means that the queue's state is inconsistent.
      throw bug;
    } catch (RuntimeException e) {
      LOG.error("The callback of a request to the event store has failed.", e);
    }
  }
}
