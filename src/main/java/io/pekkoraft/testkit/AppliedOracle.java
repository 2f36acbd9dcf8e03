package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.ContentEquality;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.session.SessionEntry;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks during a simulation that the state machines of all peers apply the same commands in the
 * same order, and apply each command once (State Machine Safety, §5.4.3). It also checks that the
 * commands of a client session take effect at most once and in order (thesis §6.3), and that
 * snapshots agree with each other.
 *
 * <p>This class is one of the {@link Oracles}, which observe a simulated run and fail it when a
 * rule is violated. For example, the run fails if one peer applies a command at index 7 and another
 * peer applies the command at index 8 directly after the one at index 6.
 */
final class AppliedOracle {
  private final Oracles.Violations violations;
  private final LogOracle logs;
  private final Map<LogIndex, Applied> applied = new TreeMap<>();
  private final Map<PeerId, LogIndex> lastApplied = new TreeMap<>();

  /**
   * For each snapshot, all commands that its state reflects, keyed by the log index of the last of
   * these commands.
   */
  private final Map<LogIndex, CommandHistory> histories = new TreeMap<>();

  /** The log index at which each command of a client session took effect. */
  private final Map<SessionCommandId, LogIndex> sessionCommandIndexes = new HashMap<>();

  private final Map<SessionCommandId, Submission> submissions = new HashMap<>();

  /** For each client, the command of that client that took effect most recently. */
  private final Map<PeerId, Submission> lastOfClient = new HashMap<>();

  /** The command at a log index, with its term and the peer that applied it first. */
  private record Applied(PeerId peer, Command<?> command, Term term) {}

  /** Identifies a command of a client session. All retries of the command have the same id. */
  private record SessionCommandId(SessionId session, long sequence) {}

  /**
   * A command that the test has proposed through a client with a session.
   *
   * @param position the position of the command among the client's commands, in the order in which
   *     they were proposed
   */
  record Submission(PeerId client, long position, Command<?> command) {}

  AppliedOracle(Oracles.Violations violations, LogOracle logs) {
    this.violations = violations;
    this.logs = logs;
  }

  /** Records the serial number with which a client has sent a command. */
  void sent(SerialNumber number, Submission submission) {
    submissions.put(new SessionCommandId(number.session(), number.sequence()), submission);
  }

  void booted(PeerId peer) {
    lastApplied.put(peer, LogIndex.ZERO);
  }

  void applied(PeerId peer, LogIndex index, Term term, Command<?> command) {
    logs.recordCommitted(new LogPosition(term, index));
    var first = applied.putIfAbsent(index, new Applied(peer, command, term));
    violations.require(
        first == null
            || (ContentEquality.areEqual(first.command(), command) && first.term().equals(term)),
        "State Machine Safety (§5.4.3): %s applies %s at %s, but the first peer applied %s",
        peer,
        command,
        index,
        first);
    var last = lastApplied.getOrDefault(peer, LogIndex.ZERO);
    violations.require(
        index.isAfter(last),
        "each entry is applied once: %s applies %s after %s",
        peer,
        index,
        last);
    for (var skipped = last.next(); index.isAfter(skipped); skipped = skipped.next()) {
      var known = applied.get(skipped);
      violations.require(
          known == null, "no entry is skipped: %s skipped %s: %s", peer, skipped, known);
    }
    lastApplied.put(peer, index);
    if (first == null) {
      appliedFirst(peer, index, term, command);
    }
  }

  private void appliedFirst(PeerId peer, LogIndex index, Term term, Command<?> command) {
    lastApplied.forEach((other, last) ->
        violations.require(
            !last.isAfter(index),
            "no entry is skipped: %s skipped %s, at which %s applies %s",
            other,
            index,
            peer,
            command));
    logs.entryAt(new LogPosition(term, index))
        .filter(entry -> entry.kind() == LogEntry.Kind.SESSION_COMMAND)
        .ifPresent(entry -> requireOneEffect(index, (SessionEntry.Command) SessionEntry.of(entry)));
  }

  private void requireOneEffect(LogIndex index, SessionEntry.Command command) {
    var number = command.number();
    var id = new SessionCommandId(number.session(), number.sequence());
    var before = sessionCommandIndexes.putIfAbsent(id, index);
    violations.require(
        before == null || before.equals(index),
        "a command of a session takes effect once (thesis §6.3): %s was applied at %s and at %s",
        number,
        before,
        index);
    requireClientOrder(index, submissions.get(id));
  }

  private void requireClientOrder(LogIndex index, Submission submission) {
    if (submission != null) {
      var last = lastOfClient.put(submission.client(), submission);
      violations.require(
          last == null || last.position() <= submission.position(),
          "the commands of a client take effect in order: %s was applied at %s, after %s",
          submission,
          index,
          last);
    }
  }

  // Snapshots (§7).

  /**
   * Records that a peer writes a snapshot of the state that results from the commands in {@code
   * history}, and checks that all snapshots whose last command has the same index include the same
   * commands.
   */
  void wroteSnapshot(PeerId peer, CommandHistory history) {
    var other = histories.putIfAbsent(history.lastIndex(), history);
    violations.require(
        other == null || ContentEquality.areEqual(other.commands(), history.commands()),
        "State Machine Safety (§5.4.3): %s has a snapshot of other commands up to %s",
        peer,
        history.lastIndex());
  }

  /**
   * Returns the commands up to index {@code last}, or null if no peer has written a snapshot whose
   * last command has that index.
   */
  CommandHistory historyThrough(LogIndex last) {
    return histories.get(last);
  }

  /**
   * Records that a peer has restored a snapshot, and checks that the snapshot is not older than the
   * state that it replaces.
   */
  void restored(PeerId peer, LogPosition position) {
    logs.restored(peer, position);
    var before = lastApplied.getOrDefault(peer, LogIndex.ZERO);
    violations.require(
        position.index().isAtLeast(before),
        "a state is never replaced by an older one: %s had applied up to %s and restores the"
            + " snapshot at %s",
        peer,
        before,
        position);
    lastApplied.put(peer, position.index());
  }
}
