package io.pekkoraft.internal.core.group.client;

import static io.pekkoraft.internal.core.group.client.ClientUnderTest.P1;
import static io.pekkoraft.internal.core.group.client.ClientUnderTest.P2;
import static io.pekkoraft.internal.core.group.client.ClientUnderTest.P3;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.SessionExpired;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.group.client.ClientUnderTest.Sent;
import io.pekkoraft.protocol.ClientMessage.CloseSession;
import io.pekkoraft.protocol.ClientMessage.KeepAlive;
import io.pekkoraft.protocol.ClientMessage.OpenSession;
import io.pekkoraft.protocol.ClientMessage.ProposeOnce;
import io.pekkoraft.protocol.ClientMessage.ReadWithIndex;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

class RaftClientActorTest {
  private static final SessionId SESSION = SessionId.of(2);

  // The defaults of pekko-raft.client.
  private static final long RETRY_BACKOFF_MILLIS = 20;
  private static final long RESEND_AFTER_MILLIS = 1_000;
  private static final long TIMEOUT_MILLIS = 5_000;

  private static SerialNumber serial(Sent sent) {
    return ((ProposeOnce<?>) sent.message()).number();
  }

  private static IndexedResult<String> resultAt(String result, long index) {
    return new IndexedResult<>(result, LogIndex.of(index));
  }

  private static NotLeader notLeader(PeerId... hint) {
    return new NotLeader(hint.length == 0 ? Optional.empty() : Optional.of(hint[0]));
  }

  private static void assertFailed(
      TestInbox<StatusReply<String>> caller, Class<? extends RaftException> type) {
    assertThat(caller.hasMessages()).as("the caller has a reply").isTrue();
    assertThat(caller.receiveMessage().getError()).isInstanceOf(type);
  }

  @Nested
  @DisplayName("Serial numbers and limits")
  class SerialNumbersAndLimits {
    @Test
    @DisplayName(
        "the first command opens a session; each command carries its sequence number and the lowest"
            + " unanswered one")
    void numbers() {
      var client = new ClientUnderTest();
      client.proposes("a");
      client.proposes("b");
      client.getsReply(OpenSession.class, SESSION);
      var both = client.drainSent();
      assertThat(serial(both.get(0))).isEqualTo(new SerialNumber(SESSION, 1, 1));
      assertThat(serial(both.get(1))).isEqualTo(new SerialNumber(SESSION, 2, 1));
      client.getsReply(both.get(1), resultAt("b", 4));
      client.proposes("c");
      assertThat(serial(client.sends(ProposeOnce.class)))
          .isEqualTo(new SerialNumber(SESSION, 3, 1));
      client.getsReply(both.get(0), resultAt("a", 5));
      client.proposes("d");
      assertThat(serial(client.sends(ProposeOnce.class)))
          .isEqualTo(new SerialNumber(SESSION, 4, 3));
    }

    @Test
    @DisplayName(
        "max-in-flight counts from the oldest unanswered command; commands beyond the limit wait")
    void window() {
      var client = ClientUnderTest.withSession("client.max-in-flight = 2");
      client.proposes("a");
      client.proposes("b");
      client.proposes("c");
      var both = client.drainSent();
      assertThat(both).hasSize(2);
      client.getsReply(both.get(1), resultAt("b", 4));
      client.sendsNothing();
      client.getsReply(both.get(0), resultAt("a", 5));
      assertThat(serial(client.sends(ProposeOnce.class)).sequence()).isEqualTo(4);
    }

    @Test
    @DisplayName("the request that opens the session does not count towards max-pending")
    void boundsWhileOpening() {
      var client = new ClientUnderTest("client.max-pending = 2");
      client.proposes("a");
      assertThat(client.proposes("b").hasMessages()).isFalse();
      assertFailed(client.proposes("c"), Overloaded.class);
    }

    @Test
    @DisplayName("requests beyond max-pending are refused at once")
    void bounds() {
      var client = ClientUnderTest.withSession("client.max-pending = 2");
      client.proposes("a");
      client.reads(ReadConsistency.linearizable());
      assertFailed(client.proposes("b"), Overloaded.class);
      assertFailed(client.reads(ReadConsistency.linearizable()), Overloaded.class);
    }
  }

