package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.time.TimerEntry;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A message between a {@link ProbedPeer} and a probe that plays another peer. The requests have the
 * fields of Figure 2 of the Raft paper, in its order. A reply is a message of its own, so it also
 * names its sender. What real peers add, such as time stamps and heartbeat rounds, is left out.
 */
public sealed interface Rpc {
  /** The sender's current term (§5.1). */
  Term term();

  /** Short for {@link Term#of}, to be imported statically. */
  static Term term(long value) {
    return Term.of(value);
  }

  /** Short for {@link LogIndex#of}, to be imported statically. The first entry has index 1. */
  static LogIndex index(long value) {
    return LogIndex.of(value);
  }

  /** A candidate asks for a vote in {@code term} (§5.2), and names its last entry (§5.4.1). */
  record RequestVote(Term term, PeerId candidateId, LogIndex lastLogIndex, Term lastLogTerm)
      implements Rpc {}

  /** The reply to {@link RequestVote}. */
  record VoteReply(Term term, PeerId voterId, boolean voteGranted) implements Rpc {}

  /**
   * A leader sends the entries that follow {@code prevLogIndex} (§5.3). Without entries, it is a
   * heartbeat.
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
   * The reply to {@link AppendEntries} for a success.
   *
   * @param matchIndex the follower's log equals the leader's through this index, and is on disk
   */
  record AppendAccepted(Term term, PeerId followerId, LogIndex matchIndex) implements Rpc {}

  /**
   * The reply to {@link AppendEntries} if the follower lacks the preceding entry, or knows a newer
   * term.
   *
   * @param prevLogIndex that of the rejected request
   * @param hint the follower's last entry that may equal the leader's, which tries there next
   */
  record AppendRejected(Term term, PeerId followerId, LogIndex prevLogIndex, LogPosition hint)
      implements Rpc {}

  /**
   * Before it becomes a candidate, a peer asks whether it could win the term after {@code term}
   * (thesis §9.6). The receiver changes nothing.
   */
  record PreVote(Term term, PeerId candidateId, LogIndex lastLogIndex, Term lastLogTerm)
      implements Rpc {}

  /**
   * The reply to {@link PreVote}.
   *
   * @param requestTerm the term of that request
   */
  record PreVoteReply(Term term, PeerId voterId, Term requestTerm, boolean voteGranted)
      implements Rpc {}

  /**
   * An entry of the log. Entries are equal if their terms, commands and fired timers are.
   *
   * <p>An entry that a real peer has sent or stored also has what the library has put into it, such
   * as the leader's time. So a test can pass it on to another peer, which then reaches the same
   * state.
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

    /** An entry with a command, which needs a serializer. Compared by the command's equals. */
    public static Entry of(Term term, Command<?> command) {
      return new Entry(term, Optional.of(command), Optional.empty());
    }

    /** An entry without a command. */
    public static Entry noOp(Term term) {
      return new Entry(term, Optional.empty(), Optional.empty());
    }

    /** The term of the leader that created it. */
    public Term term() {
      return term;
    }

    /**
     * Empty in the entries that the library appends for itself: a new leader's no-op (§8), and
     * those for sessions, timers, versions and membership.
     */
    public Optional<Command<?>> command() {
      return command;
    }

    /**
     * The name of the timer that this entry fires. The timer's command is not in the entry, because
     * each peer has kept it since the timer was started.
     */
    public Optional<String> firedTimer() {
      return original
          .filter(it -> it.kind() == LogEntry.Kind.TIMER)
          .map(it -> TimerEntry.of(it).name());
    }

    /** Empty if a test has made the entry. */
    Optional<LogEntry> original() {
      return original;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Entry entry
          && term.equals(entry.term)
          && command.equals(entry.command)
          && firedTimer().equals(entry.firedTimer());
    }

    @Override
    public int hashCode() {
      return Objects.hash(term, command, firedTimer());
    }

    @Override
    public String toString() {
      var content = firedTimer().map("timer "::concat).or(() -> command.map(Object::toString));
      return "Entry[term=" + term + ", " + content.orElse("no command") + "]";
    }
  }
}
