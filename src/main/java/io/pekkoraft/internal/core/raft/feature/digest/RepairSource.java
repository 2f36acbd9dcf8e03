package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.StateQuarantine;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import java.util.Optional;

/** The payload of a {@code STATE_REPAIR} entry: the peer whose state replaces all other states. */
record RepairSource(StateHolder source) {
  static RepairSource of(LogEntry entry) {
    return RaftCbor.read(entry.payload(), RepairSource.class);
  }

  LogEntry toEntry(Term term) {
    return new LogEntry(term, LogEntry.Kind.STATE_REPAIR, Bytes.wrap(RaftCbor.write(this)));
  }

  /** Returns the quarantine of a peer that applies this entry at {@code index}. */
  Optional<StateQuarantine> quarantineOf(StateHolder peer, LogIndex index) {
    return source.equals(peer)
        ? Optional.empty()
        : Optional.of(
            new StateQuarantine(
                StateQuarantine.Cause.SUPERSEDED, LogIndex.ZERO, index, LogIndex.ZERO));
  }
}