  @Nested
  @DisplayName("Retries")
  class Retries {
    @Test
    @DisplayName(
        "a command without a reply is sent again with the same serial number, to the next peer")
    void resends() {
      var client = ClientUnderTest.withSession("");
      var caller = client.proposes("a");
      var first = client.sends(ProposeOnce.class);
      client.advanceMillis(RESEND_AFTER_MILLIS - 1);
      client.sendsNothing();
      client.advanceMillis(1);
      var second = client.sends(ProposeOnce.class);
      assertThat(List.of(first.to(), second.to())).containsExactly(P1, P2);
      assertThat(serial(second)).isEqualTo(serial(first));
      client.getsReply(first, resultAt("a", 4));
      assertThat(caller.receiveMessage().getValue()).isEqualTo("a");
      client.getsReply(second, resultAt("a", 5));
      assertThat(caller.hasMessages()).isFalse();
    }

    @Test
    @DisplayName(
        "after a leader hint, one waiting command is sent to the leader, and the others follow when"
            + " the leader has replied")
    void leaderHint() {
      var client = ClientUnderTest.withSession("");
      client.proposes("a");
      client.proposes("b");
      var both = client.drainSent();
      client.getsError(both.get(0), notLeader(P3));
      client.getsError(both.get(1), notLeader(P3));
      var probe = client.sends(ProposeOnce.class);
      assertThat(probe.to()).isEqualTo(P3);
      client.getsReply(probe, resultAt("a", 4));
      assertThat(client.sends(ProposeOnce.class).to()).isEqualTo(P3);
    }

    @Test
    @DisplayName("without a leader, the client asks one peer after the other with a delay")
    void noLeader() {
      var client = new ClientUnderTest();
      client.proposes("a");
      client.getsError(client.sends(OpenSession.class), notLeader());
      client.advanceMillis(RETRY_BACKOFF_MILLIS - 1);
      client.sendsNothing();
      client.advanceMillis(1);
      assertThat(client.sends(OpenSession.class).to()).isEqualTo(P2);
    }

    @Test
    @DisplayName("an unreachable peer is skipped at once")
    void unreachable() {
      var client = new ClientUnderTest();
      client.cannotReach(P1);
      client.proposes("a");
      assertThat(client.sends(OpenSession.class).to()).isEqualTo(P2);
    }

    @Test
    @DisplayName("an overloaded peer gets the command again after an increasing delay")
    void overloaded() {
      var client = ClientUnderTest.withSession("");
      client.proposes("a");
      client.getsError(client.sends(ProposeOnce.class), new Overloaded("full"));
      // With jitter, the first delay is 10 to 20 ms.
      client.advanceMillis(9);
      client.sendsNothing();
      client.advanceMillis(11);
      client.getsError(client.sends(ProposeOnce.class), new Overloaded("full"));
      // The second delay is 20 to 40 ms.
      client.advanceMillis(19);
      client.sendsNothing();
      client.advanceMillis(21);
      assertThat(client.sends(ProposeOnce.class).to()).isEqualTo(P1);
    }

    @Test
    @DisplayName(
        "a command is sent again after its leader has stepped down, and fails with OutcomeUnknown"
            + " if no result arrives")
    void leaderSteppedDown() {
      var client = ClientUnderTest.withSession("");
      var caller = client.proposes("a");
      client.getsError(client.sends(ProposeOnce.class), new OutcomeUnknown("stepped down"));
      client.getsError(client.sends(ProposeOnce.class), notLeader());
      client.advanceMillis(TIMEOUT_MILLIS);
      assertFailed(caller, OutcomeUnknown.class);
    }
  }

  @Nested
  @DisplayName("The order of commands")
  class Order {
    private List<Long> sequences(List<Sent> sent) {
      return sent.stream().map(attempt -> serial(attempt).sequence()).toList();
    }

    private List<Sent> propose(ClientUnderTest client, String... commands) {
      List.of(commands).forEach(client::proposes);
      return client.drainSent();
    }

    @Test
    @DisplayName("a refused command is sent when its predecessor has ended, with all later ones")
    void goesBack() {
      var client = ClientUnderTest.withSession("");
      var sent = propose(client, "a", "b", "c", "d");
      client.getsError(sent.get(2), new Overloaded("too early"));
      client.getsError(sent.get(1), new Overloaded("full"));
      client.advanceMillis(100);
      client.sendsNothing();

      client.getsReply(sent.get(0), resultAt("a", 4));

      assertThat(sequences(client.drainSent())).containsExactly(3L, 4L, 5L);
      client.getsError(sent.get(3), new Overloaded("too early"));
      client.advanceMillis(100);
      client.sendsNothing();
    }

