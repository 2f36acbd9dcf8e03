package io.pekkoraft.testkit.linearizability;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * The sequential specification of a linearizability check: runs single requests on a state machine.
 */
final class Model<S> {
  private static final CommandContext CONTEXT = CommandContext.of(LogIndex.ZERO, Term.ZERO);
  private static final CommandContext OTHER_CONTEXT =
      CommandContext.of(LogIndex.of(7), Term.of(3)).withTimestamp(Instant.ofEpochSecond(1 << 30));

  private final S emptyState;
  private final CommandHandler<S> commands;
  private final QueryHandler<S> queries;
  private final int version;

  Model(StateMachine<S> machine) {
    this.emptyState = machine.emptyState();
    this.commands = machine.commandHandler();
    this.queries = machine.queryHandler();
    this.version = machine.version();
  }

  S emptyState() {
    return emptyState;
  }

  /** The result of a request, and the state after it. */
  record Step<S>(Object result, S state) {}

  /** The result and the next state; empty if the handler fails. */
  Optional<Step<S>> effect(S state, Object request) {
    try {
      if (request instanceof Query<?> query) {
        return Optional.of(new Step<>(Objects.requireNonNull(queries.answer(state, query)), state));
      }
      var effect = commands.handle(CONTEXT.withVersion(version), state, (Command<?>) request);
      return Optional.of(new Step<>(effect.result(), effect.newState().orElse(state)));
    } catch (Exception | AssertionError e) {
      return Optional.empty();
    }
  }

  /**
   * The state after the operation; empty if the operation fails in {@code state}, or if its result
   * differs from the recorded result.
   */
  Optional<S> stateAfter(S state, Operation operation) {
    return effect(state, operation.request())
        .filter(effect -> operation.result().map(effect.result()::equals).orElse(true))
        .map(Step::state);
  }

  /**
   * Whether the request starts a timer in this state, or has an effect that depends on its context.
   */
  boolean needsLog(S state, Object request) {
    if (!(request instanceof Command<?> command)) {
      return false;
    }
    try {
      var one = commands.handle(CONTEXT.withVersion(version), state, command);
      var other = commands.handle(OTHER_CONTEXT.withVersion(version), state, command);
      return !one.timers().isEmpty()
          || !one.result().equals(other.result())
          || !one.newState().equals(other.newState());
    } catch (Exception | AssertionError e) {
      return false;
    }
  }
}
