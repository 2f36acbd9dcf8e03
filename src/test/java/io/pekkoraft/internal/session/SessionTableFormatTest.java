package io.pekkoraft.internal.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Bytes;
import io.pekkoraft.SerialNumber;
import io.pekkoraft.SessionId;
import io.pekkoraft.SessionLimits;
import io.pekkoraft.internal.session.SessionTable.SessionDecision;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SessionTableFormatTest {
  private static final SessionLimits LIMITS = new SessionLimits(1000, 5, 300, 16);

  // Offsets in the encoded table.
  private static final int VERSION = 0;
  private static final int CLOCK = 1;
  private static final int EXPIRE_AFTER = 9;
  private static final int MAX_TOTAL_REPLY_BYTES = 21;
  private static final int SESSION_COUNT = 33;
  private static final int FIRST_SESSION = 37;

  // Offsets in a session, which begins with its id.
  private static final int LAST_USED = 8;
  private static final int LOWEST_UNANSWERED = 16;
  private static final int REPLY_COUNT = 24;
  private static final int REPLIES = 28;

  /** The first session has no replies. */
  private static final int SECOND_SESSION = FIRST_SESSION + REPLIES;

  private static final int REPLY_OFFSET = SECOND_SESSION + REPLIES;
  private static final int REPLY_SIZE = REPLY_OFFSET + 4;

  @Test
  @DisplayName("the binary format is unchanged")
  void layout() {
    var expected =
        ByteBuffer.allocate(REPLY_OFFSET + 8 + 2 + 8)
            .put((byte) 1) // version
            .putLong(40) // clock
            .putLong(1000) // expire after
            .putInt(5) // max sessions
            .putLong(300) // max total reply size
            .putInt(16) // max in flight
            .putInt(2) // sessions
            .putLong(4) // id
            .putLong(20) // last used
            .putLong(1) // lowest unanswered
            .putInt(0) // replies
            .putLong(3) // id
            .putLong(40) // last used
            .putLong(2) // lowest unanswered
            .putInt(2) // replies
            .putInt(0) // offset of the reply
            .putInt(2) // size
            .put(new byte[] {7, 8})
            .putInt(3) // offset of the reply
            .putInt(0); // size
    assertThat(encoded()).isEqualTo(expected.array());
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
    assertThat(emptyTable.size()).isEqualTo(FIRST_SESSION);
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
    assertRejected(withByte(VERSION, (byte) 2), "format version 2, but this peer supports only 1");
    assertRejected(withLong(CLOCK, -1), "has a negative clock: -1.");
    assertRejected(withLong(CLOCK, 39), "out of order");
    assertRejected(withInt(SESSION_COUNT, -1), "number of sessions: -1");
    assertRejected(withInt(SESSION_COUNT, 6), "number of sessions: 6");
    assertRejected(
        withLong(MAX_TOTAL_REPLY_BYTES, 129),
        "has 130 bytes of replies, more than its limit of 129.");
    assertRejected(withLong(FIRST_SESSION, 0), "must be at least 1");
    assertRejected(withLong(FIRST_SESSION, 3), "contains session 3 twice.");
    assertRejected(withLong(FIRST_SESSION + LAST_USED, 41), "out of order");
    assertRejected(withLong(SECOND_SESSION + LAST_USED, 19), "out of order");
    assertRejected(
        withLong(FIRST_SESSION + LOWEST_UNANSWERED, 0), "lowest unanswered sequence number: 0");
    assertRejected(withLong(SECOND_SESSION + LOWEST_UNANSWERED, Long.MAX_VALUE - 2), "overflows");
    assertRejected(withInt(FIRST_SESSION + REPLY_COUNT, -1), "number of replies: -1");
    assertRejected(withInt(REPLY_OFFSET, 4), "invalid offset: 3");
    assertRejected(withInt(REPLY_OFFSET, 1 << 16), "invalid offset: 65536");
    assertRejected(withInt(REPLY_SIZE, Integer.MAX_VALUE), "invalid size");
    assertRejected(withInt(REPLY_SIZE, -1), "invalid size");
  }

  @Test
  @DisplayName("invalid limits are reported as damage of the table, not as a wrong setting")
  void invalidLimits() {
    for (var damaged :
        List.of(
            withLong(EXPIRE_AFTER, 0),
            withLong(EXPIRE_AFTER, Long.MIN_VALUE),
            withLong(MAX_TOTAL_REPLY_BYTES, -1))) {
      assertThatThrownBy(() -> SessionTable.decode(Bytes.wrap(damaged)))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageStartingWith("The session table has invalid limits")
          .hasMessageNotContaining("pekko-raft.")
          .hasNoCause();
    }
  }

  /**
   * A table with two sessions. Session 4 was last used at 20 ms and has no replies. Session 3 was
   * last used at 40 ms and has replies for the sequence numbers 2 and 5.
   */
  private static byte[] encoded() {
    var sessions = new SessionTable();
    var session3 = SessionId.of(3);
    sessions.open(session3, LIMITS, 10);
    sessions.open(SessionId.of(4), LIMITS, 20);
    apply(sessions, new SerialNumber(session3, 5, 2), new byte[0]);
    apply(sessions, new SerialNumber(session3, 2, 1), new byte[] {7, 8});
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

  private static byte[] withByte(int at, byte value) {
    return ByteBuffer.wrap(encoded()).put(at, value).array();
  }

  private static byte[] withInt(int at, int value) {
    return ByteBuffer.wrap(encoded()).putInt(at, value).array();
  }

  private static byte[] withLong(int at, long value) {
    return ByteBuffer.wrap(encoded()).putLong(at, value).array();
  }
}
