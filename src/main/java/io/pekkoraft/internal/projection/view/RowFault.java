package io.pekkoraft.internal.projection.view;

/** The errors of a row. They tell the recovery strategy whether the envelope is at fault. */
public interface RowFault {
  /** The changes for an envelope can't be stored, and a strategy may skip it. */
  final class Unstorable extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    Unstorable(String message) {
      super(message);
    }

    Unstorable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** This node can't read a row. No strategy skips for it: all events of the row would be lost. */
  final class Unreadable extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    Unreadable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * An asynchronous serializer has failed. No strategy skips for it, because the cause may be a
   * service that it calls, such as a key store.
   */
  final class SerializerFailed extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    SerializerFailed(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
