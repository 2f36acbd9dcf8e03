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
 * Runs the steps of a {@link BackgroundJob} on a separate executor, one at a time, instead of
 * inside the job's actor. The jobs of the backup archive need this because a call to the object
 * store can hang for minutes, or forever on a lost network mount. Inside an actor, such a call
 * would prevent the actor system from terminating.
 *
 * <p>As an {@link Executor}, this class also acts as the job's mailbox: it runs each request (a
 * submitted {@code Runnable}) between two steps of the job, and then triggers a step. A request can
 * therefore access the job's fields without a lock.
 *
 * <p>This class is thread-safe.
 */
final class OffloadedJob implements Executor {
  private final Executor threads;
  private final Queue<Runnable> requests = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private volatile Optional<JobActor<?>> actor = Optional.empty();

  /**
   * Creates an instance whose job has not been started yet.
   *
   * @param threads the executor that runs the steps. A step may block its thread indefinitely
   */
  OffloadedJob(Executor threads) {
    this.threads = threads;
  }

  /**
   * Starts the job. This method must be called only once. The returned future completes when the
   * job has been closed.
   */
  CompletableFuture<Void> start(ActorSystem<?> system, String name, BackgroundJob job) {
    actor = Optional.of(new JobActor<>(system, name, new Steps(job)));
    // Wake the actor, in case a request arrived after the first step but before the actor field was
    // set.
    execute(() -> {});
    return closed;
  }

  @Override
  public void execute(Runnable request) {
    requests.add(request);
    actor.ifPresent(JobActor::wake);
  }

  private final class Steps implements BackgroundJob {
    private final BackgroundJob job;

    /** The step that was submitted to the executor, until its result is returned to the actor. */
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
