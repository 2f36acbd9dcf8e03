package io.pekkoraft.testkit;

/**
 * Reports that the same commands led to different states, or that the state read from a snapshot
 * differs from the state that was written.
 */
final class StateDivergence extends AssertionError {
  StateDivergence(String message) {
    super(message);
  }
}