    @Test
    @DisplayName("a new command does not overtake one that waits for its retry")
    void newCommandWaits() {
      var client = ClientUnderTest.withSession("");
      client.getsError(propose(client, "a").get(0), new Overloaded("full"));
      assertThat(propose(client, "b")).isEmpty();

      client.advanceMillis(RETRY_BACKOFF_MILLIS);

      assertThat(sequences(client.drainSent())).containsExactly(2L, 3L);
    }

    @Test
    @DisplayName("the client sends half as far ahead after a refusal, and further after each reply")
    void window() {
      var client = ClientUnderTest.withSession("client.max-in-flight = 4");
      client.getsError(propose(client, "a", "b", "c", "d").get(0), new Overloaded("full"));
      client.advanceMillis(RETRY_BACKOFF_MILLIS);
      var again = client.drainSent();
      assertThat(sequences(again)).containsExactly(2L, 3L);

      client.getsReply(again.get(0), resultAt("a", 4));

      assertThat(sequences(client.drainSent())).containsExactly(4L, 5L);
    }

    @Test
    @DisplayName("a command that is refused for good does not hold up later ones")
    void refusedForGood() {
      var client = ClientUnderTest.withSession("");
      var sent = propose(client, "a", "b", "c");
      client.getsError(sent.get(1), new CommandRefused(CommandRefused.Reason.TOO_LARGE, "large"));
      client.getsError(sent.get(2), new Overloaded("too early"));
      client.getsReply(sent.get(0), resultAt("a", 4));

      assertThat(serial(client.sends(ProposeOnce.class)))
          .isEqualTo(new SerialNumber(SESSION, 4, 4));
    }

    @Test
    @DisplayName("a new session gets no command before those of the expired one have ended")
    void newSessionWaits() {
      var client = ClientUnderTest.withSession("");
      var sent = propose(client, "a", "b");
      client.getsError(sent.get(1), new SessionExpired("gone"));
      client.getsReply(OpenSession.class, SessionId.of(9));
      client.sendsNothing();

      client.getsError(sent.get(0), new SessionExpired("gone"));

      assertThat(client.drainSent())
          .extracting(again -> ((ProposeOnce<?>) again.message()).command().toString())
          .containsExactly("a", "b");
    }
  }

  @Nested
  @DisplayName("Results")
  class Results {
    @Test
    @DisplayName("a command that was never accepted fails after the timeout and is not sent again")
    void neverAccepted() {
      var client = ClientUnderTest.withSession("");
      var caller = client.proposes("a");
      var attempt = client.sends(ProposeOnce.class);
      client.getsError(attempt, notLeader());
      client.advanceMillis(TIMEOUT_MILLIS);
      assertFailed(caller, NotLeader.class);
      client.sendsNothing();
    }

    @Test
    @DisplayName(
        "a command that waits for a session fails with the error of the peer that refused the"
            + " session")
    void waitingCommandFailsIfSessionIsRefused() {
      var client = new ClientUnderTest();
      var caller = client.proposes("a");
      client.getsError(client.sends(OpenSession.class), new Overloaded("full"));
      client.advanceMillis(TIMEOUT_MILLIS);
      assertFailed(caller, Overloaded.class);
    }

    @Test
    @DisplayName(
        "a command that times out without a reply has an unknown outcome, and no longer counts as"
            + " unanswered")
    void unknown() {
      var client = ClientUnderTest.withSession("");
      var caller = client.proposes("a");
      client.drainSent();
      client.advanceMillis(TIMEOUT_MILLIS);
      assertFailed(caller, OutcomeUnknown.class);
      client.sendsNothing();
      client.proposes("b");
      assertThat(serial(client.sends(ProposeOnce.class)))
          .isEqualTo(new SerialNumber(SESSION, 3, 3));
    }

    @Test
    @DisplayName("a command waits longer for the first leader of a group that has just started")
    void waitsForFirstLeader() {
      var client = new ClientUnderTest("", Duration.ofSeconds(30));
      var first = client.proposes("a");
      client.drainSent();
      client.advanceMillis(2 * TIMEOUT_MILLIS);
      client.getsReply(OpenSession.class, SESSION);
      client.getsReply(ProposeOnce.class, resultAt("a", 4));
      assertThat(first.receiveMessage().getValue()).isEqualTo("a");

      var second = client.proposes("b");
      client.advanceMillis(TIMEOUT_MILLIS);
      assertFailed(second, OutcomeUnknown.class);
    }

    @Test
    @DisplayName("an error of the state machine is passed to the caller")
    void failure() {
      var client = ClientUnderTest.withSession("");
      var caller = client.proposes("a");
      client.getsError(client.sends(ProposeOnce.class), new CommandFailed("no", null));
      assertFailed(caller, CommandFailed.class);
    }

