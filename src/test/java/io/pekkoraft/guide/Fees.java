package io.pekkoraft.guide;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.StateMachine;

/** Adds up fees. Version 2 has raised the fee. */
public class Fees extends StateMachine<Long> {
  public record Charge() implements Command<Long>, CborSerializable {}

  @Override
  public Long emptyState() {
    return 0L;
  }

  @Override
  public int version() {
    return 2;
  }

  @Override
  public CommandHandler<Long> commandHandler() {
    return newCommandHandlerBuilder().onCommand(Charge.class, this::charge).build();
  }

  private Effect<Long, Long> charge(CommandContext context, Long total, Charge charge) {
    var fee = context.version() >= 2 ? 7L : 5L;
    return Effect().persist(total + fee).thenReply(fee);
  }
}
