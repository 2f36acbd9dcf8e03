package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;

/** Thrown if a snapshot cannot be read or written, or if the snapshot directory cannot be used. */
public final class SnapshotException extends RuntimeException {
  public SnapshotException(String message) {
    super(message);
  }

  public SnapshotException(String message, Throwable cause) {
    super(message, cause);
  }

  /**
   * Describes a failure for a log line. Returns the message of a {@code SnapshotException} or
   * {@link ApplicationFailure}, and the type and message of any other exception.
   */
  public static String reason(Exception failure) {
    return failure instanceof SnapshotException || failure instanceof ApplicationFailure
        ? failure.getMessage()
        : failure.toString();
  }
}
