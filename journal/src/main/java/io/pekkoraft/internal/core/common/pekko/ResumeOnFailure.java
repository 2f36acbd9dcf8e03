package io.pekkoraft.internal.core.common.pekko;

import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * An interceptor that logs an exception that an actor throws while it handles a message, and lets
 * the actor continue with its next message. Pekko's {@code Behaviors.supervise} can do the same,
 * but a call of its {@code onFailure(Class, SupervisorStrategy)} that is compiled against a later
 * version does not link with Pekko 1.0.
 */
public final class ResumeOnFailure<M> extends BehaviorInterceptor<M, M> {
  private final Function<RuntimeException, Behavior<M>> recovery;

  private ResumeOnFailure(Class<M> messages, Function<RuntimeException, Behavior<M>> recovery) {
    super(messages);
    this.recovery = recovery;
  }

  /**
   * An actor system setup that reports each caught exception to an observer. A simulation uses it
   * to detect failures that would otherwise go unnoticed, because the actor resumes.
   */
  public static final class FailureObserver extends Setup {
    private final Consumer<Throwable> observer;

    public FailureObserver(Consumer<Throwable> observer) {
      this.observer = observer;
    }
  }

  /**
   * Wraps a behavior so that it resumes with its current state after an exception. The failed
   * message may have left that state partly updated, so use this method only if the correctness of
   * stored data does not depend on that state.
   */
  public static <M> Behavior<M> around(Class<M> messages, Behavior<M> behavior) {
    return around(messages, behavior, failure -> Behaviors.same());
  }

  /**
   * Wraps a behavior so that it continues with the result of {@code recovery} after an exception.
   *
   * @param recovery discards any state that may be partly updated, and returns the next behavior
   */
  public static <M> Behavior<M> around(
      Class<M> messages, Behavior<M> behavior, Function<RuntimeException, Behavior<M>> recovery) {
    return Behaviors.intercept(() -> new ResumeOnFailure<>(messages, recovery), behavior);
  }

  @Override
  public Behavior<M> aroundReceive(
      TypedActorContext<M> context, M message, ReceiveTarget<M> target) {
    try {
      return target.apply(context, message);
    } catch (RuntimeException e) {
      var actor = context.asJava();
      actor.getLog().error("{} has failed. Please report this error.", actor.getSelf(), e);
      actor
          .getSystem()
          .settings()
          .setup()
          .get(FailureObserver.class)
          .ifPresent(it -> it.observer.accept(e));
      return recovery.apply(e);
    }
  }
}
