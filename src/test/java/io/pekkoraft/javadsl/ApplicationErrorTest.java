package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.Serialization;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests how a group handles an {@link Error} in the application's code. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ApplicationErrorTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          // A fatal error that reached Pekko would exit the JVM.
          ConfigFactory.parseString(
                  "pekko.jvm-exit-on-fatal-error = on, pekko-raft.temporary-data-dir = on")
              .withFallback(
                  ConfigFactory.parseString("pekko-raft.proposals.max-command-size = 1 MiB"))
              .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
              .withFallback(ConfigFactory.load()));

  private record Parse(String text) implements Command<Integer>, CborSerializable {}

  private record GetDepth() implements Query<Integer>, CborSerializable {}

  /** Recurses once for each character of a text, so that a long text overflows the stack. */
  private static final class Parser extends StateMachine<Integer> {
    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<Integer> commandHandler() {
      return (context, depth, parse) -> {
        var next = depth(((Parse) parse).text(), 0);
        return Effect().persist(next).thenReply(next);
      };
    }

    @Override
    public QueryHandler<Integer> queryHandler() {
      return (depth, get) -> depth;
    }

    private static int depth(String text, int at) {
      return at == text.length() ? 0 : 1 + depth(text, at + 1);
    }
  }

  private static boolean failsToApply(Explanation peer) {
    return peer.problems().stream().anyMatch(it -> it.kind() == Problem.Kind.APPLY_FAILING);
  }

  /** Waits until all peers fail to apply an entry, and returns the index of that entry. */
  private static LogIndex awaitApplyFailureOnAllPeers(RaftGroup group) throws Exception {
    var explained =
        awaitValue(
            () -> await(group.admin().explain()).values(),
            peers -> peers.stream().allMatch(ApplicationErrorTest::failsToApply));
    return explained.iterator().next().status().orElseThrow().lastApplied().next();
  }

  @Test
  @FullTier
  @DisplayName(
      "a handler that overflows the stack stops only its own group, until the entry is skipped")
  void stackOverflow() throws Exception {
    var otherGroup = RaftGroup.spawn(kit.system(), "other", PeerId.setOf("p1"), SumMachine::new);
    var peers = PeerId.setOf("p1", "p2", "p3");
    var group = RaftGroup.spawn(kit.system(), "parser", peers, Parser::new);
    assertThat(await(group.propose(new Parse("((")))).isEqualTo(2);
    assertThatThrownBy(() -> await(group.propose(new Parse("(".repeat(200_000)))))
        .hasCauseInstanceOf(OutcomeUnknown.class)
        .hasMessageContaining("StackOverflowError");

    var index = awaitApplyFailureOnAllPeers(group);
    assertThatThrownBy(() -> await(group.propose(new Parse("("))))
        .satisfies(refused ->
            assertThat(refused.getCause())
                .isInstanceOfAny(Overloaded.class, RaftException.NotLeader.class));
    assertThat(await(otherGroup.propose(new Add(1)))).isEqualTo(1);

    await(group.admin().skipEntry(index, Set.of()));
    assertThat(await(group.read(new GetDepth()))).isEqualTo(2);
    assertThat(await(group.propose(new Parse("(((")))).isEqualTo(3);
  }

  @Test
  @DisplayName("an entry that a peer has applied can't be skipped")
  void appliedEntry() throws Exception {
    var group = RaftGroup.spawn(kit.system(), "applied", PeerId.setOf("p1"), SumMachine::new);
    assertThat(await(group.propose(new Add(1)))).isEqualTo(1);
    assertThatThrownBy(() -> await(group.admin().skipEntry(LogIndex.of(1), Set.of())))
        .hasCauseInstanceOf(ChangeRefused.class)
        .hasMessageContaining("Peer p1 has applied the entry at index 1");
    assertThatThrownBy(() -> await(group.admin().skipEntry(LogIndex.of(1), PeerId.setOf("p1"))))
        .as("even if the peer is listed as lost")
        .hasMessageContaining("Peer p1 has applied the entry at index 1");
  }

  /** A state machine whose snapshots fail with an OutOfMemoryError, except for the sum 0. */
  private static final class OutOfMemoryOnSnapshot extends SumMachine {
    @Override
    public SnapshotFormat<Long> snapshotFormat(Serialization serialization) {
      var format = super.snapshotFormat(serialization);
      return new SnapshotFormat<>() {
        @Override
        public void write(Long sum, OutputStream out) throws IOException {
          if (sum != 0) {
            throw new OutOfMemoryError("Java heap space");
          }
          format.write(sum, out);
        }

        @Override
        public Long read(InputStream in) throws IOException {
          return format.read(in);
        }
      };
    }
  }

  @Test
  @DisplayName(
      "a snapshot that fails for lack of memory is reported, and the peer continues with its log")
  void outOfMemory() throws Exception {
    var group =
        RaftGroup.spawn(kit.system(), "large", PeerId.setOf("p1"), OutOfMemoryOnSnapshot::new);
    assertThat(await(group.propose(new Add(2)))).isEqualTo(2);
    assertThatThrownBy(
            () -> await(group.admin().takeSnapshot(PeerId.of("p1"), Duration.ofSeconds(30))))
        .hasCauseInstanceOf(ChangeRefused.class)
        .hasMessageContaining("OutOfMemoryError: Java heap space");
    assertThat(await(group.propose(new Add(3)))).isEqualTo(5);
  }
}
