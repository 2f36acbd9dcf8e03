package io.pekkoraft.guide;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;

/** The state machine of notifications.md: one price, whose changes it publishes. */
public final class Prices extends StateMachine<Prices.Price> {
  public record Price(long cents) implements CborSerializable {}

  public record SetPrice(long cents) implements Command<Long>, CborSerializable {}

  public record GetPrice() implements Query<Price>, CborSerializable {}

  @Override
  public Price emptyState() {
    return new Price(0);
  }

  @Override
  public CommandHandler<Price> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(
            SetPrice.class,
            (old, set) -> {
              var price = new Price(set.cents());
              return Effect().persist(price).thenPublish(price).thenReply(old.cents());
            })
        .build();
  }

  @Override
  public QueryHandler<Price> queryHandler() {
    return newQueryHandlerBuilder().onQuery(GetPrice.class, (price, get) -> price).build();
  }
}
