package io.pekkoraft.bench.peers;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.typed.javadsl.CommandHandlerWithReply;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;

/** An entity that counts its {@link Add} commands. Each command yields an event with its bytes. */
final class EntityCounter
    extends RaftEntity<EntityCounter.EntityCommand, BytesCommand, EntityCounter.Count> {
  static final EntityTypeKey<EntityCommand> KEY =
      EntityTypeKey.create(EntityCommand.class, "counter");

  sealed interface EntityCommand extends CborSerializable {}

  record Add(byte[] bytes, ActorRef<Count> replyTo) implements EntityCommand {}

  record Get(ActorRef<Count> replyTo) implements EntityCommand {}

  record Count(long value) implements CborSerializable {}

  @Override
  public Count emptyState() {
    return new Count(0);
  }

  @Override
  public CommandHandlerWithReply<EntityCommand, BytesCommand, Count> commandHandler() {
    return newCommandHandlerWithReplyBuilder()
        .forAnyState()
        .onCommand(
            Add.class,
            (count, add) ->
                Effect()
                    .persist(new BytesCommand(add.bytes()))
                    .thenReply(add.replyTo(), next -> next))
        .onCommand(Get.class, (count, get) -> Effect().reply(get.replyTo(), count))
        .build();
  }

  @Override
  public EventHandler<Count, BytesCommand> eventHandler() {
    return newEventHandlerBuilder()
        .forAnyState()
        .onEvent(BytesCommand.class, (count, event) -> new Count(count.value() + 1))
        .build();
  }
}
