package io.pekkoraft.internal.core.raft.rules.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Term;
import io.pekkoraft.internal.core.common.settings.SessionLimits;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class SessionEntryFormatTest {
  private static final Term TERM = Term.of(7);
  private static final SessionId SESSION = SessionId.of(3);

  /**
   * A session entry and its expected encoding in a batch of entries: term, kind, size and payload.
   */
  private record Golden(SessionEntry entry, String hex) {
    @Override
    public String toString() {
      return entry.toString();
    }
  }

  static Stream<Golden> golden() {
    return Stream.of(
        new Golden(
            new SessionEntry.Open(SESSION, new SessionLimits(600_000, 10_000, 1 << 26, 1024)),
            "0000000000000007 03 00000021 02 0000000000000003"
                + " 00000000000927c0 00002710 0000000004000000 00000400"),
        new Golden(
            new SessionEntry.Command(
                new SerialNumber(SESSION, 9, 5), Bytes.wrap(new byte[] {1, 2})),
            "0000000000000007 04 0000001b 02"
                + " 0000000000000003 0000000000000009 0000000000000005 0102"),
        new Golden(
            new SessionEntry.KeepAlive(SESSION, 5),
            "0000000000000007 05 00000011 02 0000000000000003 0000000000000005"),
        new Golden(
            new SessionEntry.Close(SESSION), "0000000000000007 06 00000009 02 0000000000000003"));
  }

  @ParameterizedTest
  @MethodSource("golden")
  @DisplayName("the binary format is unchanged, and encoded entries can be decoded")
  void formatIsUnchanged(Golden golden) {
    var packed = Bytes.wrap(HexFormat.of().parseHex(golden.hex().replace(" ", "")));
    assertThat(EntryBatch.of(golden.entry().toLogEntry(TERM)).packed()).isEqualTo(packed);
    assertThat(SessionEntry.of(EntryBatch.unpack(packed).entries().get(0)))
        .isEqualTo(golden.entry());
  }

  @ParameterizedTest
  @MethodSource("golden")
  @DisplayName("a payload that is truncated or has trailing bytes is rejected")
  void malformedPayload(Golden golden) {
    var entry = golden.entry().toLogEntry(TERM);
    var bytes = entry.payload().array();
    var isCommand = entry.kind() == LogEntry.Kind.SESSION_COMMAND;
    // The command (2 bytes here) has no length field, so the format can't detect that the command
    // is too short or too long.
    for (var length = 0; length < bytes.length - (isCommand ? 2 : 0); length++) {
      assertRejected(entry.kind(), Arrays.copyOf(bytes, length), "truncated");
    }
    if (!isCommand) {
      assertRejected(entry.kind(), Arrays.copyOf(bytes, bytes.length + 1), "unexpected bytes");
    }
  }

  @ParameterizedTest
  @MethodSource("golden")
  @DisplayName("a payload with an unknown format version is rejected")
  void unknownVersion(Golden golden) {
    var entry = golden.entry().toLogEntry(TERM);
    var bytes = entry.payload().array();
    bytes[0] = 3;

    assertRejected(entry.kind(), bytes, "format version 3, but this peer supports only 2");
  }

  @Test
  @DisplayName("an entry with an invalid session id or sequence number is rejected")
  void invalidValues() {
    assertRejected(
        LogEntry.Kind.CLOSE_SESSION, payload("02 0000000000000000"), "must be at least 1");
    assertRejected(
        LogEntry.Kind.KEEP_ALIVE,
        payload("02 0000000000000003 7fffffffffffffff"),
        "must be from 1");
    assertRejected(
        LogEntry.Kind.SESSION_COMMAND,
        payload("02 0000000000000003 0000000000000002 0000000000000003"),
        "lowestUnanswered");
  }

  @Test
  @DisplayName("a log entry of another kind can't be decoded as a session entry")
  void otherKind() {
    assertRejected(LogEntry.Kind.COMMAND, payload("02"), "not about a session");
  }

  @Test
  @DisplayName("invalid limits are reported as damage of the entry, not as a wrong setting")
  void invalidLimits() {
    assertRejected(
        LogEntry.Kind.OPEN_SESSION,
        payload("02 0000000000000003" + " 0000000000000001 00000000 0000000000000002 00000003"),
        "An entry of kind OPEN_SESSION has invalid limits: expiry after 1 ms, 0 sessions, 2 bytes"
            + " of replies, 3 commands in flight.");
  }

  private static byte[] payload(String hex) {
    return HexFormat.of().parseHex(hex.replace(" ", ""));
  }

  private static void assertRejected(LogEntry.Kind kind, byte[] payload, String message) {
    var entry = new LogEntry(TERM, kind, Bytes.wrap(payload));
    assertThatThrownBy(() -> SessionEntry.of(entry))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }
}
