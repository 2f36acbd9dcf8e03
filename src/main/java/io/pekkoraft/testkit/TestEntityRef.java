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

/** Creates {@link EntityRef}s for tests, like Pekko's {@code TestEntityRef}. */
public final class TestEntityRef {
  private TestEntityRef() {}

  /**
   * A reference that sends its commands to {@code actor}, such as a test probe, instead of to an
   * entity.
   */
  public static <Command> EntityRef<Command> of(
      ActorSystem<?> system,
      EntityTypeKey<Command> typeKey,
      String entityId,
      ActorRef<Command> actor) {
    return new Forwarding<>(system, typeKey, entityId, actor);
  }

  private record Forwarding<Command>(
      ActorSystem<?> system,
      EntityTypeKey<Command> typeKey,
      String entityId,
      ActorRef<Command> actor)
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
}
