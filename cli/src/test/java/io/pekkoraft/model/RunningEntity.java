package io.pekkoraft.model;

import static io.pekkoraft.Futures.await;

import io.pekkoraft.model.Entity.Command;
import io.pekkoraft.model.Entity.Event;
import io.pekkoraft.model.Entity.Reply;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Starts a new actor for an {@link Entity} on one node, and sends reads and writes to that actor.
 * Because the actor is new, it first recovers its state from the event store.
 */
final class RunningEntity implements AutoCloseable {
  private final CompletableFuture<Reply> stopped = new CompletableFuture<>();
  private final ActorRef<Command> parent;

  RunningEntity(ActorSystem<?> node, Entity entity) {
    parent = node.systemActorOf(parentOf(entity), UUID.randomUUID().toString(), Props.empty());
    node.getWhenTerminated().thenRun(() -> fail("The node has stopped."));
  }

  /** Watches the entity, so that a request fails when it stops, and not after a timeout. */
  private Behavior<Command> parentOf(Entity entity) {
    return Behaviors.setup(context -> {
      var child = context.spawnAnonymous(entity.behavior());
      context.watch(child);
      return Behaviors.receive(Command.class)
          .onAnyMessage(command -> {
            child.tell(command);
            return Behaviors.same();
          })
          .onSignal(
              Terminated.class,
              signal -> {
                fail(entity + " has stopped; the log has the reason.");
                return Behaviors.stopped();
              })
          .build();
    });
  }

  private void fail(String reason) {
    stopped.completeExceptionally(new IllegalStateException(reason));
  }

  Reply read() throws Exception {
    return write(List.of());
  }

  /** After an exception, the outcome is unknown. */
  Reply write(List<Event> events) throws Exception {
    var reply = new CompletableFuture<Reply>();
    parent.tell(new Command(events, reply));
    return await(reply.applyToEither(stopped, first -> first));
  }

  @Override
  public void close() {
    Adapter.toClassic(parent).tell(PoisonPill.getInstance(), null);
  }
}
