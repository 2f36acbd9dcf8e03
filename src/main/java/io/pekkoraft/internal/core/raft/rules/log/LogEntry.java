package io.pekkoraft.internal.core.raft.rules.log;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One entry of the replicated log (§5.3). An entry does not store its index, which follows from its
 * position in the log or in a batch.
 *
 * @param term the term of the leader that created the entry
 * @param payload the content, whose format depends on {@code kind}
 * @param stamp the time at which the leader appended the entry, or null if the entry has the same
 *     time as the entry before it
 */
public record LogEntry(Term term, Kind kind, Bytes payload, @Nullable EntryTimestamp stamp) {
  /** The serialized size of an entry without its timestamp and payload, in bytes. */
  public static final int HEADER_BYTES = Long.BYTES + 1 + Integer.BYTES;

  /**
   * The type of an entry. The codes are stored on disk and sent between nodes, so they must never
   * change.
   */
  public enum Kind {
    /**
     * An entry without a command. A leader appends a no-op at the start of its term in order to
     * commit the entries of earlier terms (§8). A leader also appends no-ops to mark positions in
     * the log, for example an index at which the peers compute a digest of their state, so that the
     * leader can compare the digests and detect diverged states.
     */
    NO_OP(11),
    /** A command for the state machine. */
    COMMAND(1),
    /**
     * Contains the group's configuration (its members), which is in effect from this entry on (§6).
     */
    CONFIGURATION(2),
    /** Opens a client session (thesis §6.3). */
    OPEN_SESSION(3),
    /**
     * A command for the state machine that takes effect at most once, however often it is sent
     * (thesis §6.3).
     */
    SESSION_COMMAND(4),
    /** Prevents the session of an idle client from expiring (thesis §6.3). */
    KEEP_ALIVE(5),
    /** Closes a client session (thesis §6.3). */
    CLOSE_SESSION(6),
    /**
     * Makes every peer skip a committed command. The leader appends this entry at an operator's
     * request ({@code pekko-raft ctl skip-entry}) when the command cannot be applied and blocks all
     * later entries. The payload is the index of the command. This kind is an extension of Raft.
     */
    SKIP(7),
    /**
     * Fires a timer of the state machine. Applying this entry runs the command that the state
     * machine has scheduled with that timer. The entry does nothing if an earlier entry has
     * cancelled or restarted the timer.
     */
    TIMER(8),
    /**
     * Carries only a timestamp. The delays of the state machine's timers are measured with a clock
     * that continues from the last timestamp in the log when a peer restarts (see {@code
     * ElapsedClock}). That peer does not count the time between the timestamp and the restart, so a
     * pending timer can fire that much later if the peer becomes the leader. To keep this time
     * short, an idle leader normally appends such entries while a timer that was started with a
     * delay is pending.
     */
    CLOCK(9),
    /**
     * Raises the version of the state machine under which the following commands are applied. The
     * payload is the new version.
     */
    VERSION(10),
    /**
     * Raises the group's format version to the version in the payload, and is otherwise a {@link
     * #NO_OP}. Release 0.4.0 cannot read this kind.
     */
    FORMAT(12),
    /** Quarantines the peers whose states differ. The payload is a {@code Divergence}. */
    DIVERGENCE(13),
    /**
     * Makes all peers replace their states with that of the leader that appended the entry. The
     * payload is a {@code RepairSource}.
     */
    STATE_REPAIR(14),
    /**
     * The no-op entry that release 0.3.0 of this library wrote. Every leader starts its term with a
     * no-op, so the kind of the latest no-op before a command shows which release appended that
     * command to the log. The commands between this entry and the next {@link #NO_OP} are applied
     * by the rules of release 0.3.0, so that a replay gives their original outcome.
     */
    LEGACY_NO_OP(0);

    private final byte code;

    Kind(int code) {
      this.code = (byte) code;
    }

    public byte code() {
      return code;
    }

    public static Kind ofCode(byte code) {
      return switch (code) {
        case 0 -> LEGACY_NO_OP;
        case 1 -> COMMAND;
        case 2 -> CONFIGURATION;
        case 3 -> OPEN_SESSION;
        case 4 -> SESSION_COMMAND;
        case 5 -> KEEP_ALIVE;
        case 6 -> CLOSE_SESSION;
        case 7 -> SKIP;
        case 8 -> TIMER;
        case 9 -> CLOCK;
        case 10 -> VERSION;
        case 11 -> NO_OP;
        case 12 -> FORMAT;
        case 13 -> DIVERGENCE;
        case 14 -> STATE_REPAIR;
        default ->
            throw new IllegalArgumentException(
                "A log entry has the unknown kind "
                    + code
                    + ". If a newer version of Pekko Raft wrote it, run this peer with that"
                    + " version.");
      };
    }
  }

  /** Creates an entry without a timestamp. */
  public LogEntry(Term term, Kind kind, Bytes payload) {
    this(term, kind, payload, null);
  }

  public LogEntry withStamp(@Nullable EntryTimestamp other) {
    return new LogEntry(term, kind, payload, other);
  }

  public static LogEntry noOp(Term term) {
    return new LogEntry(term, Kind.NO_OP, Bytes.EMPTY);
  }

  /** Returns true for a {@link Kind#NO_OP}, and for the {@link Kind#FORMAT} that can replace it. */
  public boolean isNoOp() {
    return kind == Kind.NO_OP || kind == Kind.FORMAT;
  }

  public static LogEntry command(Term term, Bytes payload) {
    return new LogEntry(term, Kind.COMMAND, payload);
  }

  public static LogEntry configuration(Term term, Bytes payload) {
    return new LogEntry(term, Kind.CONFIGURATION, payload);
  }

  /**
   * Creates an entry that makes all peers skip the command at {@code index}, which is an earlier
   * entry of the log.
   */
  public static LogEntry skip(Term term, LogIndex index) {
    return new LogEntry(
        term,
        Kind.SKIP,
        Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(index.value()).array()));
  }

  /**
   * Returns the index of the command that this entry skips. This method is valid only for entries
   * of kind {@link Kind#SKIP}.
   */
  public LogIndex skipped() {
    return LogIndex.of(payload.buffer().getLong());
  }

  public static LogEntry clock(Term term) {
    return new LogEntry(term, Kind.CLOCK, Bytes.EMPTY);
  }

  public static LogEntry version(Term term, int version) {
    return new LogEntry(term, Kind.VERSION, bytesOf(version));
  }

  public static LogEntry format(Term term, int formatVersion) {
    return new LogEntry(term, Kind.FORMAT, bytesOf(formatVersion));
  }

  private static Bytes bytesOf(int version) {
    return Bytes.wrap(ByteBuffer.allocate(Integer.BYTES).putInt(version).array());
  }

  /**
   * Returns the version that this entry puts into effect. This method is valid only for entries of
   * kind {@link Kind#VERSION} or {@link Kind#FORMAT}.
   */
  public int version() {
    return payload.buffer().getInt();
  }

  /** Returns the serialized size of this entry in an {@link EntryBatch}, in bytes. */
  public int packedSize() {
    return HEADER_BYTES + (stamp == null ? 0 : EntryTimestamp.BYTES) + payload.size();
  }

  @Override
  public String toString() {
    return kind + "@" + term + "[" + payload + "]";
  }
}
