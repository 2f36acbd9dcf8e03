package io.pekkoraft;

import static java.util.Objects.requireNonNull;

import java.time.Instant;
import java.util.Locale;
import java.util.Objects;

/**
 * The information that the Raft log provides about a command: its index and term, its timestamp,
 * and the version of the state machine that is in effect. A {@link CommandHandler} receives the
 * context together with the command. The values are the same on every peer (member of the Raft
 * group), so a handler can use them and remain deterministic. This class is immutable.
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
   * Creates a context for a test that calls a command handler directly. The timestamp is {@link
   * Instant#EPOCH}, the version is 1, and {@link #restoredAt()} is {@link LogIndex#ZERO}.
   */
  public static CommandContext of(LogIndex index, Term term) {
    return new CommandContext(index, term, Instant.EPOCH, 1, LogIndex.ZERO);
  }

  /**
   * Returns the index of the command's log entry. The index increases with each command, although
   * not always by 1, so it can serve as a version number or a fencing token.
   */
  public LogIndex index() {
    return index;
  }

  /** Returns the term of the leader that appended the command's log entry. */
  public Term term() {
    return term;
  }

  /**
   * Returns the time on the leader's wall clock when the leader appended the command's log entry,
   * in whole milliseconds. The timestamp jumps if that clock jumps, or if a peer with a different
   * clock becomes the leader. Use the timestamp as a date, and use a {@linkplain
   * Effect.Builder#thenStartTimer timer} to wait for a period of time.
   */
  public Instant timestamp() {
    return timestamp;
  }

  /**
   * Returns the {@linkplain StateMachine#version() version} of the state machine whose rules apply
   * to this command.
   */
  public int version() {
    return version;
  }

  /**
   * Returns the log index at which the group last started over, or {@link LogIndex#ZERO} if it
   * never has. A group starts over when it is restored from a backup, or when an operator recovers
   * it from a lost quorum.
   *
   * <p>The restored state may lack the last commands that the group applied before the restore or
   * recovery. Suppose that the state shows a right, such as a lock, that was granted at an index
   * below {@code restoredAt()}. The handler should not assume that this right is still valid,
   * because it may have expired or been released in the meantime.
   *
   * <p>A standby cluster is a copy that is kept up to date from the continuous backup. If {@code
   * ClusterRaft} runs the group, a planned takeover by a standby loses no command, and normally
   * does not change this index. A takeover that an operator forces may lose commands, and counts as
   * a restore.
   *
   * <p>A newly created group may also report that it has started over. Its log may start at a high
   * index instead of 1, so that it does not repeat the indexes of an earlier group of the same
   * name. This method then returns that high index. A new group starts at a high index in these
   * cases:
   *
   * <ul>
   *   <li>{@code ClusterRaft} runs the group.
   *   <li>The application spawns the group itself, and an earlier group of the same name is known
   *       to have been deleted.
   *   <li>The application spawns the group itself, and the state machine declares that other
   *       systems use its indexes or terms as {@linkplain StateMachine#issuesFencingTokens()
   *       fencing tokens}.
   * </ul>
   */
  public LogIndex restoredAt() {
    return restoredAt;
  }

  /** Returns a copy of this context with the given {@link #timestamp()}. */
  public CommandContext withTimestamp(Instant timestamp) {
    return new CommandContext(index, term, timestamp, version, restoredAt);
  }

  /** Returns a copy of this context with the given {@link #version()}. */
  public CommandContext withVersion(int version) {
    return new CommandContext(index, term, timestamp, version, restoredAt);
  }

  /** Returns a copy of this context with the given {@link #restoredAt()} index. */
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
