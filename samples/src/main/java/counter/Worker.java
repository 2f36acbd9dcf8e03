package counter;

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

/** Increments the counter under a lock, again and again. Each node has one worker. */
final class Worker {
  private static final Logger LOG = LoggerFactory.getLogger(Worker.class);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final ActorSystem<?> system;
  private final Locks locks;
  private final RaftClient counter;
  private final Duration workTime;

  Worker(ActorSystem<?> system, Locks locks, RaftClient counter) {
    this.system = system;
    this.locks = locks.withTimeToLive(Duration.ofSeconds(3));
    this.counter = counter;
    this.workTime = system.settings().config().getDuration("counter.work-time");
  }

  void run() {
    locks
        .acquire("counter")
        .thenCompose(lock -> increment(lock).whenComplete((done, failure) -> lock.release()))
        .whenComplete(
            (done, failure) -> {
              if (failure == null) {
                run();
              } else {
                LOG.warn("The increment has failed: {}", failure.getMessage());
                system.scheduler().scheduleOnce(RETRY_DELAY, this::run, system.executionContext());
              }
            });
  }

  /** A pause may come right before the write, so no call of isHeld could replace the token. */
  private CompletionStage<Void> increment(HeldLock lock) {
    return counter
        .propose(new FencedCounter.Read(lock.token()))
        .thenCompose(value -> work(lock, value))
        .thenCompose(next -> write(lock, next));
  }

  private CompletionStage<Long> work(HeldLock lock, long value) {
    LOG.info("Read {} with token {}.", value, lock.token());
    return Patterns.after(workTime, system, () -> CompletableFuture.completedFuture(value + 1));
  }

  private CompletionStage<Void> write(HeldLock lock, long value) {
    return counter
        .propose(new FencedCounter.Write(lock.token(), value))
        .thenAccept(
            accepted ->
                LOG.info(
                    "{} {} with token {}.", accepted ? "Wrote" : "Refused", value, lock.token()));
  }
}
