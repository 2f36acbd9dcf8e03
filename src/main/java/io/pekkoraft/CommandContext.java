package io.pekkoraft;

import static java.util.Objects.requireNonNull;

import java.time.Instant;
import java.util.Locale;
import java.util.Objects;

/**
 * What the log says about a command: its position, its time, and the version of the state machine
 * that is in effect. All of it is the same on every peer, so a command handler may use it.
 * Immutable.
 */
public final class CommandContext {
  private final LogIndex index;
  private final Term term;
  private final Instant timestamp;
  private final int version;
  private final LogIndex restoredAt;

  private CommandContext(
      LogIndex index, Term term, Instant timestamp, int version, LogIndex restoredAt) {
    this.index = requireNonNull(index, "index must not be null");
    this.term = requireNonNull(term, "term must not be null");
    this.timestamp = requireNonNull(timestamp, "timestamp must not be null");
    this.version = version;
    this.restoredAt = requireNonNull(restoredAt, "restoredAt must not be null");
  }

  /**
   * Creates a context, for a test that calls a command handler directly. It has the timestamp
   * {@link Instant#EPOCH} and the version 1, and its group was never restored.
   */
  public static CommandContext of(LogIndex index, Term term) {
    return new CommandContext(index, term, Instant.EPOCH, 1, LogIndex.ZERO);
  }

  /**
   * The index of the command's entry. It grows with each command, but not always by 1, so it can
   * serve as a version number or a fencing token.
   */
  public LogIndex index() {
    return index;
  }

  /** The term of the leader that has appended the entry. */
  public Term term() {
    return term;
  }

  /**
   * The time of the leader's wall clock when it appended the entry, in whole milliseconds. It jumps
   * when that clock does, or when a peer with another clock comes to lead. So use it as a date, and
   * use a {@linkplain Effect.Builder#thenStartTimer timer} to wait.
   */
  public Instant timestamp() {
    return timestamp;
  }

  /** The {@linkplain StateMachine#version() version} whose rules apply to this command. */
  public int version() {
    return version;
  }

  /**
   * The index at which the group began anew after its latest restore from a backup, or recovery
   * from a lost quorum; {@link LogIndex#ZERO} if there was none. A machine group also begins in
   * this way, because it may replace a group of its name, and so does a plain group after a
   * deletion. The former group may have gone on after the state that was restored. So a grant with
   * a lower index, such as a lock, may have ended there.
   *
   * <p>The planned promotion of a standby does not change this index, because the new group has
   * every command of the former one. A forced promotion counts as a restore.
   */
  public LogIndex restoredAt() {
    return restoredAt;
  }

  /** A copy with this {@link #timestamp()}. */
  public CommandContext withTimestamp(Instant timestamp) {
    return new CommandContext(index, term, timestamp, version, restoredAt);
  }

  /** A copy with this {@link #version()}. */
  public CommandContext withVersion(int version) {
    return new CommandContext(index, term, timestamp, version, restoredAt);
  }

  /** A copy with this {@link #restoredAt()}. */
  public CommandContext withRestoredAt(LogIndex restoredAt) {
    return new CommandContext(index, term, timestamp, version, restoredAt);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CommandContext that
        && index.equals(that.index)
        && term.equals(that.term)
        && timestamp.equals(that.timestamp)
        && version == that.version
        && restoredAt.equals(that.restoredAt);
  }

  @Override
  public int hashCode() {
    return Objects.hash(index, term, timestamp, version, restoredAt);
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "CommandContext[index=%s, term=%s, timestamp=%s, version=%d, restoredAt=%s]",
        index,
        term,
        timestamp,
        version,
        restoredAt);
  }
}
