package io.pekkoraft.internal.core.raft.persistence;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.SumMachine;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.Serialization;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class SharedBudgetTest {
  private static final int GROUPS = 4;
  private static final int ROUNDS = 15;
  private static final int IN_FLIGHT = 8;
  private static final long BUDGET_BYTES = 4 * 1024 * 1024;
  private static final String LARGE_TEXT = "x".repeat(32 * 1024);

  @TempDir Path directory;

  private record AddLength(String text) implements Command<Long>, CborSerializable {}

  private static class TotalLengthMachine extends StateMachine<Long> {
    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Long> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              AddLength.class,
              (sum, add) -> {
                var next = sum + add.text().length();
                return Effect().persist(next).thenReply(next);
              })
          .build();
    }

    @Override
    public QueryHandler<Long> queryHandler() {
      return (sum, get) -> sum;
    }
  }

  private ActorTestKit startNode() {
    return ActorTestKit.create(
        "budget",
        ConfigFactory.parseString(
                """
                pekko-raft.data-dir = "%s"
                pekko-raft.memory-budget = %d
                pekko-raft.client.timeout = 60s
                """
                    .formatted(directory, BUDGET_BYTES))
            .withFallback(ConfigFactory.load("long-timeouts.conf")));
  }

  private static List<RaftClient> startGroups(ActorTestKit kit) {
    var clients = new ArrayList<RaftClient>();
    for (var i = 0; i < GROUPS; i++) {
      var peers = PeerId.setOf("p1");
      var group = RaftGroup.spawn(kit.system(), "g" + i, peers, TotalLengthMachine::new);
      clients.add(RaftClient.start(group));
    }
    return clients;
  }

  @Test
  @DisplayName(
      "groups that write more than three times their shared memory budget use less than twice the"
          + " budget, before and after a restart")
  void memoryStaysBounded() throws Exception {
    var bytesPerGroup = (long) ROUNDS * IN_FLIGHT * LARGE_TEXT.length();
    assertThat(GROUPS * bytesPerGroup).isGreaterThan(3 * BUDGET_BYTES);

    var kit = startNode();
    try {
      var budget = MemoryBudget.get(kit.system());
      var clients = startGroups(kit);
      for (var round = 0; round < ROUNDS; round++) {
        var replies = new ArrayList<CompletableFuture<Long>>();
        for (var i = 0; i < IN_FLIGHT; i++) {
          clients.forEach(client ->
              replies.add(client.propose(new AddLength(LARGE_TEXT)).toCompletableFuture()));
        }
        for (var reply : replies) {
          await(reply);
        }
        assertThat(budget.used()).isLessThan(2 * budget.max());
      }
      for (var client : clients) {
        assertThat(await(client.read(new SumMachine.Get()))).isEqualTo(bytesPerGroup);
      }
    } finally {
      kit.shutdownTestKit();
    }

    var restarted = startNode();
    try {
      for (var client : startGroups(restarted)) {
        assertThat(await(client.propose(new AddLength("x")))).isEqualTo(bytesPerGroup + 1);
      }
      var budget = MemoryBudget.get(restarted.system());
      assertThat(budget.used()).isLessThan(2 * budget.max());
    } finally {
      restarted.shutdownTestKit();
    }
  }

  /** Writes snapshots, but can read only that of the empty state. */
  private static final class UnreadableMachine extends TotalLengthMachine {
    @Override
    public SnapshotFormat<Long> snapshotFormat(Serialization serialization) {
      return new SnapshotFormat<>() {
        @Override
        public void write(Long state, OutputStream out) throws IOException {
          out.write(state == 0 ? 0 : 1);
        }

        @Override
        public Long read(InputStream in) throws IOException {
          if (in.read() != 0) {
            throw new IOException("unknown phase");
          }
          return 0L;
        }
      };
    }
  }

  @Test
  @DisplayName("a group whose snapshots fail rejects commands, and another group writes on")
  void onlyFailingGroupRejects() throws Exception {
    var kit = startNode();
    try {
      var peers = PeerId.setOf("p1");
      var failing = RaftGroup.spawn(kit.system(), "failing", peers, UnreadableMachine::new);
      var healthy =
          RaftClient.start(
              RaftGroup.spawn(kit.system(), "healthy", peers, TotalLengthMachine::new));

      var error =
          awaitValue(
              () ->
                  await(
                      failing
                          .propose(new AddLength(LARGE_TEXT.repeat(3)))
                          .handle((sum, failure) -> String.valueOf(failure))),
              it -> it.contains("can't take a snapshot"));

      assertThat(error).contains("Group failing", "unknown phase").doesNotContain("again");
      for (var bytes = 0L; bytes < 2 * BUDGET_BYTES; bytes += LARGE_TEXT.length()) {
        await(healthy.propose(new AddLength(LARGE_TEXT)));
      }
    } finally {
      kit.shutdownTestKit();
    }
  }
}
