package io.pekkoraft.testkit;

import io.pekkoraft.testkit.EntityHistory.Known;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * One run of the persistent actor of a {@link ModelEntity} on one simulated process, from the
 * actor's start until it stops. The actor reports to this object what it recovers and stores. The
 * actor stops after a failure, as persistent actors do by default in Pekko.
 */
final class Activation {
  /** A command to a persistent actor. The actor answers each with {@link #handled}. */
  sealed interface Command {}

  record Read() implements Command {}

  /** Writes a state, or so many events atomically. */
  record Write(int events, int bytes) implements Command {}

  /** Writes an event that can't be serialized, between two others or alone. */
  record WriteUnserializable(boolean isAlone) implements Command {}

  /** Deletes the state; or saves a snapshot of this size, and deletes what it replaces. */
  record Delete(int snapshotBytes) implements Command {}

  private record Stop() implements Command {}

  final ModelEntity entity;
  final Host host;
  private final EntityLoad load;
  private final Node process;
  private final PekkoClusterModel member;
  private final Known before;
  private final CompletableFuture<ActorRef<Command>> parent = new CompletableFuture<>();
  private final Deque<Command> unsent = new ArrayDeque<>();

  /** When each unanswered command was sent. */
  private final Deque<Duration> unanswered = new ArrayDeque<>();

  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private Runnable onIdle = () -> {};
  private boolean hasRecovered;

  Activation(ModelEntity entity, EntityLoad load, Host host) {
    this.entity = entity;
    this.load = load;
    this.host = host;
    this.process = host.process();
    this.member = host.cluster();
    this.before = entity.history.known();
    var name = "entity-" + load.nextNumber();
    process.execute(() ->
        parent.complete(
            process.system().systemActorOf(Behaviors.setup(this::supervise), name, Props.empty())));
  }

  /** Stands in for a shard: starts the actor, forwards its commands, and learns why it stops. */
  private Behavior<Command> supervise(ActorContext<Command> context) {
    ActorRef<Command> actor =
        switch (entity.kind) {
          case TYPED ->
              context.spawn(Behaviors.<Command>setup(own -> new TypedEntity(this, own)), "typed");
          case STATE ->
              context.spawn(Behaviors.<Command>setup(own -> new StateEntity(this, own)), "state");
          case CLASSIC ->
              Adapter.toTyped(Adapter.actorOf(context, ClassicEntity.props(this), "classic"));
        };
    context.watch(actor);
    return Behaviors.receive(Command.class)
        .onMessage(
            Stop.class,
            stop -> {
              context.stop(actor);
              return Behaviors.same();
            })
        .onAnyMessage(command -> {
          actor.tell(command);
          return Behaviors.same();
        })
        .onSignal(
            Terminated.class,
            signal -> {
              if (signal instanceof ChildFailed failure) {
                failed(failure.getCause());
              }
              stopped.complete(null);
              return Behaviors.stopped();
            })
        .build();
  }

  void send(Command command) {
    unanswered.add(load.hosts.time());
    unsent.add(command);
    parent.thenAccept(actor -> process.execute(() -> actor.tell(unsent.remove())));
  }

  /** Runs an action when the actor has handled all its commands. */
  void whenIdle(Runnable action) {
    onIdle = action;
  }

  /** Stops the actor without waiting for its writes. Never completes if the process ends first. */
  CompletionStage<Void> stop() {
    send(new Stop());
    return stopped;
  }

  /** Whether Cluster Sharding would start the entity anew. On a downed member, it may still run. */
  boolean isOver() {
    return stopped.isDone() || !process.isAlive() || member.isDown();
  }

  boolean isBusy() {
    return !unanswered.isEmpty() && !isOver();
  }

  boolean hasRecovered() {
    return hasRecovered;
  }

  // The reports of the actor.

  /** The events of a write that follows a state, from the number {@code first} on. */
  List<Written> next(Written state, long first, Write write) {
    var events = entity.next(state, first, write);
    load.order.sent(process, events.get(0));
    return events;
  }

  Written apply(Written state, Written event) {
    if (!hasRecovered) {
      entity.history.replayed(before, state, event);
    }
    return event;
  }

  void recovered(Written state) {
    hasRecovered = true;
    entity.history.recovered(before, state);
  }

  void acknowledged(Written write) {
    entity.history.stored(write.number(), write);
    load.order.acknowledged(process, write);
  }

  void handled() {
    load.waited(entity, load.hosts.time().minus(unanswered.remove()));
    if (unanswered.isEmpty()) {
      onIdle.run();
    }
  }

  void failed(Throwable failure) {
    load.failed(entity + " on " + process, failure, entity.hasRivals);
  }
}
