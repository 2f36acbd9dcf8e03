package io.pekkoraft.internal.core.raft.figure2;

import static io.pekkoraft.testkit.Rpc.term;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.PeerId;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.StateMachine;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.testkit.Persisted;
import io.pekkoraft.testkit.ProbedPeer;
import io.pekkoraft.testkit.Rpc;
import io.pekkoraft.testkit.Rpc.AppendEntries;
import io.pekkoraft.testkit.Rpc.Entry;
import io.pekkoraft.testkit.Rpc.PreVote;
import io.pekkoraft.testkit.Rpc.PreVoteReply;
import io.pekkoraft.testkit.Rpc.RequestVote;
import io.pekkoraft.testkit.Rpc.VoteReply;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;

/**
 * The base class for the tests of the rules in Figure 2 of the Raft paper. It provides a group in
 * which p1 is a real peer, and test probes act as p2 and p3. These tests use only the public test
 * kit and the default settings.
 */
abstract class ProbedGroup {
  static final PeerId P1 = PeerId.of("p1");
  static final PeerId P2 = PeerId.of("p2");
  static final PeerId P3 = PeerId.of("p3");

  /** Each election timeout ends within this time, and two in a row do not. */
  static final Duration ELECTION_TIMEOUT = Duration.ofMillis(299);

  static ActorTestKit kit;
  static ManualTime time;

  final TestProbe<Rpc> p2 = kit.createTestProbe();
  final TestProbe<Rpc> p3 = kit.createTestProbe();
  ProbedPeer p1;

  record Append(String text) implements Command<String>, CborSerializable {}

  /** Its state is the texts of all commands, and it replies with that state. */
  static final class Text extends StateMachine<String> {
    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<String> commandHandler() {
      return (context, state, command) -> {
        var next = state + ((Append) command).text();
        return Effect().persist(next).thenReply(next);
      };
    }

    @Override
    public QueryHandler<String> queryHandler() {
      return (state, query) -> state;
    }
  }

  @BeforeAll
  static void startActorSystem() {
    kit = ActorTestKit.create(ManualTime.config());
    time = ManualTime.get(kit.system());
  }

  @AfterEach
  void stopPeer() {
    if (p1 != null) {
      p1.close();
    }
  }

  @AfterAll
  static void stopActorSystem() {
    kit.shutdownTestKit();
  }

  /** A disk without a vote, whose log has one entry for each of {@code entryTerms}. */
  static Persisted disk(long currentTerm, long... entryTerms) {
    return Persisted.inTerm(term(currentTerm))
        .withLog(
            IntStream.range(0, entryTerms.length)
                .mapToObj(i -> entry(entryTerms[i], "c" + (i + 1)))
                .toArray(Entry[]::new));
  }

  static Entry entry(long term, String text) {
    return Entry.of(term(term), new Append(text));
  }

  ProbedPeer.Builder groupOfThree() {
    return ProbedPeer.of(P1, Text::new).withProbe(P2, p2.ref()).withProbe(P3, p3.ref());
  }

  void givenFollower(Persisted disk) {
    p1 = groupOfThree().withPersisted(disk).spawn(kit.system());
  }

  void givenPreCandidate(Persisted disk) {
    givenFollower(disk);
    time.timePasses(ELECTION_TIMEOUT);
    bothExpect(PreVote.class);
  }

  /** A candidate in the term after that of {@code disk}. */
  void givenCandidate(Persisted disk) {
    givenPreCandidate(disk);
    p1.tell(new PreVoteReply(disk.currentTerm(), P2, disk.currentTerm(), true));
    bothExpect(RequestVote.class);
  }

  /** A leader in the term after that of {@code disk}, which has sent its no-op. */
  void givenLeader(Persisted disk) {
    givenCandidate(disk);
    p1.tell(new VoteReply(disk.currentTerm().next(), P2, true));
    bothExpect(AppendEntries.class);
  }

  private void bothExpect(Class<? extends Rpc> type) {
    p2.expectMessageClass(type);
    p3.expectMessageClass(type);
  }

  /** Like {@code expectNoMessage} for both probes, but it needs no time to be sure. */
  void expectNothing() {
    p1.status(); // Returns when the peer has sent all that it will send.
    var marker = new VoteReply(term(0), PeerId.of("nobody"), false);
    for (var probe : List.of(p2, p3)) {
      probe.ref().tell(marker);
      probe.expectMessage(marker);
    }
  }

  TestProbe<StatusReply<String>> propose(String text) {
    TestProbe<StatusReply<String>> client = kit.createTestProbe();
    p1.tell(new ClientMessage.Propose<>(new Append(text), client.ref()));
    return client;
  }
}
