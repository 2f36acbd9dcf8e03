package io.pekkoraft.bench.application;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.StatusObserver;

/** A running projection whose commits can be awaited. Any failure of it ends the benchmark. */
final class ObservedProjection<E> extends StatusObserver<E> {
  static final Duration PATIENCE = Duration.ofMinutes(3);

  private final long beganNanos = System.nanoTime();
  private final Consumer<E> onCommit;
  private final ActorRef<ProjectionBehavior.Command> actor;
  private volatile Commit<E> last;
  private volatile Throwable failure;

  /**
   * @param nanos since the projection was started
   */
  record Commit<E>(E envelope, long nanos) {}

  /**
   * @param onCommit gets each envelope whose offset was committed; of a group, only the last
   */
  ObservedProjection(ActorSystem<?> system, Projection<E> projection, Consumer<E> onCommit) {
    this.onCommit = onCommit;
    this.actor =
        system.systemActorOf(
            ProjectionBehavior.create(projection.withStatusObserver(this)),
            "projection-" + beganNanos,
            Props.empty());
  }

  /** Waits for the commit of an envelope or for a time, but at least for the first commit. */
  void await(Predicate<E> isLast, Duration limit) throws InterruptedException {
    var began = System.nanoTime();
    while (last == null
        || !isLast.test(last.envelope()) && System.nanoTime() - began < limit.toNanos()) {
      TimeUnit.MILLISECONDS.sleep(10);
      if (failure != null || System.nanoTime() - began >= PATIENCE.toNanos()) {
        throw new IllegalStateException("The projection has failed or stalled at " + last, failure);
      }
    }
  }

  /** Stops the projection after {@link #await}, and returns the last commit until then. */
  Commit<E> stopAfter(Predicate<E> isLast, Duration limit) throws InterruptedException {
    await(isLast, limit);
    var commit = last;
    Patterns.gracefulStop(Adapter.toClassic(actor), PATIENCE, ProjectionBehavior.stopMessage())
        .toCompletableFuture()
        .join();
    return commit;
  }

  @Override
  public void offsetProgress(ProjectionId id, E envelope) {
    onCommit.accept(envelope);
    last = new Commit<>(envelope, System.nanoTime() - beganNanos);
  }

  @Override
  public void failed(ProjectionId id, Throwable cause) {
    failure = cause;
  }

  @Override
  public void error(
      ProjectionId id, E envelope, Throwable cause, HandlerRecoveryStrategy strategy) {
    failure = cause;
  }

  @Override
  public void started(ProjectionId id) {}

  @Override
  public void stopped(ProjectionId id) {}

  @Override
  public void beforeProcess(ProjectionId id, E envelope) {}

  @Override
  public void afterProcess(ProjectionId id, E envelope) {}
}
