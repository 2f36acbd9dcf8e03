package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.JobActor;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Runs the steps of a job outside its actor, one at a time. A request to the object store can hang
 * for minutes, and on a lost network mount for ever. Inside an actor, it would keep the actor
 * system from terminating.
 *
 * <p>As an {@link Executor}, it is the job's mailbox: it runs a request between two steps, and then
 * has a step run. Thread-safe.
 */
final class OffloadedJob implements Executor {
  private final Executor threads;
  private final Queue<Runnable> requests = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private volatile Optional<JobActor<?>> actor = Optional.empty();

  /**
   * @param threads may be blocked for any time
   */
  OffloadedJob(Executor threads) {
    this.threads = threads;
  }

  /** Call it once. The result completes when the job has been closed. */
  CompletableFuture<Void> start(ActorSystem<?> system, String name, BackgroundJob job) {
    actor = Optional.of(new JobActor<>(system, name, new Steps(job)));
    execute(() -> {}); // For a request that has come after the first step, but woken no actor.
    return closed;
  }

  @Override
  public void execute(Runnable request) {
    requests.add(request);
    actor.ifPresent(JobActor::wake);
  }

  private final class Steps implements BackgroundJob {
    private final BackgroundJob job;

    /** The step whose result is not passed on yet. */
    private Optional<CompletableFuture<Next>> running = Optional.empty();

    Steps(BackgroundJob job) {
      this.job = job;
    }

    @Override
    public Next step() {
      var step = running.orElseGet(() -> CompletableFuture.supplyAsync(this::runStep, threads));
      running = Optional.of(step).filter(it -> !it.isDone());
      if (running.isPresent()) {
        return Next.when(step);
      }
      var next = CompletionStages.await(step);
      return requests.isEmpty() || next.equals(Next.END) ? next : Next.NOW;
    }

    private Next runStep() {
      for (var request = requests.poll(); request != null; request = requests.poll()) {
        request.run();
      }
      return job.step();
    }

    @Override
    public void close() {
      running
          .orElse(CompletableFuture.completedFuture(Next.END))
          .whenCompleteAsync((next, failure) -> job.close(), threads)
          .whenComplete((next, failure) -> closed.complete(null));
    }
  }
}
