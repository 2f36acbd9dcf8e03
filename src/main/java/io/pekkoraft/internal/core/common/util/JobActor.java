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
 * The actor that owns a {@link BackgroundJob}. It runs the job's steps, and between them the calls
 * of other threads, so the job needs no lock. Thread-safe.
 */
public final class JobActor<J extends BackgroundJob> {
  private static final Logger LOG = LoggerFactory.getLogger(JobActor.class);

  /**
   * A job handles the failures that it expects. After any other, it goes on slowly. That includes a
   * missing class and a stack overflow, for which Pekko would end the JVM.
   */
  static final Duration PAUSE_AFTER_ERROR = Duration.ofSeconds(10);

  private final String name;
  private final J job;
  private final ActorRef<Message> actor;

  private sealed interface Message extends DeadLetterSuppression {}

  /** Asks for a step, unless another one has run since the step with this number. */
  private record Due(long afterStep) implements Message {}

  private record Wake() implements Message {}

  private record Stop() implements Message {}

  private record Call(Runnable action) implements Message {}

  /**
   * Starts the actor on the blocking dispatcher, and with it the first step.
   *
   * @param name unique in the actor system
   */
  public JobActor(ActorSystem<?> system, String name, J job) {
    this.name = name;
    this.job = job;
    Behavior<Message> behavior =
        Behaviors.setup(context -> Behaviors.withTimers(timers -> new Running(context, timers)));
    this.actor = system.systemActorOf(behavior, name, RaftDispatchers.BLOCKING);
  }

  /** Has the next step run now, whatever the last one has asked for. */
  public void wake() {
    actor.tell(new Wake());
  }

  /** Closes the job after its current step. */
  public void stop() {
    actor.tell(new Stop());
  }

  /**
   * Runs a function between two steps, and causes none. The result never completes if the job has
   * ended. Its callbacks run in the actor, and must not block.
   */
  public <T> CompletionStage<T> call(Function<J, T> function) {
    var result = new CompletableFuture<T>();
    actor.tell(
        new Call(
            () -> {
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
