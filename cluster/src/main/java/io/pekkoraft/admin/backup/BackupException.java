package io.pekkoraft.admin.backup;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.Nullable;

/**
 * Indicates that a backup could not be created, verified or restored, or that an operation on the
 * archive (the continuous backup) has failed. The failed operation normally leaves no files behind.
 * A restore keeps its files, so that it can be resumed, in two cases: if it may already have
 * completed one of the target directories, or if it reads from the archive and the failure may be
 * temporary.
 */
@ApiMayChange
public final class BackupException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The reason why an operation on a backup or on the archive has failed. */
  public enum Reason {
    /** The backup is corrupt or incomplete. */
    DAMAGED,
    /**
     * The operation was rejected, for example because the target already contains data or does not
     * match the backup, or because the backup has a newer format.
     */
    REFUSED,
    /**
     * The operation has failed, for example because of a fault of a node, a disk or the network.
     * Another attempt may succeed.
     */
    FAILED
  }

  private final Reason reason;

  /** Creates the exception without a cause. */
  public BackupException(Reason reason, String message) {
    this(reason, message, null);
  }

  /** Creates the exception with a cause. The message should explain what the operator can do. */
  public BackupException(Reason reason, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  /** Returns the reason for the failure, which indicates whether another attempt may succeed. */
  public Reason reason() {
    return reason;
  }
}
