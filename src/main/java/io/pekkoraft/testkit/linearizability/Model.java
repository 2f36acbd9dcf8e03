package io.pekkoraft.testkit.linearizability;

import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.ContentEquality;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * The sequential specification of a linearizability check. It runs one request at a time directly
 * on the handlers of the application's state machine, without a Raft log, so that {@link Search}
 * can compare the results with the recorded results.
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

  /** The result of a request, and the state after that request. */
  record Step<S>(Object result, S state) {}

  /**
   * Runs a request in the given state, and returns the result and the next state. Returns empty if
   * the handler fails.
   */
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
   * Returns the state after the operation, or empty if the operation cannot have taken effect in
   * {@code state}. That is the case if the handler fails, or returns a result that differs from the
   * recorded result.
   */
  Optional<S> stateAfter(S state, Operation operation) {
    return effect(state, operation.request())
        .filter(effect ->
            operation
                .result()
                .map(it -> ContentEquality.areEqual(effect.result(), it))
                .orElse(true))
        .map(Step::state);
  }

  /**
   * Estimates whether the request starts or cancels a timer (a command that the state machine
   * schedules for later) in this state, or has a result or new state that depends on its context
   * (log index, term and timestamp). The estimate uses two sample contexts. The recorded history of
   * requests contains neither timers nor contexts, so the linearizability check may reach a wrong
   * verdict for such a request.
   */
  boolean needsLog(S state, Object request) {
    if (!(request instanceof Command<?> command)) {
      return false;
    }
    try {
      var one = commands.handle(CONTEXT.withVersion(version), state, command);
      var other = commands.handle(OTHER_CONTEXT.withVersion(version), state, command);
      return !one.timers().isEmpty()
          || !ContentEquality.areEqual(one.result(), other.result())
          || !ContentEquality.areEqual(one.newState(), other.newState());
    } catch (Exception | AssertionError e) {
      return false;
    }
  }
}
