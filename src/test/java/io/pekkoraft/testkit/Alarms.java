package io.pekkoraft.testkit;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import java.time.Duration;

/**
 * A state machine for tests whose behavior depends on everything that the Raft log supplies:
 * timers, and each command's log index, timestamp and state machine version. Each version computes
 * a different digest of the commands.
 */
public final class Alarms extends StateMachine<Alarms.State> {
  private final int version;

  /**
   * @param rings the number of timers that have fired
   */
  public record State(long digest, int rings) implements CborSerializable {}

  /** What a command has seen of its context. */
  public record Receipt(long index, long timestampMillis, int version)
      implements CborSerializable {}

  /**
   * Starts a timer.
   *
   * @param times how often the alarm rings, each time after the delay. If 0, its command throws. If
   *     negative, no peer can apply it
   * @param number tells commands apart
   */
  public record Start(String name, long delayMillis, int times, int number)
      implements Command<Receipt>, CborSerializable {}

  /**
   * @param number tells commands apart
   */
  public record Cancel(String name, int number) implements Command<Receipt>, CborSerializable {}

  public record Ring(String name, long delayMillis, int times)
      implements Command<Receipt>, CborSerializable {}

  /**
   * Starts a timer with an instant.
   *
   * @param afterMillis the time from the command's timestamp to the instant; may be negative
   */
  public record StartAt(String name, long afterMillis, int number)
      implements Command<Receipt>, CborSerializable {}

  public record Get() implements Query<State>, CborSerializable {}

  public Alarms() {
    this(1);
  }

  public Alarms(int version) {
    this.version = version;
  }

  public static Start once(String name, Duration delay) {
    return new Start(name, delay.toMillis(), 1, 0);
  }

  @Override
  public int version() {
    return version;
  }

  @Override
  public State emptyState() {
    return new State(0, 0);
  }

  @Override
  public CommandHandler<State> commandHandler() {
    return (context, state, command) -> {
      var rules = Math.min(context.version(), version);
      var receipt = new Receipt(context.index().value(), context.timestamp().toEpochMilli(), rules);
      var digest = 31 * state.digest() + receipt.index() * rules + receipt.timestampMillis();
      var effect =
          Effect().persist(new State(digest, state.rings() + (command instanceof Ring ? 1 : 0)));
      if (command instanceof Start start) {
        effect = ring(effect, new Ring(start.name(), start.delayMillis(), start.times()));
      } else if (command instanceof StartAt start) {
        var time = context.timestamp().plusMillis(start.afterMillis());
        effect = effect.thenStartTimerAt(start.name(), time, new Ring(start.name(), 0, 1));
      } else if (command instanceof Cancel cancel) {
        effect = effect.thenCancelTimer(cancel.name());
      } else if (command instanceof Ring ring && ring.times() < 0) {
        throw new StackOverflowError("on purpose");
      } else if (command instanceof Ring ring && ring.times() == 0) {
        throw new IllegalStateException("on purpose");
      } else if (command instanceof Ring ring && ring.times() > 1) {
        effect = ring(effect, new Ring(ring.name(), ring.delayMillis(), ring.times() - 1));
      }
      return effect.thenReply(receipt);
    };
  }

  private static Effect.Builder<State> ring(Effect.Builder<State> effect, Ring ring) {
    return effect.thenStartTimer(ring.name(), Duration.ofMillis(ring.delayMillis()), ring);
  }

  @Override
  public QueryHandler<State> queryHandler() {
    return (state, query) -> state;
  }
}
