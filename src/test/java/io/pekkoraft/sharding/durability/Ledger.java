package io.pekkoraft.sharding.durability;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.sharding.EntityTypeKey;
import io.pekkoraft.sharding.RaftEntity;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.typed.javadsl.CommandHandlerWithReply;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;

/** An entity whose state shows which of 64 numbered writes it has stored, and how many events. */
final class Ledger extends RaftEntity<Ledger.Command, Ledger.Written, Ledger.State> {
  static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "Ledger");

  sealed interface Command extends CborSerializable {}

  record Write(int number, int bytes, ActorRef<State> replyTo) implements Command {}

  record Get(ActorRef<State> replyTo) implements Command {}

  record Written(int number, byte[] content) implements CborSerializable {}

  /**
   * @param writes has the bit of each stored write
   */
  record State(long writes, int events, long bytes) implements CborSerializable {}

  @Override
  public State emptyState() {
    return new State(0, 0, 0);
  }

  @Override
  public CommandHandlerWithReply<Command, Written, State> commandHandler() {
    return newCommandHandlerWithReplyBuilder()
        .forAnyState()
        .onCommand(
            Write.class,
            (state, write) -> {
              var incompressible = new byte[write.bytes()];
              ThreadLocalRandom.current().nextBytes(incompressible);
              return Effect()
                  .persist(new Written(write.number(), incompressible))
                  .thenReply(write.replyTo(), next -> next);
            })
        .onCommand(Get.class, (state, get) -> Effect().reply(get.replyTo(), state))
        .build();
  }

  @Override
  public EventHandler<State, Written> eventHandler() {
    return (state, event) ->
        new State(
            state.writes() | 1L << event.number(),
            state.events() + 1,
            state.bytes() + event.content().length);
  }
}
