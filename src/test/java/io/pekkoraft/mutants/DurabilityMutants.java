package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.List;
import java.util.stream.Stream;

/** Mutants (deliberate mistakes) in making writes durable and in replying to clients. */
final class DurabilityMutants {
  private DurabilityMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(storageMutants(), clientReplyMutants()).flatMap(List::stream);
  }

  private static List<Mutant> storageMutants() {
    return List.of(
        mutant(
            "a reply to a heartbeat acknowledges entries that are not on disk",
            "thesis §10.2.1",
            Scenario.CHAOS,
            edit(
                "Follower",
                "request.lastIndex().min(peer.persistence().durableIndex())",
                "request.lastIndex()")),
        mutant(
            "a follower replies to a heartbeat before its term is on disk",
            "§5.1",
            Scenario.TERM_ON_STALLED_DISK,
            edit("Follower", "|| !isTermAndPromiseDurable()", "")),
        mutant(
            "a follower replies to a heartbeat before its lease promise is on disk",
            "thesis §6.4.1",
            Scenario.PROMISE_ON_STALLED_DISK,
            edit("PeerState", "if (isLonger) {", "if (false) {")),
        mutant(
            "the outbox releases messages before the writes that they depend on are durable",
            "thesis §10.2.1",
            Scenario.CHAOS,
            edit(
                "Outbox",
                "return message != null && persistence.isDurable(message.eventNumber());",
                "return message != null;")),
        mutant(
            "a log truncation is lost when store events are merged",
            "§5.3",
            Scenario.STAGED_TRUNCATION,
            edit(
                "StagedEvents",
                "events.add(staged.event());",
                "if (!(staged.event() instanceof PeerEvent.LogTruncated)) {"
                    + " events.add(staged.event()); }")),
        mutant(
            "recovery ignores a log truncation",
            "§5.3",
            Scenario.REPLAYED_TRUNCATION,
            edit(
                "RecoveredState",
                "replayedEntries = replayedEntries.slice(0, (int) keptCount);",
                "")),
        mutant(
            "a leader that steps down does not store its last entries",
            "thesis §10.2.1",
            Scenario.PAUSED_LEADER,
            edit(
                "Leader",
                "replicator.stageNewEntries(); abandonRequests();",
                "abandonRequests();")));
  }

  private static List<Mutant> clientReplyMutants() {
    return List.of(
        mutant(
            "a client receives the result of another leader's entry at the same index",
            "§8",
            Scenario.REPLACED_ENTRY,
            edit(
                "PeerContext",
                "private long lastNumber;",
                "public io.pekkoraft.internal.core.raft.leader.PendingReplies pending; private"
                    + " long lastNumber;"),
            edit(
                "PendingReplies",
                "final class PendingReplies",
                "public final class PendingReplies"),
            edit("PendingReplies", "void applied(", "public void applied("),
            edit(
                "LeaderCommands",
                "this.pending = new PendingReplies(context.settings().proposals());",
                "if (context.pending == null) {"
                    + " context.pending = new PendingReplies(context.settings().proposals()); }"
                    + " this.pending = context.pending;"),
            edit("Leader", "stageNewEntries(); abandonRequests();", "stageNewEntries();"),
            edit(
                "Role",
                "features.onApplied(index, entry, outcome);",
                "features.onApplied(index, entry, outcome); if (context.pending != null) {"
                    + " context.pending.applied(index, outcome); }")),
        mutant(
            "a former leader applies its own command in place of the committed one",
            "§5.4.3",
            Scenario.REPLACED_ENTRY,
            edit("LeaderCommands", "decoded.clear();", "")),
        mutant(
            "an unknown outcome is reported as a refusal",
            "§8",
            Scenario.REPLACED_ENTRY,
            edit(
                "LeaderCommands",
                "new OutcomeUnknown( state.id() + \" no longer leads term \" + term"
                    + " + \". The command may still take effect.\")",
                "new RaftException.NotLeader(Optional.empty())")),
        mutant(
            "clients of a leader that steps down get no reply",
            "§8",
            Scenario.REPLACED_ENTRY,
            edit("Leader", "stageNewEntries(); abandonRequests();", "stageNewEntries();")));
  }
}
