package io.pekkoraft.internal.core.raft.wal;

import org.jspecify.annotations.Nullable;

/**
 * An error of the embedded journal ({@code pekko-raft.local-journal}), which stores events in a
 * write-ahead log (WAL) on the node's local disk. The nested subclasses distinguish the causes.
 */
public abstract sealed class WalException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private WalException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /**
   * The journal's directory could not be opened, for example because another process is using it or
   * its files are not accessible.
   */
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
   * The journal has failed during this write or an earlier operation, for example because the disk
   * is full. It is unknown whether the failed write is on disk. The journal then normally accepts
   * no writes until it has been reopened.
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
   * The sequence number of an event does not directly follow the last sequence number of its
   * persistence id, most likely because two actors write with the same id. Nothing was written.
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

    /** Returns the sequence number of the first missing event. */
    public long fromSequenceNr() {
      return fromSequenceNr;
    }

    /** Returns the sequence number of the last event in this range of missing events. */
    public long toSequenceNr() {
      return toSequenceNr;
    }
  }

  /** A replay cannot continue, because its next event was deleted after the replay had started. */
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

  /** Stored data is corrupt or missing, or cannot be decoded. */
  public static final class Damaged extends WalException {
    private static final long serialVersionUID = 1L;

    public Damaged(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
