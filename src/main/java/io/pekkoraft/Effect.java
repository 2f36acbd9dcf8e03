package io.pekkoraft;

import java.util.Objects;
import java.util.Optional;

/**
 * The outcome of a command: its result, and the new state if the command changes the state.
 *
 * @param newState empty if the command does not change the state
 * @param result the result that the caller receives; not null
 */
public record Effect<Result, State>(Optional<State> newState, Result result) {
  public Effect {
    Objects.requireNonNull(
        result, "result must not be null; reply with Done.done() if the command has no result");
  }

  /** Creates effects; see {@link StateMachine#Effect()}. */
  public static final class Factory<State> {
    Factory() {}

    /** Replies with {@code result}, which must not be null, and does not change the state. */
    public <Result> Effect<Result, State> reply(Result result) {
      return new Effect<>(Optional.empty(), result);
    }

    /** Replaces the state. To complete the effect, call {@link Change#thenReply} next. */
    public Change<State> persist(State state) {
      return new Change<>(state);
    }
  }

  /** An incomplete effect: it has a new state, but no result yet. */
  public static final class Change<State> {
    private final State state;

    private Change(State state) {
      this.state = Objects.requireNonNull(state, "state must not be null");
    }

    /** Completes the effect: replies with {@code result}, which must not be null. */
    public <Result> Effect<Result, State> thenReply(Result result) {
      return new Effect<>(Optional.of(state), result);
    }
  }
}
