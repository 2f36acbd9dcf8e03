package io.pekkoraft.javadsl;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * Where {@link RaftGroup} spawns the guardian of a group's peers.
 *
 * @param actor the application's actor to which the group is tied. If empty, the group can live as
 *     long as the actor system
 */
record GroupParent(ActorSystem<?> system, Optional<ActorContext<?>> actor) {
  static GroupParent of(ActorSystem<?> system) {
    return new GroupParent(requireNonNull(system, "system must not be null"), Optional.empty());
  }

  static GroupParent of(ActorContext<?> context) {
    requireNonNull(context, "context must not be null");
    return new GroupParent(context.getSystem(), Optional.of(context));
  }

  <T> ActorRef<T> spawn(Behavior<T> guardian, String name) {
    return actor.isPresent()
        ? actor.get().spawn(guardian, name, RaftDispatchers.PEERS)
        : system.systemActorOf(guardian, name, RaftDispatchers.PEERS);
  }
}
