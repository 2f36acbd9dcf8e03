package io.pekkoraft.internal.projection.view;

/**
 * The exceptions that are thrown when a row of a view (a read model in the event store) cannot be
 * stored or read. The type of the exception indicates whether the envelope that is being processed
 * is at fault. The projection's recovery strategy may skip the envelope only in that case.
 */
public interface RowFault {
  /**
   * Thrown if the changes that a handler has made for an envelope cannot be stored, for example
   * because they are too large. The recovery strategy may skip the envelope.
   */
  final class Unstorable extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    Unstorable(String message) {
      super(message);
    }

    Unstorable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * Thrown if this node cannot deserialize a row. The recovery strategy never skips an envelope
   * because of this exception, since every event whose handler reads the row would fail in the same
   * way and be lost.
   */
  final class Unreadable extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    Unreadable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * Thrown if an asynchronous serializer fails to serialize a row. The recovery strategy never
   * skips an envelope because of this exception, since the cause may be an outage of a service that
   * the serializer calls, such as a key store.
   */
  final class SerializerFailed extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    SerializerFailed(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
