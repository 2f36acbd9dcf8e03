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
   * <p>The former group, that is, the group as it ran before the restore or recovery, may have
   * applied further commands after the state that was restored. A right that was granted at a lower
   * index, such as a lock, may therefore have expired or been released in the former group,
   * although the restored state still shows it.
   *
   * <p>The creation of a new group also counts as starting over if the group may be replacing a
   * former group of the same name. This applies to every group that {@code ClusterRaft} runs. It
   * applies to a group that the application spawns itself if the former group was deleted, or if
   * {@link StateMachine#issuesFencingTokens()} returns true.
   *
   * <p>A standby cluster is a copy that is kept up to date from the continuous backup, so that it
   * can take over. If the standby takes over as planned, with every command of the former group,
   * this index does not change. If an operator forces it to take over although commands may be
   * missing, that counts as a restore.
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
