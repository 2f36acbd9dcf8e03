package io.pekkoraft.tool.cli;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.persistence.RecoveredState;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.store.replica.ReplicaSerializer;
import java.util.Optional;

/**
 * Replays the journal events of one peer without starting the peer, and checks them with the same
 * rules as the peer's own recovery. The events record the changes of the peer's term, vote and Raft
 * log. {@link DataVerifier} uses one instance for each peer. The payloads of the log entries are
 * not kept in memory, and are read only to compute {@link Summary#lastBatch}.
 */
final class JournalVerifier {
  private final RecoveredState state = new RecoveredState();
  private long lastBatch;

  /**
   * A summary of the state that a peer would recover from the journal.
   *
   * @param snapshot the snapshot that the peer would load, or empty if the peer has no snapshot
   * @param base the position before the first entry of the log
   * @param last the position of the last entry, or {@code base} if the log has no entries
   * @param isComplete false if the journal has recorded that the peer may have lost writes, and the
   *     peer has not been repaired yet
   * @param lastBatch the highest batch number in any entry that the journal contains, or 0 if the
   *     journal contains no batch. Only the groups of the event store (this library's storage for
   *     Pekko Persistence) replicate their writes as numbered batches. {@link EventStoreVerifier}
   *     uses this number to check the peer's copy of the event store
   */
  record Summary(
      Optional<PeerIdentity> identity,
      Term term,
      Optional<PeerId> votedFor,
      Optional<SnapshotMeta> snapshot,
      LogPosition base,
      LogPosition last,
      boolean isComplete,
      long lastBatch) {}

  /**
   * Applies the next event of the peer's journal.
   *
   * @throws IllegalStateException if the event contradicts the previous events. The verifier must
   *     not be used after this exception
   */
  void apply(PeerEvent event) {
    if (event instanceof EntriesAppended appended) {
      for (var entry : appended.entries()) {
        ReplicaSerializer.batchIn(entry)
            .ifPresent(batch -> lastBatch = Math.max(lastBatch, batch.number()));
      }
      state.apply(withoutPayloads(appended));
    } else {
      state.apply(event);
    }
  }

  private static EntriesAppended withoutPayloads(EntriesAppended appended) {
    var emptyEntries =
        appended.entries().entries().stream()
            .map(entry -> new LogEntry(entry.term(), entry.kind(), Bytes.EMPTY))
            .toList();
    return new EntriesAppended(appended.first(), EntryBatch.pack(emptyEntries));
  }

  /**
   * Checks the log as a whole, and returns the summary. This method must be called only once, after
   * the last event has been applied.
   *
   * @param journalLoss a number that identifies the last loss of acknowledged writes that the
   *     journal has recorded, or 0 if it has recorded no loss (see {@link PeerPersistence#factory})
   * @throws IllegalStateException if the beginning of the log is missing, if the terms of the
   *     entries decrease (§5.3), or if an entry has a later term than the peer's current term
   */
  Summary summary(long journalLoss) {
    var recovered = state.toRecovered(journalLoss);
    var term = recovered.base().term();
    var index = recovered.base().index();
    for (var entry : recovered.entries()) {
      index = index.next();
      if (term.isNewerThan(entry.term())) {
        throw termDecreases(term, new LogPosition(entry.term(), index));
      }
      term = entry.term();
    }
    if (term.isNewerThan(recovered.term())) {
      throw new IllegalStateException(
          "The log ends in term " + term + ", but the peer's term is only " + recovered.term());
    }
    return new Summary(
        recovered.identity(),
        recovered.term(),
        recovered.votedFor(),
        recovered.snapshot(),
        recovered.base(),
        new LogPosition(term, index),
        recovered.isComplete(),
        lastBatch);
  }

  private static IllegalStateException termDecreases(Term previous, LogPosition entry) {
    return new IllegalStateException(
        "The term of the log's entries decreases from "
            + previous
            + " to "
            + entry.term()
            + " at index "
            + entry.index());
  }
}
