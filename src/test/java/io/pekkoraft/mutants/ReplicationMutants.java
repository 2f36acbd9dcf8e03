package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.List;
import java.util.stream.Stream;

/** Mutants that break the rules of log replication, commitment and flow control (§5.3, §5.4). */
final class ReplicationMutants {
  private ReplicationMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(log(), commit(), progress()).flatMap(List::stream);
  }

  private static List<Mutant> log() {
    return List.of(
        mutant(
            "the log consistency check compares only the index, not the term",
            "§5.3",
            Scenario.LONG_LOG,
            edit(
                "RaftLog",
                "(lastIndex().isAtLeast(position.index())"
                    + " && at(position.index()).equals(position));",
                "lastIndex().isAtLeast(position.index());")),
        mutant(
            "a conflicting entry is not truncated",
            "§5.3",
            Scenario.APPEND_ENTRIES,
            edit(
                "RaftLog",
                "if (next.isAfter(base.index()) && !entry(next).term().equals(entry.term())) {",
                "if (false) {")),
        mutant(
            "AppendEntries truncates later entries although they do not conflict",
            "§5.3",
            Scenario.APPEND_ENTRIES,
            edit(
                "RaftLog",
                "return new Appended(false, index.next(), addAll(batch.drop(alreadyInLog)));",
                "if (lastIndex().isAfter(index)) { truncateFrom(index.next()); return new"
                    + " Appended(true, index.next(), addAll(batch.drop(alreadyInLog))); }"
                    + " return new Appended(false, index.next(),"
                    + " addAll(batch.drop(alreadyInLog)));")),
        mutant(
            "entries are acknowledged before they are durable",
            "thesis §10.2.1",
            Scenario.CHAOS,
            edit(
                "Follower",
                ".sendWhenDurable(request.from(), acceptance(",
                ".sendNow(request.from(), acceptance(")),
        mutant(
            "a follower acknowledges its whole log, beyond the last entry of the request",
            "§5.3",
            Scenario.CONFLICTING_TAIL,
            Mutants.PROBE_FROM_MATCH,
            edit(
                "Follower",
                "acceptance(request, request.lastIndex())",
                "acceptance(request, state.log().lastIndex())")));
  }

  private static List<Mutant> commit() {
    return List.of(
        mutant(
            "a follower commits entries beyond the last entry of the request",
            "§5.3",
            Scenario.CONFLICTING_TAIL,
            Mutants.PROBE_FROM_MATCH,
            edit(
                "Follower",
                "commitThrough(request.commitIndex().min(request.lastIndex()))",
                "commitThrough(request.commitIndex().min(state.log().lastIndex()))")),
        mutant(
            "a follower commits up to the leader's commit index without checking its entries",
            "§5.3",
            Scenario.CHAOS,
            edit(
                "Follower",
                "commitThrough(request.commitIndex().min(request.lastIndex()))",
                "commitThrough(request.commitIndex())")),
        mutant(
            "an entry of an older term is committed by counting replicas",
            "§5.4.2",
            Scenario.ENTRY_OF_OLDER_TERM,
            edit("CommitRule", "&& log.at(stored).term().equals(term)", "")),
        mutant(
            "a leader counts its own entries before they are on disk",
            "thesis §10.2.1",
            Scenario.LOST_TAIL,
            edit("Leader", "? peer.persistence().durableIndex()", "? state.log().lastIndex()")),
        mutant(
            "a leader counts an acknowledgement from an older term",
            "§5.3",
            Scenario.REPLY_OF_OLDER_TERM,
            edit(
                "Role",
                "|| message instanceof PreVoteReply",
                "|| message instanceof PreVoteReply || message instanceof"
                    + " PeerMessage.AppendAccepted")),
        mutant(
            "the match index advances to the last sent entry, not the last acknowledged one",
            "§5.3",
            Scenario.CHAOS,
            edit(
                "Replicator",
                "progress.accepted(reply.matchIndex(), reply.round());",
                "progress.accepted(progress.next().previous(), reply.round());")),
        mutant(
            "an entry is applied again after a pause in applying",
            "§5.3",
            Scenario.CHAOS,
            edit(
                "Applier",
                "} return log.committed().isAfter(lastApplied);",
                "} var more = log.committed().isAfter(lastApplied);"
                    + " if (more) { lastApplied = lastApplied.previous(); } return more;")));
  }

  private static List<Mutant> progress() {
    return List.of(
        mutant(
            "lost messages to a follower are not sent again",
            "§5.3",
            Scenario.SHORT_OUTAGE,
            edit("HeartbeatSender", "followers.all().values().forEach(Progress::heartbeat);", ""),
            edit(
                "HeartbeatSender",
                "&& asked.contains(follower))",
                "&& asked.contains(follower) && progress.maySend())")),
        mutant(
            "a leader acts on replies to messages that it sent before its current probe",
            "§5.3",
            Scenario.REORDERED_MESSAGES,
            edit("Progress", "answeredRound < probeRound ||", ""),
            edit("Progress", "&& answeredRound >= probeRound", "")),
        mutant(
            "an acknowledgement does not name its heartbeat round",
            "§5.3",
            Scenario.REPLICATING_AGAIN,
            edit(
                "Follower",
                "state.term(), matched, request.round(), state.incarnation()",
                "state.term(), matched, 0L, state.incarnation()")),
        mutant(
            "the in-flight window is not limited",
            "§5.3",
            Scenario.REORDERED_MESSAGES,
            edit(
                "InflightWindow",
                "return inFlight.size() < maxMessages && bytes < maxBytes;",
                "return true;")),
        mutant(
            "an acknowledgement does not free the in-flight window",
            "§5.3",
            Scenario.SHORT_OUTAGE,
            edit(
                "InflightWindow",
                "while (!inFlight.isEmpty() && matched",
                "while (false && matched")),
        mutant(
            "a leader ignores rejections of its entries",
            "§5.3",
            Scenario.SHORT_OUTAGE,
            edit(
                "Progress",
                "if (answeredRound < probeRound || !wasSent || !previous.isAfter(match)) {",
                "if (true) {")));
  }
}
