package io.pekkoraft.internal.core.raft.wal;

import org.jspecify.annotations.Nullable;

/** An error of the journal {@code pekko-raft.local-journal}. */
public abstract sealed class WalException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private WalException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** The data directory could not be opened. */
  public static final class NotOpened extends WalException {
    private static final long serialVersionUID = 1L;

    public NotOpened(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * The journal is closed, usually because the actor system has terminated. Nothing was written.
   */
  public static final class Closed extends WalException {
    private static final long serialVersionUID = 1L;

    public Closed(String directory) {
      super(
          "the journal in ["
              + directory
              + "] is closed, usually because its actor system has terminated",
          null);
    }
  }

  /**
   * This write or an earlier one has failed. It is unknown whether the failed write is on disk. The
   * journal accepts no writes until it is opened again.
   */
  public static final class Failed extends WalException {
    private static final long serialVersionUID = 1L;

    public Failed(String directory, Throwable cause) {
      super(
          "a write to the journal in ["
              + directory
              + "] failed, and the journal accepts no writes until it is opened again: "
              + cause,
          cause);
    }
  }

  /**
   * An event does not continue the sequence of its persistence id, most likely because two actors
   * write with the same id. Nothing was written.
   */
  public static final class OutOfSequence extends WalException {
    private static final long serialVersionUID = 1L;

    public OutOfSequence(String persistenceId, long lastSequenceNr, long givenSequenceNr) {
      super(
          "persistence id ["
              + persistenceId
              + "] has events up to sequence number "
              + lastSequenceNr
              + ", so an event with number "
              + givenSequenceNr
              + " cannot follow; check whether two actors write with this id",
          null);
    }
  }

  /** Events are missing from the journal, although they were written and never deleted. */
  public static final class Missing extends WalException {
    private static final long serialVersionUID = 1L;

    private final long fromSequenceNr;
    private final long toSequenceNr;

    public Missing(String persistenceId, long fromSequenceNr, long toSequenceNr) {
      super(
          "persistence id ["
              + persistenceId
              + "]: the events "
              + fromSequenceNr
              + " to "
              + toSequenceNr
              + " are lost. Run `pekko-raft journal verify` for advice on how to recover",
          null);
      this.fromSequenceNr = fromSequenceNr;
      this.toSequenceNr = toSequenceNr;
    }

    /** The sequence number of the first missing event. */
    public long fromSequenceNr() {
      return fromSequenceNr;
    }

    /** The sequence number of the last event of this gap. */
    public long toSequenceNr() {
      return toSequenceNr;
    }
  }

  /** A replay can't continue, because its next event was deleted after the replay had started. */
  public static final class Deleted extends WalException {
    private static final long serialVersionUID = 1L;

    public Deleted(String persistenceId, long sequenceNr) {
      super(
          "event "
              + sequenceNr
              + " of persistence id ["
              + persistenceId
              + "] was deleted during its replay; start the replay again",
          null);
    }
  }

  /** Events could not be read because of an I/O error. */
  public static final class ReadFailed extends WalException {
    private static final long serialVersionUID = 1L;

    public ReadFailed(String directory, String persistenceId, Throwable cause) {
      super(
          "the events of persistence id ["
              + persistenceId
              + "] cannot be read from the journal in ["
              + directory
              + "]: "
              + cause
              + ". Check the disk and the limit of open files",
          cause);
    }
  }

  /** Stored data is damaged or missing, or its format is unknown to this version. */
  public static final class Damaged extends WalException {
    private static final long serialVersionUID = 1L;

    public Damaged(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
