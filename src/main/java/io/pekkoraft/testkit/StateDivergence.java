package io.pekkoraft.testkit;

/**
 * The error that fails a simulated run when the same commands have led to different states, or when
 * the state read from a snapshot differs from the state that was written. The usual cause is a
 * state machine that is not deterministic, so {@link Simulation} reports this error even if a
 * second run with the same seed behaves differently.
 */
final class StateDivergence extends AssertionError {
  StateDivergence(String message) {
    super(message);
  }
}