    @Test
    @DisplayName(
        "a command's outcome is unknown if its retry is refused and its first attempt has no reply")
    void refusedCopy() {
      var client = ClientUnderTest.withSession("");
      var caller = client.proposes("a");
      client.drainSent();
      client.advanceMillis(RESEND_AFTER_MILLIS);
      var tooLarge = new CommandRefused(CommandRefused.Reason.TOO_LARGE, "too large");
      client.getsError(client.sends(ProposeOnce.class), tooLarge);
      assertFailed(caller, OutcomeUnknown.class);
    }
  }

  @Nested
  @DisplayName("Closing and stopping")
  class ClosingAndStopping {
    @Test
    @DisplayName("closing waits for replies, closes the session and stops the client")
    void closes() {
      var client = ClientUnderTest.withSession("");
      client.proposes("a");
      var last = client.sends(ProposeOnce.class);
      var closed = client.closes();
      assertThat(client.proposes("b").receiveMessage().getError())
          .isInstanceOf(IllegalStateException.class);
      client.sendsNothing();
      client.getsReply(last, resultAt("a", 4));
      assertThat(closed.hasMessages()).isFalse();
      client.getsReply(CloseSession.class, SESSION);
      assertThat(client.isAlive()).isFalse();
    }

    @Test
    @DisplayName(
        "when the client is stopped, each caller learns whether its request may have taken effect")
    void stopped() {
      var client = ClientUnderTest.withSession("client.max-in-flight = 1");
      var sent = client.proposes("a");
      var waiting = client.proposes("b");
      var reading = client.reads(ReadConsistency.linearizable());
      client.stops();
      assertFailed(sent, OutcomeUnknown.class);
      assertFailed(waiting, NotLeader.class);
      assertFailed(reading, NotLeader.class);
    }
  }

  @Nested
  @DisplayName("Session expiry and keep-alives")
  class SessionExpiry {
    @Test
    @DisplayName("commands that certainly had no effect continue in a new session, in order")
    void newSession() {
      var client = ClientUnderTest.withSession("");
      client.proposes("a");
      client.proposes("b");
      var both = client.drainSent();
      client.getsError(both.get(1), new SessionExpired("gone"));
      client.getsError(both.get(0), new SessionExpired("gone"));
      client.getsReply(OpenSession.class, SessionId.of(9));
      var again = client.drainSent();
      assertThat(again)
          .extracting(sent -> ((ProposeOnce<?>) sent.message()).command().toString())
          .containsExactly("a", "b");
      assertThat(serial(again.get(0))).isEqualTo(new SerialNumber(SessionId.of(9), 1, 1));
    }

    @Test
    @DisplayName(
        "a command that may have taken effect is not sent in another session, and its outcome is"
            + " unknown")
    void sentTwice() {
      var client = ClientUnderTest.withSession("");
      var caller = client.proposes("a");
      client.drainSent();
      client.advanceMillis(RESEND_AFTER_MILLIS);
      client.getsError(client.sends(ProposeOnce.class), new SessionExpired("gone"));
      assertFailed(caller, OutcomeUnknown.class);
      client.sendsNothing();
    }

    @Test
    @DisplayName("a command whose attempts certainly had no effect is sent again in a new session")
    void commandWithoutEffectIsResentInNewSession() {
      var client = ClientUnderTest.withSession("");
      var caller = client.proposes("a");
      client.getsError(client.sends(ProposeOnce.class), notLeader(P3));
      client.getsError(client.sends(ProposeOnce.class), new SessionExpired("gone"));
      assertThat(caller.hasMessages()).isFalse();
      client.getsReply(OpenSession.class, SessionId.of(9));
      client.getsReply(ProposeOnce.class, resultAt("a", 10));
      assertThat(caller.receiveMessage().getValue()).isEqualTo("a");
    }

    @Test
    @DisplayName("a client whose session has expired before its first reply pauses before the next")
    void pausesAfterUnusedSession() {
      var client = new ClientUnderTest();
      var caller = client.proposes("a");
      client.getsReply(OpenSession.class, SESSION);

      client.getsError(client.sends(ProposeOnce.class), new SessionExpired("gone"));

      client.sendsNothing();
      client.advanceMillis(TIMEOUT_MILLIS / 5);
      client.getsReply(OpenSession.class, SessionId.of(9));
      client.getsReply(ProposeOnce.class, resultAt("a", 10));
      assertThat(caller.receiveMessage().getValue()).isEqualTo("a");
    }

