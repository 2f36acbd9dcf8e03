package io.pekkoraft.internal.core.raft.rules.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.settings.SessionLimits;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable.SessionDecision;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SessionTableFormatTest {
  private static final SessionLimits LIMITS = new SessionLimits(1000, 5, 300, 16);

  /** The result of {@link #encoded}. In CBOR, 9f begins a record and ff ends it. */
  private static final String GOLDEN =
      "03 9f 1828" // format version, clock
          + " 9f 1903e8 05 19012c 10 ff" // limits
          + " 82 9f 04 14 01 80 ff" // two sessions; id, last use, lowest unanswered, no replies
          + " 9f 03 1828 02 82" // id, last use, lowest unanswered, two replies
          + " 420708 40 ff ff"; // the content of each reply

  @Test
  @DisplayName("the binary format is unchanged")
  void layout() {
    assertThat(HexFormat.of().formatHex(encoded())).isEqualTo(GOLDEN.replace(" ", ""));
  }

  @Test
  @DisplayName("a decoded table behaves like the original")
  void roundTrip() {
    var decoded = SessionTable.decode(Bytes.wrap(encoded()));
    assertThat(decoded.encode()).isEqualTo(Bytes.wrap(encoded()));
    assertThat(decoded.clock()).isEqualTo(40);
    assertThat(decoded.limits()).isEqualTo(LIMITS);
    assertThat(decoded.replyBytes()).isEqualTo(2 * 64 + 2); // 2 replies: overhead and content

    var number = new SerialNumber(SessionId.of(3), 2, 2);
    assertThat(decoded.decide(number, 0).reply()).isEqualTo(Bytes.wrap(new byte[] {7, 8}));

    decoded.advance(1020);
    assertThat(decoded.size()).isEqualTo(1);
  }

  @Test
  @DisplayName("an empty table can be encoded and decoded")
  void empty() {
    var emptyTable = new SessionTable().encode();
    assertThat(SessionTable.decode(emptyTable).encode()).isEqualTo(emptyTable);
  }

  @Test
  @DisplayName("a table that is truncated or has trailing bytes is rejected")
  void truncated() {
    for (var length = 0; length <= encoded().length + 1; length++) {
      if (length != encoded().length) {
        assertRejected(Arrays.copyOf(encoded(), length), "");
      }
    }
  }

  @Test
  @DisplayName("a table with an invalid value in a field is rejected")
  void invalidValues() {
    assertRejected(with("03 9f", "02 9f"), "format version 2, but this peer supports only 3");
    assertRejected(with("9f 1828", "9f 20"), "has a negative clock: -1.");
    assertRejected(with("9f 1828", "9f 1827"), "out of order");
    assertRejected(with(" 05 ", " 01 "), "number of sessions: 2");
    assertRejected(with("19012c", "1881"), "has 130 bytes of replies, more than its limit of 129.");
    assertRejected(with("04 14", "00 14"), "must be at least 1");
    assertRejected(with("04 14", "03 14"), "contains session 3 twice.");
    assertRejected(with("04 14", "04 1829"), "out of order");
    assertRejected(with("03 1828", "03 13"), "out of order");
    assertRejected(with("14 01", "14 00"), "lowest unanswered sequence number: 0");
    assertRejected(with("02 82", "1b7ffffffffffffffe 82"), "too many replies");
    assertRejected(with("01 80", "01 f6"), "truncated or damaged");
    assertRejected(with("01 80", "01 81f6"), "truncated or damaged");
    assertRejected(with("420708", "5a7fffffff"), "truncated or damaged");
    assertRejected(with("420708", "5affffffff"), "truncated or damaged");
  }

  @Test
  @DisplayName("invalid limits are reported as damage of the table, not as a wrong setting")
  void invalidLimits() {
    for (var damaged :
        List.of(with("1903e8", "00"), with("1903e8", "3b7fffffffffffffff"), with("19012c", "20"))) {
      assertThatThrownBy(() -> SessionTable.decode(Bytes.wrap(damaged)))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageStartingWith("The session table has invalid limits")
          .hasMessageNotContaining("pekko-raft.")
          .hasNoCause();
    }
  }

  /**
   * A table with two sessions. Session 4 was last used at 20 ms and has no replies. Session 3 was
   * last used at 40 ms and has replies for the sequence numbers 2 and 3.
   */
  private static byte[] encoded() {
    var sessions = new SessionTable();
    var session3 = SessionId.of(3);
    sessions.open(session3, LIMITS, 10);
    sessions.open(SessionId.of(4), LIMITS, 20);
    apply(sessions, new SerialNumber(session3, 2, 2), new byte[] {7, 8});
    apply(sessions, new SerialNumber(session3, 3, 2), new byte[0]);
    return sessions.encode().array();
  }

  private static void apply(SessionTable sessions, SerialNumber number, byte[] reply) {
    assertThat(sessions.decide(number, 40).kind()).isEqualTo(SessionDecision.Kind.APPLY);
    sessions.applied(number, Bytes.wrap(reply));
  }

  private static void assertRejected(byte[] bytes, String message) {
    assertThatThrownBy(
            () -> SessionTable.decode(Bytes.wrap(bytes)), "%s bytes: %s", bytes.length, message)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  /** The encoded table, with one part replaced. */
  private static byte[] with(String part, String replacement) {
    assertThat(GOLDEN).containsOnlyOnce(part);
    return HexFormat.of().parseHex(GOLDEN.replace(part, replacement).replace(" ", ""));
  }
}
