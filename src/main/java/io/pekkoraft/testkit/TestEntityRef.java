package io.pekkoraft.testkit;

import io.pekkoraft.internal.common.pekko.AskableRef;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.javadsl.EntityRef;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;

/**
 * An {@link EntityRef} for tests, which sends its commands to a given actor, such as a test probe,
 * instead of to an entity.
 *
 * @param actor receives the commands
 */
public record TestEntityRef<Command>(
    ActorSystem<?> system, EntityTypeKey<Command> typeKey, String entityId, ActorRef<Command> actor)
    implements EntityRef<Command>, AskableRef<Command> {
  @Override
  public EntityRef<Command> withDirectCallbacks() {
    return this;
  }

  @Override
  public void tell(Command command) {
    actor.tell(command);
  }

  @Override
  public <Reply> CompletionStage<Reply> ask(
      Function<ActorRef<Reply>, Command> message, Duration timeout) {
    return AskPattern.ask(actor, message::apply, timeout, system.scheduler());
  }
}
