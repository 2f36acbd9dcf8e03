package io.pekkoraft;

/** A state machine whose state is the sum of the numbers in its commands. */
public class SumMachine extends StateMachine<Long> {
  public record Add(long number) implements Command<Long>, CborSerializable {}

  public record Get() implements Query<Long>, CborSerializable {}

  /** A query without a handler. */
  public record Unhandled() implements Query<Long>, CborSerializable {}

  @Override
  public Long emptyState() {
    return 0L;
  }

  @Override
  public CommandHandler<Long> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Add.class, (sum, add) -> persistAndReply(sum + add.number()))
        .build();
  }

  private Effect<Long, Long> persistAndReply(long sum) {
    return Effect().persist(sum).thenReply(sum);
  }

  @Override
  public QueryHandler<Long> queryHandler() {
    return newQueryHandlerBuilder().onQuery(Get.class, (sum, get) -> sum).build();
  }
}
