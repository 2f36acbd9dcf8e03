package io.pekkoraft.internal.core.raft.persistence;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.Collections;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PageReaderTest {
  @Test
  @DisplayName("§5.3 entries that were appended again replace the truncated ones in a page")
  void truncatedEntries() {
    var peer = TestInbox.<SelfMessage>create();
    var page = new RetainedLog.Location(1, 3, LogPosition.ORIGIN, LogIndex.of(3));
    var reader = new PageReader(7, page, peer.getRef());

    reader.onEvent(1, appended(1, 4, Term.of(1)));
    reader.onEvent(2, new PeerEvent.LogTruncated(LogIndex.of(2)));
    reader.onEvent(3, appended(2, 2, Term.of(2)));
    reader.onCompleted();

    assertThat(peer.receiveMessage())
        .isInstanceOfSatisfying(
            SelfMessage.EntriesRead.class,
            read ->
                assertThat(read.entries())
                    .extracting(entry -> entry.term().value())
                    .containsExactly(1L, 2L, 2L));
  }

  private static PeerEvent appended(long first, int count, Term term) {
    var entry = LogEntry.command(term, Bytes.wrap(new byte[] {1}));
    return new PeerEvent.EntriesAppended(
        LogIndex.of(first), EntryBatch.pack(Collections.nCopies(count, entry)));
  }
}
