package io.pekkoraft.internal.core.raft.rules.apply;

import static io.pekkoraft.internal.core.raft.rules.session.SerialNumberBuilder.serial;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.CommandHandler;
import io.pekkoraft.LogIndex;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.RaftException.SessionExpired;
import io.pekkoraft.StateMachine;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.settings.SessionLimits;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.session.SessionEntry;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SessionApplierTest {
  private static final Term TERM = Term.of(1);
  private static final SessionId SESSION = SessionId.of(1);
  private static final Duration EXPIRE_AFTER = ofMillis(1000);
  private static final int MAX_SESSIONS = 10;
  private static final long MAX_TOTAL_REPLY_BYTES = 10_000;
  private static final int MAX_IN_FLIGHT = 4;
  private static final SessionLimits LIMITS =
      new SessionLimits(EXPIRE_AFTER, MAX_SESSIONS, MAX_TOTAL_REPLY_BYTES, MAX_IN_FLIGHT);

  private final TextCodec codec = new TextCodec();
  private final Peer peer = new Peer();

  private final class Peer {
    final RaftLog log = new RaftLog(LogPosition.ORIGIN, new EntryList());
    final Applier<String> applier = new Applier<>(new ConcatenatingStateMachine(), codec);

    Outcome apply(LogEntry entry) {
      var outcomes = new ArrayList<Outcome>();
      log.commitThrough(log.append(entry));
      applier.applyCommitted(log, done -> false, (index, e, outcome) -> outcomes.add(outcome));
      return outcomes.get(0);
    }

    Object state() {
      return applier.answer(new Text("state"));
    }
  }

  private static final class ConcatenatingStateMachine extends StateMachine<String> {
    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String> commandHandler() {
      return (context, state, command) ->
          switch (((Text) command).text()) {
            case "throw" -> throw new UnsupportedOperationException("on purpose: " + state + ".");
            case "long message" -> throw new UnsupportedOperationException("ä".repeat(500));
            case "overflow" -> throw new StackOverflowError();
            case "not serializable" -> Effect().persist(state + "n").thenReply(new Object());
            case "unreadable result" -> Effect().persist(state + "u").thenReply("unreadable");
            default -> Effect().persist(state + command).thenReply(state + command);
          };
    }

    @Override
    public QueryHandler<String> queryHandler() {
      return (state, query) -> state;
    }
  }

  private LogEntry open(long timestampMillis) {
    return new SessionEntry.Open(SESSION, LIMITS)
        .toLogEntry(TERM)
        .withStamp(new EntryTimestamp(timestampMillis, 0));
  }

  private LogEntry command(SerialNumber number, Duration timestamp, String command) {
    return new SessionEntry.Command(number, codec.encode(new Text(command)))
        .toLogEntry(TERM)
        .withStamp(new EntryTimestamp(timestamp.toMillis(), 0));
  }

  private static LogEntry keepAlive(long lowestUnanswered, Duration timestamp) {
    return new SessionEntry.KeepAlive(SESSION, lowestUnanswered)
        .toLogEntry(TERM)
        .withStamp(new EntryTimestamp(timestamp.toMillis(), 0));
  }

  private static void assertFailure(Outcome outcome, Class<? extends RaftException> type) {
    assertThat(outcome.failure()).isInstanceOf(type);
  }

  @Test
  @DisplayName("a repeated command is applied once and gets the same reply")
  void once() {
    assertThat(peer.apply(open(0)).result()).isEqualTo(SESSION);
    assertThat(
            peer.apply(command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(1), "a")).result())
        .isEqualTo("a");
    assertThat(
            peer.apply(command(serial(SESSION, 2).lowestUnanswered(1), ofMillis(2), "b")).result())
        .isEqualTo("ab");
    assertThat(
            peer.apply(command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(3), "a")).result())
        .isEqualTo("a");
    assertThat(peer.state()).isEqualTo("ab");
  }

  @Test
  @DisplayName(
      "a peer that has restored a snapshot recognizes a command that the snapshot includes")
  void restored() {
    var command = command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(1), "a");
    peer.apply(open(0));
    peer.apply(command);

    var other = new Peer();
    var snapshot = peer.applier.captureState(state -> state);
    other.log.installSnapshot(snapshot.position());
    other.applier.restore(snapshot);

    assertThat(other.apply(command).result()).isEqualTo("a");
    assertThat(other.state()).isEqualTo("a");
  }

  @Test
  @DisplayName("a command of a session that was never opened is not applied")
  void neverOpened() {
    assertFailure(
        peer.apply(command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(0), "a")),
        SessionExpired.class);
    assertThat(peer.state()).isEqualTo("");
  }

  @Test
  @DisplayName("a late copy of a command whose reply the client no longer needs is not applied")
  void lateCopy() {
    peer.apply(open(0));
    peer.apply(command(serial(SESSION, 2).lowestUnanswered(2), ofMillis(0), "a"));

    assertFailure(
        peer.apply(command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(0), "late copy")),
        OutcomeUnknown.class);

    peer.apply(keepAlive(3, ofMillis(0)));
    assertFailure(
        peer.apply(command(serial(SESSION, 2).lowestUnanswered(2), ofMillis(0), "late copy")),
        OutcomeUnknown.class);
    assertThat(peer.state()).isEqualTo("a");
  }

  @Test
  @DisplayName("a command beyond max-in-flight fails with Overloaded and is not applied")
  void beyondMaxInFlight() {
    peer.apply(open(0));
    peer.apply(command(serial(SESSION, 2).lowestUnanswered(2), ofMillis(0), "a"));

    var beyondLimit = serial(SESSION, 2 + MAX_IN_FLIGHT).lowestUnanswered(2);
    assertFailure(peer.apply(command(beyondLimit, ofMillis(0), "b")), Overloaded.class);
    assertThat(peer.state()).isEqualTo("a");
  }

  @Test
  @DisplayName(
      "a keep-alive postpones the expiry of a session, and an expired session applies no commands")
  void expires() {
    peer.apply(open(0));
    assertThat(peer.apply(keepAlive(1, ofMillis(900))).result()).isEqualTo(SESSION);
    assertThat(
            peer.apply(command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(1800), "a"))
                .result())
        .isEqualTo("a");

    var expiry = ofMillis(1800).plus(EXPIRE_AFTER);
    assertFailure(
        peer.apply(command(serial(SESSION, 2).lowestUnanswered(2), expiry, "b")),
        SessionExpired.class);
    assertFailure(peer.apply(keepAlive(2, expiry)), SessionExpired.class);
    assertThat(peer.state()).isEqualTo("a");
  }

  @Test
  @DisplayName("closing a session twice succeeds, and a closed session applies no commands")
  void close() {
    peer.apply(open(0));
    var close = new SessionEntry.Close(SESSION).toLogEntry(TERM);

    assertThat(peer.apply(close).result()).isEqualTo(SESSION);
    assertThat(peer.apply(close).result()).isEqualTo(SESSION);
    assertFailure(
        peer.apply(command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(1), "a")),
        SessionExpired.class);
  }

  @Test
  @DisplayName(
      "a repeated command whose handler threw gets the same error and is not applied again")
  void failure() {
    peer.apply(open(0));
    var first =
        peer.apply(command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(0), "throw")).failure();
    assertThat(first).isInstanceOf(CommandFailed.class).hasMessageContaining("on purpose");
    // Changes the state, which is part of the exception's message, so that a second run of the
    // handler would produce another message.
    peer.apply(command(serial(SESSION, 2).lowestUnanswered(1), ofMillis(0), "a"));

    var copy =
        peer.apply(command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(0), "throw")).failure();
    assertThat(copy).isInstanceOf(CommandFailed.class).hasMessage(first.getMessage());
  }

  @Test
  @DisplayName(
      "all cached failures have the same size; a long text is truncated after a whole character")
  void failuresOfOneSize() {
    peer.apply(open(0));
    peer.apply(command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(0), "throw"));
    var other = new Peer();
    other.apply(open(0));
    var truncated =
        other
            .apply(command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(0), "long message"))
            .failure();

    assertThat(other.applier.sessions().replyBytes())
        .isEqualTo(peer.applier.sessions().replyBytes());
    assertThat(truncated.getMessage()).endsWith("ä").doesNotContain("\uFFFD");
  }

  @Test
  @DisplayName(
      "a command whose result can't be serialized takes effect once, and its result is lost")
  void unserializable() {
    peer.apply(open(0));

    assertFailure(
        peer.apply(
            command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(0), "not serializable")),
        ResultLost.class);
    assertFailure(
        peer.apply(
            command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(0), "not serializable")),
        ResultLost.class);
    assertThat(peer.state()).isEqualTo("n");
  }

  @Test
  @DisplayName(
      "a repeated command whose cached result can't be deserialized fails with ResultLost and is"
          + " not applied again")
  void undeserializableResult() {
    peer.apply(open(0));

    assertThat(
            peer.apply(
                    command(
                        serial(SESSION, 1).lowestUnanswered(1), ofMillis(0), "unreadable result"))
                .result())
        .isEqualTo("unreadable");
    assertFailure(
        peer.apply(
            command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(0), "unreadable result")),
        ResultLost.class);
    assertThat(peer.state()).isEqualTo("u");
  }

  @Test
  @DisplayName("applying stops at a session entry that can't be decoded")
  void malformed() {
    peer.log.commitThrough(
        peer.log.append(new LogEntry(TERM, LogEntry.Kind.KEEP_ALIVE, Bytes.wrap(new byte[] {9}))));
    peer.applier.applyCommitted(peer.log, applied -> false, (index, entry, outcome) -> {});

    assertThat(peer.applier.failedEntry().orElseThrow().index()).isEqualTo(LogIndex.of(1));
    assertThat(peer.applier.lastApplied()).isEqualTo(LogIndex.ZERO);
  }

  @Test
  @DisplayName("a skipped command of a session fails with CommandFailed, also when it is repeated")
  void skipped() {
    peer.apply(open(0));
    var overflow = command(serial(SESSION, 1).lowestUnanswered(1), ofMillis(0), "overflow");
    peer.log.commitThrough(peer.log.append(overflow));
    peer.applier.applyCommitted(peer.log, applied -> false, (index, entry, outcome) -> {});
    assertThat(peer.applier.failedEntry()).isPresent();

    var outcomes = new ArrayList<Outcome>();
    peer.log.commitThrough(peer.log.append(LogEntry.skip(TERM, LogIndex.of(2))));
    peer.applier.applyCommitted(
        peer.log, applied -> true, (index, entry, outcome) -> outcomes.add(outcome));
    assertThat(outcomes).hasSize(2);
    assertFailure(outcomes.get(0), CommandFailed.class);
    assertFailure(peer.apply(overflow), CommandFailed.class);
    assertThat(peer.state()).isEqualTo("");
  }

  @Test
  @DisplayName("the binary format of cached replies is unchanged")
  void cachedReplyFormat() {
    var result = CachedReply.of(new Outcome("ab", null), codec);
    assertThat(result).isEqualTo(Bytes.wrap(new byte[] {0, '=', 'a', 'b'}));

    var failed = CachedReply.of(new Outcome(null, new CommandFailed("no", null)), codec);
    var failureBytes = 1 + 250; // The code and the padded text.
    var expected = new byte[failureBytes];
    expected[0] = 1;
    expected[1] = 'n';
    expected[2] = 'o';
    assertThat(failed).isEqualTo(Bytes.wrap(expected));

    var lost = CachedReply.of(new Outcome(new Object(), null), codec);
    assertThat(lost.array()[0]).isEqualTo((byte) 2);
    assertThat(lost.size()).isEqualTo(failureBytes);
  }

  @Test
  @DisplayName("a repeated command whose cached reply was discarded has an unknown outcome")
  void discardedReply() {
    assertFailure(CachedReply.outcome(Bytes.EMPTY, codec), OutcomeUnknown.class);
  }

  @Test
  @DisplayName("a cached reply with an unknown code is rejected")
  void unknownCode() {
    assertThatThrownBy(() -> CachedReply.outcome(Bytes.wrap(new byte[] {3}), codec))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
