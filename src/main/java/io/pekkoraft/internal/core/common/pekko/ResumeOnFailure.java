package io.pekkoraft.internal.core.common.pekko;

import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Logs an exception of an actor, which then goes on with its next message. Pekko's {@code
 * Behaviors.supervise} does the same, but code that is compiled against it does not link with Pekko
 * 1.0.
 */
public final class ResumeOnFailure<M> extends BehaviorInterceptor<M, M> {
  private final Function<RuntimeException, Behavior<M>> recovery;

  private ResumeOnFailure(Class<M> messages, Function<RuntimeException, Behavior<M>> recovery) {
    super(messages);
    this.recovery = recovery;
  }

  /** Shows a simulation the failures that the recovery would hide from it. */
  public static final class FailureObserver extends Setup {
    private final Consumer<Throwable> observer;

    public FailureObserver(Consumer<Throwable> observer) {
      this.observer = observer;
    }
  }

  /** Keeps the state, which may be half-changed. So no stored data may depend on that state. */
  public static <M> Behavior<M> around(Class<M> messages, Behavior<M> behavior) {
    return around(messages, behavior, failure -> Behaviors.same());
  }

  /**
   * @param recovery discards the state that may be half-changed, and returns the next behavior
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
