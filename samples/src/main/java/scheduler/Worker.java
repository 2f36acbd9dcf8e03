package scheduler;

import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.lock.HeldLock;
import io.pekkoraft.lock.Locks;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.Patterns;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the next job under a lock, again and again. Each node has one worker. To keep the sample
 * busy, the worker also submits a job each time.
 */
final class Worker {
  private static final Logger LOG = LoggerFactory.getLogger(Worker.class);
  private static final Duration START_WITHIN = Duration.ofMinutes(1);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final ActorSystem<?> system;
  private final Locks locks;
  private final RaftClient jobs;
  private final Duration workTime;

  Worker(ActorSystem<?> system, Locks locks, RaftClient jobs) {
    this.system = system;
    this.locks = locks.withTimeToLive(Duration.ofSeconds(3));
    this.jobs = jobs;
    this.workTime = system.settings().config().getDuration("scheduler.work-time");
  }

  void run() {
    jobs.propose(new Jobs.Submit(START_WITHIN))
        .thenCompose(id -> locks.withLock("worker", this::runNextJob))
        .whenComplete(
            (done, failure) -> {
              if (failure == null) {
                run();
              } else {
                LOG.warn("The job has failed: {}", failure.getMessage());
                system.scheduler().scheduleOnce(RETRY_DELAY, this::run, system.executionContext());
              }
            });
  }

  private CompletionStage<Void> runNextJob(HeldLock lock) {
    return jobs.propose(new Jobs.StartNext(lock.token()))
        .thenCompose(
            next ->
                next.map(id -> runJob(id, lock)).orElse(CompletableFuture.completedStage(null)));
  }

  /**
   * A pause may come right before the last command, so no call of isHeld could replace the token.
   */
  private CompletionStage<Void> runJob(long id, HeldLock lock) {
    LOG.info("Started job {} with token {}.", id, lock.token());
    return Patterns.after(workTime, system, () -> jobs.propose(new Jobs.Finish(id, lock.token())))
        .thenAccept(
            accepted ->
                LOG.info(
                    "{} job {} with token {}.",
                    accepted ? "Finished" : "Refused",
                    id,
                    lock.token()));
  }
}
