package io.pekkoraft.testkit;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Creates Raft messages that appear to come from another group whose peers have the same ids as the
 * simulated peers. The simulator injects these messages to check that a peer ignores messages with
 * a foreign group id.
 */
record OtherGroupMessages(RandomGenerator random, List<PeerId> senders) {
  private static final GroupId GROUP = GroupId.of(0xF0E1);
  private static final Incarnation INCARNATION = Incarnation.of(0xF0E1);

  List<PeerEnvelope> messages() {
    if (senders.isEmpty()) {
      return List.of();
    }
    var from = senders.get(random.nextInt(senders.size()));
    var term = Term.of(1 + random.nextInt(1000));
    var entries = EntryBatch.of(LogEntry.noOp(term), LogEntry.noOp(term));
    return List.<PeerMessage>of(
            new PeerMessage.AppendAccepted(
                from, term, LogIndex.of(1 + random.nextInt(100)), Long.MAX_VALUE, INCARNATION, 1),
            new PeerMessage.VoteReply(from, term, true, INCARNATION),
            new PeerMessage.RequestVote(
                from, term, new LogPosition(Term.of(term.value()), LogIndex.of(100_000)), true),
            new PeerMessage.AppendEntries(
                from, term.next(), LogPosition.ORIGIN, entries, LogIndex.of(2), 1, 0),
            new PeerMessage.OtherGroup(from))
        .stream()
        .map(message -> new PeerEnvelope(GROUP, message))
        .toList();
  }
}
