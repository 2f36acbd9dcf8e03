package io.pekkoraft.admin.backup;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.Nullable;

/**
 * A backup could not be made, verified or restored. The operation has left no files behind, except
 * those from which a restore of an archive resumes.
 */
@ApiMayChange
public final class BackupException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Why the operation has failed. */
  public enum Reason {
    /** The backup is damaged or incomplete. */
    DAMAGED,
    /** The target has data or does not suit the backup, or the backup has a newer format. */
    REFUSED,
    /** A node, a group or a disk has failed. Another attempt may succeed. */
    FAILED
  }

  private final Reason reason;

  /** Creates the error without a cause. */
  public BackupException(Reason reason, String message) {
    this(reason, message, null);
  }

  /** Creates the error. The message says what the operator can do. */
  public BackupException(Reason reason, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  /** Tells whether another attempt may succeed. */
  public Reason reason() {
    return reason;
  }
}
