package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.ContentEquality;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A Raft message between a {@link ProbedPeer} and a probe that plays another peer.
 *
 * <p>The requests have the fields that Figure 2 of the Raft paper lists, in the same order. A reply
 * is a separate message, so it also names its sender. The additional fields that real peers
 * exchange are omitted.
 */
public sealed interface Rpc {
  /** Returns the sender's current term (§5.1). */
  Term term();

  /**
   * Returns the term with the given number. This is a shorthand for {@link Term#of}, intended for
   * static import.
   */
  static Term term(long value) {
    return Term.of(value);
  }

  /**
   * Returns the log index with the given number. This is a shorthand for {@link LogIndex#of},
   * intended for static import. The first entry of a log has index 1.
   */
  static LogIndex index(long value) {
    return LogIndex.of(value);
  }

  /**
   * A candidate's request for a vote in {@code term} (§5.2). The request includes the index and
   * term of the candidate's last log entry (§5.4.1).
   */
  record RequestVote(Term term, PeerId candidateId, LogIndex lastLogIndex, Term lastLogTerm)
      implements Rpc {}

  /** The reply to {@link RequestVote}. */
  record VoteReply(Term term, PeerId voterId, boolean voteGranted) implements Rpc {}

  /**
   * A leader's request to append the entries that follow {@code prevLogIndex} (§5.3). A request
   * without entries is a heartbeat.
   */
  record AppendEntries(
      Term term,
      PeerId leaderId,
      LogIndex prevLogIndex,
      Term prevLogTerm,
      List<Entry> entries,
      LogIndex leaderCommit)
      implements Rpc {
    public AppendEntries {
      entries = List.copyOf(entries);
    }
  }

  /**
   * The reply of a follower that has accepted an {@link AppendEntries} request.
   *
   * @param matchIndex the index up to which the follower's log matches the leader's log and is
   *     stored on disk
   */
  record AppendAccepted(Term term, PeerId followerId, LogIndex matchIndex) implements Rpc {}

  /**
   * The reply of a follower that has rejected an {@link AppendEntries} request, for example because
   * its log does not contain the preceding entry or because it has seen a newer term.
   *
   * @param prevLogIndex the {@code prevLogIndex} of the rejected request. If the follower rejects
   *     the entries because it has no memory left for them, this index and the index of {@code
   *     hint} are 0
   * @param hint the position of the last entry in the follower's log that may match the leader's
   *     log. The leader uses the hint to choose where to retry
   */
  record AppendRejected(Term term, PeerId followerId, LogIndex prevLogIndex, LogPosition hint)
      implements Rpc {}

  /**
   * A request with which a peer asks, before it becomes a candidate, whether it could win an
   * election in the term after {@code term} (Ongaro's thesis, §9.6). The request normally does not
   * change the receiver's state.
   */
  record PreVote(Term term, PeerId candidateId, LogIndex lastLogIndex, Term lastLogTerm)
      implements Rpc {}

  /**
   * The reply to {@link PreVote}.
   *
   * @param requestTerm the {@code term} of the request that this message answers
   */
  record PreVoteReply(Term term, PeerId voterId, Term requestTerm, boolean voteGranted)
      implements Rpc {}

  /**
   * A Raft log entry as a test sees it. Two entries are equal if they have the same term, command
   * and {@linkplain #firedTimer fired timer}.
   *
   * <p>An entry that a real peer has sent or stored also retains the data that the library added to
   * it, such as the leader's timestamp. A test can therefore pass the entry on to another peer,
   * which then reaches the same state.
   */
  final class Entry {
    private final Term term;
    private final Optional<Command<?>> command;
    private final Optional<LogEntry> original;

    Entry(Term term, Optional<Command<?>> command, Optional<LogEntry> original) {
      this.term = term;
      this.command = command;
      this.original = original;
    }

    /**
     * Creates an entry that contains a command. The command must have a serializer, and is compared
     * by its {@code equals} method.
     */
    public static Entry of(Term term, Command<?> command) {
      return new Entry(term, Optional.of(command), Optional.empty());
    }

    /** Creates a no-op entry, which contains no command. */
    public static Entry noOp(Term term) {
      return new Entry(term, Optional.empty(), Optional.empty());
    }

    /** Returns the term of the leader that created this entry. */
    public Term term() {
      return term;
    }

    /**
     * Returns the command in this entry. The result is empty for the entries that the library
     * appends for its own purposes, such as a new leader's no-op (§8), a membership change, or an
     * entry that {@linkplain #firedTimer fires a timer}. It is also empty for a command that a
     * client sent in a session (Ongaro's thesis, §6.3), because such a command is stored in a
     * different kind of entry.
     */
    public Optional<Command<?>> command() {
      return command;
    }

    /**
     * Returns the name of the state machine timer that this entry fires, or empty if the entry does
     * not fire a timer. Such a timer is a command that the state machine has scheduled for later.
     * {@link #command} does not return the timer's command.
     */
    public Optional<String> firedTimer() {
      return original
          .filter(it -> it.kind() == LogEntry.Kind.TIMER)
          .map(it -> TimerEntry.of(it).name());
    }

    /**
     * Returns the log entry that a real peer sent or stored, or empty if a test created this entry.
     */
    Optional<LogEntry> original() {
      return original;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Entry entry
          && term.equals(entry.term)
          && ContentEquality.areEqual(command, entry.command)
          && firedTimer().equals(entry.firedTimer());
    }

    @Override
    public int hashCode() {
      return Objects.hash(term, command.map(ContentEquality.Key::new), firedTimer());
    }

    @Override
    public String toString() {
      var content = firedTimer().map("timer "::concat).or(() -> command.map(Object::toString));
      return "Entry[term=" + term + ", " + content.orElse("no command") + "]";
    }
  }
}