    @Test
    @DisplayName("an idle client sends keep-alives, one at a time")
    void keepsAlive() {
      var client = ClientUnderTest.withSession("");
      client.keepAliveIsDue();
      client.sendsNothing(); // A command was answered in this keep-alive interval.
      client.keepAliveIsDue();
      client.sends(KeepAlive.class);
      client.keepAliveIsDue();
      client.sendsNothing();
    }

    @Test
    @DisplayName(
        "after a keep-alive fails with SessionExpired, only the next command opens a new session")
    void expiredAtKeepAlive() {
      var client = ClientUnderTest.withSession("");
      client.keepAliveIsDue(); // A command was answered in this keep-alive interval.
      client.keepAliveIsDue();

      client.getsError(client.sends(KeepAlive.class), new SessionExpired("gone"));

      client.keepAliveIsDue();
      client.sendsNothing();
      client.proposes("a");
      client.sends(OpenSession.class);
    }
  }

  @Nested
  @DisplayName("Reads")
  class Reads {
    private ReadWithIndex<?> read(Sent sent) {
      return (ReadWithIndex<?>) sent.message();
    }

    @Test
    @DisplayName(
        "a read with session consistency requires the highest index that the client has seen")
    void sessionReads() {
      var client = ClientUnderTest.withSession("");
      client.reads(ReadConsistency.session());
      var first = client.sends(ReadWithIndex.class);
      assertThat(read(first).consistency()).isEqualTo(ReadConsistency.atLeast(LogIndex.of(3)));
      client.getsReply(first, resultAt("x", 7));
      client.reads(ReadConsistency.session());
      var second = client.sends(ReadWithIndex.class);
      assertThat(read(second).consistency()).isEqualTo(ReadConsistency.atLeast(LogIndex.of(7)));
    }

    @Test
    @DisplayName("consecutive reads with session consistency are sent to different peers")
    void sessionReadsAlternate() {
      var client = ClientUnderTest.withSession("");
      client.reads(ReadConsistency.session());
      var first = client.sends(ReadWithIndex.class);
      client.getsReply(first, resultAt("x", 7));

      client.reads(ReadConsistency.session());

      assertThat(client.sends(ReadWithIndex.class).to()).isNotEqualTo(first.to());
    }

    @Test
    @DisplayName("each session read goes to the local peer, and then to the others if they refuse")
    void localPeerFirst() {
      var client = ClientUnderTest.withSession("");
      client.runsBeside(P3);
      for (var i = 0; i < 3; i++) {
        client.reads(ReadConsistency.session());
      }
      var reads = client.drainSent();
      assertThat(reads).extracting(Sent::to).containsExactly(P3, P3, P3);

      client.getsError(reads.get(0), notLeader());
      var second = client.sends(ReadWithIndex.class);
      client.getsError(second, notLeader());

      assertThat(List.of(second.to(), client.sends(ReadWithIndex.class).to()))
          .containsExactly(P1, P2);
    }

    @Test
    @DisplayName("a linearizable read follows a leader hint and is sent again if no reply arrives")
    void repeated() {
      var client = ClientUnderTest.withSession("");
      var caller = client.reads(ReadConsistency.linearizable());
      client.getsError(client.sends(ReadWithIndex.class), notLeader(P2));
      client.advanceMillis(RESEND_AFTER_MILLIS);
      var repeated = client.drainSent();
      assertThat(repeated.get(0).to()).isEqualTo(P2);
      client.getsReply(repeated.get(repeated.size() - 1), resultAt("x", 7));
      assertThat(caller.receiveMessage().getValue()).isEqualTo("x");
    }

    @Test
    @DisplayName("a refused read fails with the reason, even if an earlier attempt has no reply")
    void refused() {
      var client = ClientUnderTest.withSession("");
      var caller = client.reads(ReadConsistency.linearizable());
      client.drainSent();
      client.advanceMillis(RESEND_AFTER_MILLIS);
      var tooLarge = new CommandRefused(CommandRefused.Reason.TOO_LARGE, "too large");
      client.getsError(client.sends(ReadWithIndex.class), tooLarge);
      assertFailed(caller, CommandRefused.class);
    }

    @Test
    @DisplayName("a read without a reply fails with NotLeader, because it has no effect")
    void timedOut() {
      var client = ClientUnderTest.withSession("");
      var caller = client.reads(ReadConsistency.linearizable());
      client.advanceMillis(TIMEOUT_MILLIS);
      assertFailed(caller, NotLeader.class);
    }
  }
}
