package io.pekkoraft.internal.core.raft.persistence;

import static io.pekkoraft.internal.core.raft.persistence.StagedEventsTest.appended;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LogTruncated;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link PeerEventWriter} combines a peer's events (the changes of its term, vote and
 * log) into writes, and when it considers them durable. Each test starts with a log on disk that
 * ends at index 5. The events are numbered from 1, and a write and its confirmation carry the
 * number of the write's last event.
 */
class PeerEventWriterTest {
  private static final long MAX_WRITE_BYTES = 1000;

  private final TestInbox<PeerPersistence.Command> persistence = TestInbox.create();
  private final PeerEventWriter writer =
      new PeerEventWriter(persistence.getRef(), MAX_WRITE_BYTES, LogIndex.of(5), () -> 0);

  @Test
  @DisplayName("events that are staged during a write are sent when that write is confirmed")
  void oneWriteInProgress() {
    writer.stage(appended(6, 2));
    writer.flush();
    writer.stage(appended(8, 1));
    writer.flush();
    assertThat(persistence.getAllReceived())
        .containsExactly(new PeerPersistence.Write(1, List.of(appended(6, 2))));

    writer.stored(1);
    assertThat(persistence.getAllReceived())
        .containsExactly(new PeerPersistence.Write(2, List.of(appended(8, 1))));
  }

  @Test
  @DisplayName("an event is durable when its write is confirmed")
  void durableAfterConfirmation() {
    assertThat(writer.isDurable(writer.lastStagedEvent())).isTrue();

    writer.stage(appended(6, 2));
    writer.flush();
    assertThat(writer.lastStagedEvent()).isEqualTo(1);
    assertThat(writer.isDurable(1)).isFalse();
    assertThat(writer.durableIndex()).isEqualTo(LogIndex.of(5));

    writer.stored(1);
    assertThat(writer.isDurable(1)).isTrue();
    assertThat(writer.durableIndex()).isEqualTo(LogIndex.of(7));
  }

  @Test
  @DisplayName("entries that are truncated while they are being written do not become durable")
  void truncatedDuringTheWrite() {
    writer.stage(appended(6, 3));
    writer.flush();

    writer.stage(new LogTruncated(LogIndex.of(7)));
    assertThat(writer.durableIndex()).isEqualTo(LogIndex.of(5));
    writer.stored(1);
    assertThat(writer.durableIndex()).isEqualTo(LogIndex.of(6));
  }

  @Test
  @DisplayName("a confirmation that does not match the last write is an error")
  void unexpectedConfirmation() {
    writer.stage(appended(6, 1));
    writer.flush();
    assertThatThrownBy(() -> writer.stored(7)).isInstanceOf(IllegalStateException.class);
  }
}
