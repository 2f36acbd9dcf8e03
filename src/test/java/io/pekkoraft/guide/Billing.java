package io.pekkoraft.guide;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.StateMachine;
import java.time.Duration;
import java.time.Instant;
import org.apache.pekko.Done;

/** Charges a fee at midnight UTC, once for each day, also for days on which the group was down. */
public class Billing extends StateMachine<Billing.State> {
  public record State(int chargedDays) implements CborSerializable {}

  public record Charge(Instant day) implements Command<Done>, CborSerializable {}

  @Override
  public State emptyState() {
    return new State(0);
  }

  @Override
  public CommandHandler<State> commandHandler() {
    return newCommandHandlerBuilder().onCommand(Charge.class, this::charge).build();
  }

  private Effect<Done, State> charge(State state, Charge charge) {
    var next = charge.day().plus(Duration.ofDays(1));
    return Effect()
        .persist(new State(state.chargedDays() + 1))
        .thenStartTimerAt("billing", next, new Charge(next))
        .thenReply(Done.done());
  }
}
