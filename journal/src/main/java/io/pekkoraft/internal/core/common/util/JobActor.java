package io.pekkoraft.internal.core.common.util;

import io.pekkoraft.internal.core.common.util.BackgroundJob.Next;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link BackgroundJob} in an actor. The actor runs the job's steps and, between two steps,
 * the functions that other threads submit with {@link #call}, so the job needs no lock. This class
 * is thread-safe.
 */
public final class JobActor<J extends BackgroundJob> {
  private static final Logger LOG = LoggerFactory.getLogger(JobActor.class);

  /**
   * The delay before the next step after the actor has caught an exception from a step. A job
   * handles the failures that it expects, so this delay applies only to unexpected failures. These
   * include a missing class and a stack overflow, for which Pekko would otherwise shut down the
   * JVM.
   */
  static final Duration PAUSE_AFTER_ERROR = Duration.ofSeconds(10);

  private final String name;
  private final J job;
  private final ActorRef<Message> actor;

  private sealed interface Message extends DeadLetterSuppression {}

  /**
   * Requests the step that follows the step with the number {@code afterStep}. The message is
   * ignored if another step has run in the meantime.
   */
  private record Due(long afterStep) implements Message {}

  private record Wake() implements Message {}

  private record Stop() implements Message {}

  private record Call(Runnable action) implements Message {}

  /**
   * Starts the actor on the blocking dispatcher, and schedules the job's first step immediately.
   *
   * @param name the name of the actor, which must be unique in the actor system
   */
  public JobActor(ActorSystem<?> system, String name, J job) {
    this.name = name;
    this.job = job;
    Behavior<Message> behavior =
        Behaviors.setup(context -> Behaviors.withTimers(timers -> new Running(context, timers)));
    this.actor = system.systemActorOf(behavior, name, RaftDispatchers.BLOCKING);
  }

  /** Runs the next step as soon as possible, regardless of what the last step requested. */
  public void wake() {
    actor.tell(new Wake());
  }

  /** Stops the actor and closes the job. A step that is in progress completes first. */
  public void stop() {
    actor.tell(new Stop());
  }

  /**
   * Applies a function to the job between two steps, without triggering a step. If the job's actor
   * has stopped, the returned stage never completes. Callbacks on the stage may run in the actor,
   * so they must not block.
   */
  public <T> CompletionStage<T> call(Function<J, T> function) {
    var result = new CompletableFuture<T>();
    actor.tell(
        new Call(() -> {
          try {
            result.complete(function.apply(job));
          } catch (RuntimeException | LinkageError | StackOverflowError e) {
            result.completeExceptionally(e);
          }
        }));
    return result;
  }

  private final class Running extends AbstractBehavior<Message> {
    private final TimerScheduler<Message> timers;
    private long steps;

    Running(ActorContext<Message> context, TimerScheduler<Message> timers) {
      super(context);
      this.timers = timers;
      context.getSelf().tell(new Wake());
    }

    @Override
    public Receive<Message> createReceive() {
      return newReceiveBuilder()
          .onMessage(Due.class, due -> due.afterStep() == steps ? step() : this)
          .onMessage(Wake.class, wake -> step())
          .onMessage(Call.class, this::onCall)
          .onMessage(Stop.class, stop -> Behaviors.stopped())
          .onSignal(PostStop.class, signal -> onStop())
          .build();
    }

    private Behavior<Message> step() {
      var next = tryStep();
      var due = new Due(++steps);
      var self = getContext().getSelf();
      if (next.equals(Next.NOW)) {
        self.tell(due);
      } else if (next instanceof Next.After after) {
        timers.startSingleTimer(Due.class, due, after.delay());
      } else if (next instanceof Next.When when) {
        when.stage().whenComplete((result, failure) -> self.tell(due));
      }
      return next instanceof Next.End ? Behaviors.stopped() : this;
    }

    private Next tryStep() {
      try {
        return job.step();
      } catch (RuntimeException | LinkageError | StackOverflowError e) {
        LOG.error("A step of [{}] has failed, and is repeated. Please report this.", name, e);
        return Next.after(PAUSE_AFTER_ERROR);
      }
    }

    private Behavior<Message> onCall(Call call) {
      call.action().run();
      return this;
    }

    private Behavior<Message> onStop() {
      job.close();
      return this;
    }
  }
}
