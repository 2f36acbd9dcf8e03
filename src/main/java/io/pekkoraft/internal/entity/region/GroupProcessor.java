package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.MessageBatcher;
import io.pekkoraft.internal.common.util.MessageBatcher.Batch;
import io.pekkoraft.internal.entity.EntityEnvironment;
import io.pekkoraft.internal.entity.EntityProcessor;
import io.pekkoraft.sharding.Entity;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * The actor that owns the {@link ActiveEntities} of a group while this node leads the group. It
 * runs no application code.
 *
 * <p>For a short time, two nodes may both believe that they lead the group. This is safe, because
 * the event store refuses requests that are based on an outdated state.
 */
public final class GroupProcessor extends AbstractBehavior<GroupProcessor.Message> {
  private static final Duration MAX_PASSIVATION_INTERVAL = Duration.ofSeconds(1);
  private static final Duration RETRY_DELAY = Duration.ofMillis(20);

  private final TimerScheduler<Message> timers;
  private final Duration passivationInterval;
  private final ActiveEntities entities;
  private boolean isStopping;

  public sealed interface Message {}

  /** Commands to the group's entities, in the order in which they are to be processed. */
  record Deliver(Batch<CommandDelivery> deliveries) implements Message {}

  /** The peer of this node leads the group. */
  record LeadershipGained(PeerId self) implements Message {}

  /** The peer of this node no longer leads the group. */
  record LeadershipLost() implements Message {}

  /** A regrouping has replaced the group, and this node has ceased to lead it. */
  record Stop() implements Message {}

  /** The continuations of attempts that have finished on other threads. */
  private record Continue(Batch<Runnable> continuations) implements Message {}

  private enum Tick implements Message {
    PASSIVATE,
    RETRY
  }

  private GroupProcessor(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      Function<String, Entity<?>> types,
      EntityEnvironment environment,
      EntityLimits limits) {
    super(context);
    this.timers = timers;
    this.passivationInterval =
        Collections.min(List.of(limits.passivateIdleAfter(), MAX_PASSIVATION_INTERVAL));
    var self = context.getSelf();
    var continuations = new MessageBatcher<Runnable>(batch -> self.tell(new Continue(batch)));
    this.entities =
        new ActiveEntities(
            id -> new EntityProcessor(types.apply(id), id, environment),
            limits,
            environment.nanoTime(),
            continuations::tell);
  }

  /**
   * @param types returns the type of the entity with a persistence id
   */
  public static Behavior<Message> create(
      Function<String, Entity<?>> types, EntityEnvironment environment, EntityLimits limits) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> new GroupProcessor(context, timers, types, environment, limits)));
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(
            Deliver.class,
            message -> run(() -> message.deliveries().take().forEach(entities::deliver)))
        .onMessage(
            Continue.class,
            message -> run(() -> message.continuations().take().forEach(Runnable::run)))
        .onMessage(LeadershipGained.class, message -> run(entities::leadershipGained))
        .onMessage(LeadershipLost.class, message -> run(entities::leadershipLost))
        .onMessage(Stop.class, message -> run(() -> isStopping = true))
        .onMessageEquals(Tick.PASSIVATE, () -> run(entities::passivateIdle))
        .onMessageEquals(Tick.RETRY, () -> run(entities::retry))
        .build();
  }

  /** Runs a handler, and then sets the timers that the entities need. */
  private Behavior<Message> run(Runnable handler) {
    handler.run();
    // The sender of a running command needs its outcome, and sends nothing after it until then.
    if (isStopping && !entities.hasBusy()) {
      return Behaviors.stopped();
    }
    if (entities.hasIdle() && !timers.isTimerActive(Tick.PASSIVATE)) {
      timers.startSingleTimer(Tick.PASSIVATE, passivationInterval);
    }
    if (entities.hasRetries() && !timers.isTimerActive(Tick.RETRY)) {
      timers.startSingleTimer(Tick.RETRY, RETRY_DELAY);
    }
    return this;
  }
}
