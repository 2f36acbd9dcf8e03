package counter;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;

/**
 * The resource that the lock protects. Like a file or a row, it can only be read and overwritten,
 * so two workers that overlap would lose an increment. It refuses each token that is lower than the
 * highest one that it has seen.
 */
public final class FencedCounter extends StateMachine<FencedCounter.State> {
  /**
   * @param writes how many writes were accepted. It exceeds {@code value} if an increment was lost
   */
  record State(long value, long writes, long highestToken) implements CborSerializable {}

  /** Reads the value, and shuts out earlier holders, whose writes would make it outdated. */
  record Read(long token) implements Command<Long>, CborSerializable {}

  record Write(long token, long value) implements Command<Boolean>, CborSerializable {}

  record Get() implements Query<State>, CborSerializable {}

  @Override
  public State emptyState() {
    return new State(0, 0, 0);
  }

  @Override
  public CommandHandler<State> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Read.class, this::onRead)
        .onCommand(Write.class, this::onWrite)
        .build();
  }

  private Effect<Long, State> onRead(State state, Read read) {
    var highest = Math.max(state.highestToken(), read.token());
    return Effect()
        .persist(new State(state.value(), state.writes(), highest))
        .thenReply(state.value());
  }

  private Effect<Boolean, State> onWrite(State state, Write write) {
    if (write.token() < state.highestToken()) {
      return Effect().reply(false);
    }
    return Effect()
        .persist(new State(write.value(), state.writes() + 1, write.token()))
        .thenReply(true);
  }

  @Override
  public QueryHandler<State> queryHandler() {
    return newQueryHandlerBuilder().onQuery(Get.class, (state, get) -> state).build();
  }
}
