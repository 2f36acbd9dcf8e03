package io.pekkoraft.internal.core.raft.rules.session;

import static io.pekkoraft.internal.core.raft.rules.session.SerialNumberBuilder.serial;
import static io.pekkoraft.internal.core.raft.rules.session.SessionTable.SessionDecision.Kind.ALREADY_APPLIED;
import static io.pekkoraft.internal.core.raft.rules.session.SessionTable.SessionDecision.Kind.APPLY;
import static io.pekkoraft.internal.core.raft.rules.session.SessionTable.SessionDecision.Kind.EXPIRED;
import static io.pekkoraft.internal.core.raft.rules.session.SessionTable.SessionDecision.Kind.OUT_OF_ORDER;
import static io.pekkoraft.internal.core.raft.rules.session.SessionTable.SessionDecision.Kind.REPLY_DISCARDED;
import static io.pekkoraft.internal.core.raft.rules.session.SessionTable.SessionDecision.Kind.TOO_FAR_AHEAD;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.settings.SessionLimits;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.session.SessionEntry.KeepAlive;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable.SessionDecision;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SessionTableTest {
  /** A session expires after 1000 ms without use, and may have 16 commands in flight. */
  private static final SessionLimits GENEROUS_LIMITS = new SessionLimits(1000, 100, 100_000, 16);

  /** The size of a cached reply such as "1/1": 64 bytes of overhead and 3 bytes of content. */
  private static final int REPLY_BYTES = 64 + 3;

  private final SessionTable sessions = new SessionTable();

  @Test
  @DisplayName("thesis §6.3 a command is applied once and then answered with the cached reply")
  void appliesOnce() {
    var a = open(1, ofMillis(0));

    assertThat(send(serial(a, 1).lowestUnanswered(1), ofMillis(10)).kind()).isEqualTo(APPLY);
    assertThat(send(serial(a, 1).lowestUnanswered(1), ofMillis(20)))
        .isEqualTo(SessionDecision.alreadyApplied(bytes("1/1")));
    assertThat(send(serial(a, 1).lowestUnanswered(1), ofMillis(30)).kind())
        .isEqualTo(ALREADY_APPLIED);
  }

  @Test
  @DisplayName("a command is applied only after its predecessor")
  void inOrder() {
    var a = open(1, ofMillis(0));

    assertThat(send(serial(a, 2).lowestUnanswered(1), ofMillis(0)).kind()).isEqualTo(OUT_OF_ORDER);
    assertThat(send(serial(a, 1).lowestUnanswered(1), ofMillis(0)).kind()).isEqualTo(APPLY);
    assertThat(send(serial(a, 3).lowestUnanswered(1), ofMillis(0)).kind()).isEqualTo(OUT_OF_ORDER);
    assertThat(send(serial(a, 2).lowestUnanswered(1), ofMillis(0)).kind()).isEqualTo(APPLY);
    assertThat(send(serial(a, 3).lowestUnanswered(1), ofMillis(0)).kind()).isEqualTo(APPLY);
  }

  @Test
  @DisplayName("a command that its client has given up is skipped, and is never applied afterwards")
  void givenUp() {
    var a = open(1, ofMillis(0));

    assertThat(send(serial(a, 2).lowestUnanswered(2), ofMillis(0)).kind()).isEqualTo(APPLY);
    assertThat(send(serial(a, 1).lowestUnanswered(1), ofMillis(0)).kind())
        .isEqualTo(REPLY_DISCARDED);
  }

  @Test
  @DisplayName(
      "thesis §6.3 replies that the client has received are discarded, and late copies are not"
          + " applied")
  void discardsReceivedReplies() {
    var a = open(1, ofMillis(0));
    send(serial(a, 1).lowestUnanswered(1), ofMillis(0));
    send(serial(a, 2).lowestUnanswered(1), ofMillis(0));

    assertThat(send(serial(a, 3).lowestUnanswered(2), ofMillis(0)).kind()).isEqualTo(APPLY);
    assertThat(sessions.replyBytes()).isEqualTo(2 * REPLY_BYTES);
    assertThat(send(serial(a, 1).lowestUnanswered(1), ofMillis(0)).kind())
        .isEqualTo(REPLY_DISCARDED);
    assertThat(send(serial(a, 2).lowestUnanswered(1), ofMillis(0)).kind())
        .isEqualTo(ALREADY_APPLIED);
  }

  @Test
  @DisplayName("a command that its client has cancelled can't take effect any more")
  void cancelledCommand() {
    var a = open(1, ofMillis(0));
    sessions.keepAlive(new KeepAlive(a, 6), 0);

    assertThat(send(serial(a, 5).lowestUnanswered(1), ofMillis(0)).kind())
        .isEqualTo(REPLY_DISCARDED);
    assertThat(send(serial(a, 6).lowestUnanswered(1), ofMillis(0)).kind()).isEqualTo(APPLY);
  }

  @Test
  @DisplayName("a command beyond max-in-flight is refused until earlier ones are answered")
  void tooFarAhead() {
    var a = open(1, ofMillis(0));

    for (var sequence = 1; sequence <= 16; sequence++) {
      assertThat(send(serial(a, sequence).lowestUnanswered(1), ofMillis(0)).kind())
          .isEqualTo(APPLY);
    }
    assertThat(send(serial(a, 17).lowestUnanswered(1), ofMillis(0)).kind())
        .isEqualTo(TOO_FAR_AHEAD);
    assertThat(send(serial(a, 17).lowestUnanswered(2), ofMillis(0)).kind()).isEqualTo(APPLY);
  }

  @Test
  @DisplayName(
      "a command of an expired session is refused, even if its client has opened a new session")
  void staysExpired() {
    var a = open(1, ofMillis(0));
    send(serial(a, 1).lowestUnanswered(1), ofMillis(500));
    assertThat(send(serial(a, 1).lowestUnanswered(1), ofMillis(1499)).kind())
        .isEqualTo(ALREADY_APPLIED);
    assertThat(send(serial(a, 1).lowestUnanswered(1), ofMillis(2499)).kind()).isEqualTo(EXPIRED);

    var newSession = open(7, ofMillis(2499));
    assertThat(newSession).isNotEqualTo(a);
    assertThat(send(serial(a, 1).lowestUnanswered(1), ofMillis(2499)).kind()).isEqualTo(EXPIRED);
    assertThat(send(serial(a, 2).lowestUnanswered(1), ofMillis(2499)).kind()).isEqualTo(EXPIRED);
  }

  @Test
  @DisplayName("a command of a session that never existed is refused as expired")
  void neverOpened() {
    open(1, ofMillis(0));
    assertThat(send(serial(SessionId.of(2), 1).lowestUnanswered(1), ofMillis(0)).kind())
        .isEqualTo(EXPIRED);
  }

  @Test
  @DisplayName("thesis §6.3 the clock follows the timestamps in the log and never decreases")
  void clock() {
    var a = open(1, ofMillis(900));
    assertThat(sessions.clock()).isEqualTo(900);

    send(serial(a, 1).lowestUnanswered(1), ofMillis(100));
    sessions.advance(-5);
    assertThat(sessions.clock()).isEqualTo(900);

    sessions.advance(1899);
    assertThat(sessions.size()).isEqualTo(1);

    sessions.advance(1900);
    assertThat(sessions.size()).isZero();
  }

  @Test
  @DisplayName("commands and keep-alives keep a session open")
  void keepsSessionOpen() {
    var a = open(1, ofMillis(0));
    var b = open(2, ofMillis(0));

    assertThat(sessions.keepAlive(new KeepAlive(a, 1), 900)).isTrue();
    assertThat(sessions.keepAlive(new KeepAlive(b, 1), 1000)).isFalse();
    assertThat(send(serial(a, 1).lowestUnanswered(1), ofMillis(1899)).kind()).isEqualTo(APPLY);
    assertThat(sessions.keepAlive(new KeepAlive(a, 1), 2898)).isTrue();
  }

  @Test
  @DisplayName("when the table is full, the least recently used session expires")
  void tooManySessions() {
    var maxThreeSessions = new SessionLimits(1000, 3, 100_000, 16);
    var a = open(1, maxThreeSessions, ofMillis(0));
    var b = open(2, maxThreeSessions, ofMillis(0));
    open(3, maxThreeSessions, ofMillis(0));
    send(serial(a, 1).lowestUnanswered(1), ofMillis(0));
    open(4, maxThreeSessions, ofMillis(0));

    assertThat(sessions.size()).isEqualTo(3);
    assertThat(send(serial(b, 1).lowestUnanswered(1), ofMillis(0)).kind()).isEqualTo(EXPIRED);
    assertThat(send(serial(a, 1).lowestUnanswered(1), ofMillis(0)).kind())
        .isEqualTo(ALREADY_APPLIED);
  }

  @Test
  @DisplayName(
      "under the rules of 0.3.0, large cached replies expire the least recently used sessions")
  void tooManyReplyBytes() {
    sessions.setLegacyRules(true);
    var max200ReplyBytes = new SessionLimits(1000, 10, 200, 16);
    var a = open(1, max200ReplyBytes, ofMillis(0));
    var b = open(2, max200ReplyBytes, ofMillis(0));
    send(serial(a, 1).lowestUnanswered(1), ofMillis(0));
    send(serial(b, 1).lowestUnanswered(1), ofMillis(0));
    send(serial(b, 2).lowestUnanswered(1), ofMillis(0));

    assertThat(sessions.keepAlive(new KeepAlive(a, 1), 0)).isFalse();
    assertThat(sessions.replyBytes()).isEqualTo(2 * REPLY_BYTES);
  }

  @Test
  @DisplayName("if the replies of one session exceed the limit, only that session expires")
  void repliesOfOneSession() {
    var max200ReplyBytes = new SessionLimits(1000, 10, 200, 16);
    var a = open(1, max200ReplyBytes, ofMillis(0));
    var b = open(2, max200ReplyBytes, ofMillis(0));
    send(serial(b, 1).lowestUnanswered(1), ofMillis(0));
    send(serial(b, 2).lowestUnanswered(1), ofMillis(0));
    send(serial(b, 3).lowestUnanswered(1), ofMillis(0));

    assertThat(send(serial(b, 4).lowestUnanswered(1), ofMillis(0)).kind()).isEqualTo(APPLY);
    assertThat(sessions.keepAlive(new KeepAlive(a, 1), 0)).isTrue();
    assertThat(sessions.keepAlive(new KeepAlive(b, 1), 0)).isFalse();
    assertThat(sessions.replyBytes()).isZero();
  }

  @Test
  @DisplayName("only the number of cached replies expires a session; their size discards contents")
  void sizeExpiresNoSession() {
    var max200ReplyBytes = new SessionLimits(1000, 10, 200, 16);
    var a = open(1, max200ReplyBytes, ofMillis(0));
    var b = open(2, max200ReplyBytes, ofMillis(0));
    send(serial(a, 1).lowestUnanswered(1), ofMillis(0));
    send(serial(b, 1).lowestUnanswered(1), ofMillis(0));
    send(serial(b, 2).lowestUnanswered(1), ofMillis(0));

    assertThat(SessionTable.decode(sessions.encode()).size()).isEqualTo(2);
    assertThat(send(serial(a, 1).lowestUnanswered(1), ofMillis(0)))
        .isEqualTo(SessionDecision.alreadyApplied(bytes("")));
    assertThat(send(serial(b, 1).lowestUnanswered(1), ofMillis(0)))
        .isEqualTo(SessionDecision.alreadyApplied(bytes("2/1")));

    send(serial(b, 3).lowestUnanswered(1), ofMillis(0));
    assertThat(sessions.keepAlive(new KeepAlive(a, 1), 0)).isFalse();
  }

  @Test
  @DisplayName("closing a session removes it, and closing it again has no effect")
  void close() {
    var a = open(1, ofMillis(0));
    send(serial(a, 1).lowestUnanswered(1), ofMillis(0));
    sessions.close(a, 0);
    sessions.close(a, 0);

    assertThat(sessions.replyBytes()).isZero();
    assertThat(send(serial(a, 2).lowestUnanswered(1), ofMillis(0)).kind()).isEqualTo(EXPIRED);
  }

  @Test
  @DisplayName("the table uses the limits of the last entry that opened a session")
  void limitsInTheLog() {
    open(1, ofMillis(0));
    open(2, ofMillis(0));
    open(3, new SessionLimits(50, 1, 1, 1), ofMillis(10));
    assertThat(sessions.size()).isEqualTo(1);

    sessions.advance(60);
    assertThat(sessions.size()).isZero();
  }

  @Test
  @DisplayName(
      "no other call is allowed between the decision to apply a command and the recording of its"
          + " reply")
  void noCallWhileApplying() {
    var a = open(1, ofMillis(0));
    var number = new SerialNumber(a, 1, 1);
    assertThatThrownBy(() -> sessions.applied(number, Bytes.EMPTY))
        .isInstanceOf(IllegalStateException.class);

    sessions.decide(number, 0);
    assertThatThrownBy(() -> sessions.decide(number, 0)).hasMessageContaining("1/1");
    assertThatThrownBy(sessions::encode).isInstanceOf(IllegalStateException.class);

    sessions.applied(number, Bytes.EMPTY);
    assertThat(sessions.decide(number, 0).kind()).isEqualTo(ALREADY_APPLIED);
  }

  @Test
  @DisplayName("a session can't be opened twice")
  void openedTwice() {
    open(1, ofMillis(0));
    assertThatThrownBy(() -> open(1, ofMillis(0))).hasMessageContaining("already open");
  }

  @Test
  @DisplayName("a session id below 1 is rejected")
  void invalidSessionId() {
    assertThatThrownBy(() -> SessionId.of(0)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @DisplayName("invalid serial numbers are rejected")
  void invalidSerialNumbers() {
    var a = SessionId.of(1);

    for (var invalid : new long[][] {{0, 1}, {1, 0}, {1, 2}, {-1, -1}, {Long.MAX_VALUE, 1}}) {
      assertThatThrownBy(
              () -> new SerialNumber(a, invalid[0], invalid[1]), "%s %s", invalid[0], invalid[1])
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  @DisplayName("a serial number is printed as its session id and its sequence number")
  void serialNumberAsText() {
    assertThat(new SerialNumber(SessionId.of(1), 7, 7)).hasToString("1/7");
  }

  @Test
  @DisplayName("session limits outside their bounds are rejected")
  void limits() {
    assertThatThrownBy(() -> new SessionLimits(0, 1, 1, 1)).hasMessageContaining("expire-after");
    assertThatThrownBy(() -> new SessionLimits(1, (1 << 24) + 1, 1, 1))
        .hasMessageContaining("max-sessions must be from 1 to 16777216, but was 16777217.");
    assertThatThrownBy(() -> new SessionLimits(1, 1, (1 << 30) + 1, 1))
        .hasMessageContaining("max-total-reply-size must be from 1 to 1073741824, but was");
    assertThatThrownBy(() -> new SessionLimits(1, 1, 1, (1 << 16) + 1))
        .hasMessageContaining("max-in-flight must be from 1 to 65536, but was 65537.");
  }

  @Test
  @DisplayName("a client may skip sequence numbers, up to the largest possible one")
  void largestNumber() {
    var a = open(1, ofMillis(0));
    send(serial(a, 1).lowestUnanswered(1), ofMillis(0));
    var last = Long.MAX_VALUE - 1;

    assertThat(send(serial(a, last).lowestUnanswered(last), ofMillis(0)).kind()).isEqualTo(APPLY);
    assertThat(SessionTable.decode(sessions.encode()).encode()).isEqualTo(sessions.encode());
    assertThat(send(serial(a, last).lowestUnanswered(last), ofMillis(0)).kind())
        .isEqualTo(ALREADY_APPLIED);
  }

  private SessionId open(long id, Duration timestamp) {
    return open(id, GENEROUS_LIMITS, timestamp);
  }

  private SessionId open(long id, SessionLimits limits, Duration timestamp) {
    var session = SessionId.of(id);
    sessions.open(session, limits, timestamp.toMillis());
    return session;
  }

  /** Applies a command if the table decides APPLY. The reply is the command's serial number. */
  private SessionDecision send(SerialNumber number, Duration timestamp) {
    var decision = sessions.decide(number, timestamp.toMillis());
    if (decision.kind() == APPLY) {
      sessions.applied(number, bytes(number.toString()));
    }
    return decision;
  }

  private static Bytes bytes(String text) {
    return Bytes.wrap(text.getBytes(StandardCharsets.UTF_8));
  }
}
