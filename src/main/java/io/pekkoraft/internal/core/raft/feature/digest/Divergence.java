package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.KnownDifferences;
import io.pekkoraft.internal.core.raft.rules.apply.StateQuarantine;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import java.util.List;
import java.util.Optional;

/**
 * The payload of a {@code DIVERGENCE} entry: the result of a comparison that found different
 * states.
 *
 * @param outvoted the peers that are outside an agreeing majority of the voters
 * @param equalAt the last index at which these peers are known to have agreed with the leader, or 0
 * @param differentAt the index at which the states were compared
 */
record Divergence(
    List<StateHolder> outvoted, boolean hasMajority, LogIndex equalAt, LogIndex differentAt) {
  static Divergence of(LogEntry entry) {
    return RaftCbor.read(entry.payload(), Divergence.class);
  }

  LogEntry toEntry(Term term) {
    return new LogEntry(term, LogEntry.Kind.DIVERGENCE, Bytes.wrap(RaftCbor.write(this)));
  }

  /** Returns what {@code peer} knows after it has applied this entry. */
  KnownDifferences addTo(KnownDifferences known, StateHolder peer, LogIndex answeredThrough) {
    var peers =
        outvoted.stream().map(it -> new KnownDifferences.Outvoted(it.peer(), equalAt, differentAt));
    return known.plus(peers.toList(), quarantineOf(peer, answeredThrough));
  }

  Optional<StateQuarantine> quarantineOf(StateHolder peer, LogIndex answeredThrough) {
    var cause = hasMajority ? StateQuarantine.Cause.OUTVOTED : StateQuarantine.Cause.NO_MAJORITY;
    return outvoted.contains(peer)
        ? Optional.of(new StateQuarantine(cause, equalAt, differentAt, answeredThrough))
        : Optional.empty();
  }
}
