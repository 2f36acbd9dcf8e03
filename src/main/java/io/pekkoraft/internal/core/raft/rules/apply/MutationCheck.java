package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.admin.Problem;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Detects a handler that changes the state in place. If a handler adds to a list of the state and
 * then throws, for example, its caller sees a failure although the change stays.
 */
public interface MutationCheck {
  /**
   * Calls a handler. If the handler changes {@code state} and throws, the exception is replaced by
   * one that names the field.
   *
   * @param request the command or query that the handler receives
   */
  <T> T call(Object state, Object request, Supplier<T> handler);

  /** Returns the description of the first mutation that was detected. */
  Optional<String> found();

  default Optional<Problem> problem() {
    return found()
        .map(text -> Problem.of(Problem.Kind.STATE_MUTATED, "has a faulty state machine. " + text));
  }

  static MutationCheck none() {
    return new MutationCheck() {
      @Override
      public <T> T call(Object state, Object request, Supplier<T> handler) {
        return handler.get();
      }

      @Override
      public Optional<String> found() {
        return Optional.empty();
      }
    };
  }
}
