package io.pekkoraft.internal.plugin.view;

/**
 * Marks the errors of a row that can't be stored or read. No recovery strategy skips an envelope
 * for them: the fault is not the envelope's, and would take all further events of that row along.
 */
public interface RowFault {
  final class Unstorable extends IllegalArgumentException implements RowFault {
    Unstorable(String message) {
      super(message);
    }

    Unstorable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  final class Unreadable extends IllegalStateException implements RowFault {
    Unreadable(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
