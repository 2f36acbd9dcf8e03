package io.pekkoraft.internal.core.raft.protocol;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PeerMessageTest {
  private static void assertRejected(LogEntry entry, String reason) {
    var entries = EntryBatch.of(entry);
    assertThatThrownBy(() ->
            new AppendEntries(
                PeerId.of("p1"), Term.of(1), LogPosition.ORIGIN, entries, LogIndex.ZERO, 0, 0))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(reason);
  }

  @Test
  @DisplayName("an AppendEntries can't be created with entries of a newer term than its own")
  void newerTerm() {
    assertRejected(LogEntry.noOp(Term.of(2)), "entries of the terms 2 to 2");
  }

  @Test
  @DisplayName("an AppendEntries can't be created with a malformed configuration entry")
  void malformedConfiguration() {
    assertRejected(
        LogEntry.configuration(Term.of(1), Bytes.wrap(new byte[] {2, 1})),
        "The configuration of 2 bytes is truncated or damaged");
  }
}
