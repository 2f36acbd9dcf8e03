package io.pekkoraft.internal.core.raft.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.apply.KnownDifferences;
import io.pekkoraft.internal.core.raft.rules.apply.NotificationBuffer;
import io.pekkoraft.internal.core.raft.rules.apply.PublishedValues;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.internal.core.raft.rules.apply.StateQuarantine;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.rules.time.Timer;
import io.pekkoraft.internal.core.raft.rules.time.TimerTable;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SnapshotContentTest {
  private static final int VERSION_OFFSET = 0;

  /** The offset of the highest byte of the session table's size. */
  private static final int SESSIONS_SIZE_OFFSET = 1;

  private static final Bytes SESSIONS = Bytes.wrap(new byte[] {7, 8, 9});
  private static final Timer TIMER =
      new Timer("t", LogIndex.of(4), 300, Bytes.wrap(new byte[] {1}));
  private static final Timer AT_INSTANT =
      new Timer("u", LogIndex.of(5), Timer.Clock.WALL, -7, Bytes.wrap(new byte[] {2}));
  private static final RuntimeState RUNTIME =
      RuntimeState.INITIAL
          .withTimers(TimerTable.EMPTY.with(TIMER).with(AT_INSTANT))
          .withVersion(2)
          .withLegacyRules(true);

  private static final SnapshotFormat<Object> FORMAT =
      new SnapshotFormat<>() {
        @Override
        public void write(Object state, OutputStream out) throws IOException {
          new DataOutputStream(out).writeUTF((String) state);
        }

        @Override
        public Object read(InputStream in) throws IOException {
          return new DataInputStream(in).readUTF();
        }
      };

  private static byte[] validContent() throws IOException {
    var out = new ByteArrayOutputStream();
    SnapshotContent.write(
        new CapturedState(
            new LogPosition(Term.of(1), LogIndex.of(5)), "the state", SESSIONS, RUNTIME),
        FORMAT,
        out);
    return out.toByteArray();
  }

  @Test
  @DisplayName("sessions and state can be read back")
  void roundTrip() throws IOException {
    var state = SnapshotContent.read(FORMAT, 2, new ByteArrayInputStream(validContent()));
    assertThat(state.machineState()).isEqualTo("the state");
    assertThat(state.sessions()).isEqualTo(SESSIONS);
    assertThat(state.runtime().hasLegacyRules()).isTrue();
    assertThat(state.runtime().timers()).containsExactly(TIMER, AT_INSTANT);
    assertThat(state.runtime().version()).isEqualTo(2);
  }

  @Test
  @DisplayName("a snapshot has the layout of 0.4.0 until its group is finalized")
  void layoutFollowsFormatVersion() throws IOException {
    assertThat(validContent()[VERSION_OFFSET]).isEqualTo((byte) 3);

    var out = new ByteArrayOutputStream();
    var finalized = RUNTIME.withFormatVersion(FormatVersions.OF_0_5_0);
    SnapshotContent.write(
        new CapturedState(LogPosition.ORIGIN, "x", SESSIONS, finalized), FORMAT, out);

    assertThat(out.toByteArray()[VERSION_OFFSET]).isEqualTo((byte) 4);
    var state = SnapshotContent.read(FORMAT, 2, new ByteArrayInputStream(out.toByteArray()));
    assertThat(state.runtime().formatVersion()).isEqualTo(FormatVersions.OF_0_5_0);
    assertThat(state.machineState()).isEqualTo("x");
  }

  @Test
  @DisplayName("truncated content is an error, wherever it ends")
  void rejectsTruncatedContent() throws IOException {
    var whole = validContent();
    for (var length = 0; length < whole.length; length++) {
      var truncated = new ByteArrayInputStream(Arrays.copyOf(whole, length));
      assertThatThrownBy(
              () -> SnapshotContent.read(FORMAT, 2, truncated), "the first %d bytes", length)
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  @DisplayName("the error for an unknown format version names that version")
  void unknownVersion() throws IOException {
    var newer = validContent();
    newer[VERSION_OFFSET] = 99;
    assertThatThrownBy(() -> SnapshotContent.read(FORMAT, 2, new ByteArrayInputStream(newer)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("version 99");
  }

  @Test
  @DisplayName("a negative or too large size of the session table is an error")
  void invalidSize() throws IOException {
    for (var highestByte : new byte[] {(byte) 0x7f, (byte) 0xff}) {
      var invalid = validContent();
      invalid[SESSIONS_SIZE_OFFSET] = highestByte;
      assertThatThrownBy(() -> SnapshotContent.read(FORMAT, 2, new ByteArrayInputStream(invalid)))
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  @DisplayName("a peer does not read the state of a newer state machine")
  void newerMachine() {
    assertThatThrownBy(
            () -> SnapshotContent.read(FORMAT, 1, new ByteArrayInputStream(validContent())))
        .hasMessageContainingAll("uses version 2", "has only version 1");
  }

  @Test
  @DisplayName("the copy for a restored group keeps state, timers and version, but no session")
  void restoredCopy() throws IOException {
    var copy = new ByteArrayOutputStream();
    SnapshotContent.copyAsRestored(
        new ByteArrayInputStream(validContent()), Optional.of(LogIndex.of(99)), copy);

    var state = SnapshotContent.read(FORMAT, 2, new ByteArrayInputStream(copy.toByteArray()));
    assertThat(state.machineState()).isEqualTo("the state");
    assertThat(state.runtime().timers()).containsExactly(TIMER, AT_INSTANT);
    assertThat(state.runtime().version()).isEqualTo(2);
    assertThat(state.runtime().restoredAt()).isEqualTo(LogIndex.of(99));
    assertThat(SessionTable.decode(state.sessions()).size()).isZero();
  }

  @Test
  @DisplayName(
      "a snapshot keeps the known differences between states, and its restored copy does not")
  void differences() throws IOException {
    var quarantine =
        new StateQuarantine(
            StateQuarantine.Cause.OUTVOTED, LogIndex.of(3), LogIndex.of(5), LogIndex.of(4));
    var outvoted = new KnownDifferences.Outvoted(PeerId.of("p1"), LogIndex.of(3), LogIndex.of(5));
    var known = new KnownDifferences(List.of(outvoted), Optional.of(quarantine));
    var runtime = RuntimeState.INITIAL.withFormatVersion(10).withDifferences(known);
    var content = new ByteArrayOutputStream();
    SnapshotContent.write(
        new Applier.CapturedState(
            LogPosition.ORIGIN, "the state", new SessionTable().encode(), runtime),
        FORMAT,
        content);
    var copy = new ByteArrayOutputStream();

    SnapshotContent.copyAsRestored(
        new ByteArrayInputStream(content.toByteArray()), Optional.empty(), copy);

    assertThat(
            SnapshotContent.read(FORMAT, 2, new ByteArrayInputStream(content.toByteArray()))
                .runtime()
                .differences())
        .isEqualTo(known);
    assertThat(
            SnapshotContent.read(FORMAT, 2, new ByteArrayInputStream(copy.toByteArray()))
                .runtime()
                .differences())
        .isEqualTo(KnownDifferences.NONE);
  }

  @Test
  @DisplayName("a backup reads a snapshot without published values and sessions, in any chunks")
  void forBackup() throws IOException {
    var value = new PublishedValues(LogIndex.of(3), List.of("key"), SESSIONS, Optional.empty());
    var runtime = RUNTIME.withFormatVersion(10);
    var snapshot =
        contentWith(
            SESSIONS,
            runtime.withNotifications(
                NotificationBuffer.of(LogIndex.ZERO, LogIndex.ZERO, List.of(), List.of(value))));
    var expected =
        contentWith(
            new SessionTable().encode(),
            runtime.withNotifications(NotificationBuffer.startingAfter(LogIndex.of(3))));
    var file =
        new SnapshotStorage.OpenSnapshot() {
          @Override
          public Bytes read(long offset, int maxBytes) {
            var from = (int) Math.min(offset, snapshot.length);
            return new Bytes(snapshot, from, Math.min(maxBytes, snapshot.length - from));
          }

          @Override
          public void close() {}
        };

    var backup = SnapshotForBackup.of(file, snapshot.length);

    assertThat(backup.length()).isEqualTo(expected.length);
    for (var chunk = 1; chunk <= expected.length + 1; chunk++) {
      var read = new ByteArrayOutputStream();
      for (var offset = 0; offset <= expected.length; offset += chunk) {
        read.write(backup.read(offset, chunk).toArray());
      }
      assertThat(read.toByteArray()).isEqualTo(expected);
    }
  }

  private static byte[] contentWith(Bytes sessions, RuntimeState runtime) throws IOException {
    var out = new ByteArrayOutputStream();
    SnapshotContent.write(
        new CapturedState(LogPosition.ORIGIN, "the state", sessions, runtime), FORMAT, out);
    return out.toByteArray();
  }

  @Test
  @DisplayName("the copy of a final snapshot keeps the index of an earlier restore, and the timers")
  void copyOfFinalSnapshot() throws IOException {
    var restored = new ByteArrayOutputStream();
    SnapshotContent.copyAsRestored(
        new ByteArrayInputStream(validContent()), Optional.of(LogIndex.of(99)), restored);
    var copy = new ByteArrayOutputStream();

    SnapshotContent.copyAsRestored(
        new ByteArrayInputStream(restored.toByteArray()), Optional.empty(), copy);

    var state = SnapshotContent.read(FORMAT, 2, new ByteArrayInputStream(copy.toByteArray()));
    assertThat(state.runtime().restoredAt()).isEqualTo(LogIndex.of(99));
    assertThat(state.runtime().timers()).containsExactly(TIMER, AT_INSTANT);
  }
}
