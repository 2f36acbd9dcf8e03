package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Problem;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what a real Raft group does when its state machine has a state that could not be restored
 * from a snapshot.
 */
class UnrestorableStateTest {
  private static final PeerId PEER = PeerId.of("p1");
  private static final String NOTE = "x".repeat(20_000);

  @AutoClose("shutdownTestKit")
  private ActorTestKit kit;

  private volatile boolean isCorrected;

  /** Jackson can't read this type, because it is neither sealed nor annotated. */
  interface Phase {}

  record Running(String worker) implements Phase {}

  record Jobs(int count, Map<String, Phase> phases) implements CborSerializable {}

  record Start(String note) implements Command<Integer>, CborSerializable {}

  private static final Map<String, Phase> UNREADABLE = Map.of("a", new Running("w"));

  private static StateMachine<Jobs> machine(Map<String, Phase> first, Map<String, Phase> later) {
    return new StateMachine<>() {
      @Override
      public Jobs emptyState() {
        return new Jobs(0, first);
      }

      @Override
      public CommandHandler<Jobs> commandHandler() {
        return (context, jobs, command) ->
            Effect().persist(new Jobs(jobs.count() + 1, later)).thenReply(jobs.count() + 1);
      }
    };
  }

  @BeforeEach
  void start(@TempDir Path directory) {
    kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(
                    Map.of(
                        "pekko-raft.data-dir",
                        directory.toString(),
                        "pekko-raft.proposals.max-command-size",
                        "32 KiB",
                        "pekko-raft.limits-for-tests.snapshots.max-size",
                        "64 KiB",
                        "pekko-raft.snapshots.max-log-size",
                        "256 KiB"))
                .withFallback(ConfigFactory.load("long-timeouts.conf")));
  }

  @Test
  @DisplayName("spawn fails if the empty state can't be read back")
  void emptyState() {
    assertThatThrownBy(() ->
            RaftGroup.spawn(
                kit.system(), "jobs", Set.of(PEER), () -> machine(UNREADABLE, UNREADABLE)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll(Jobs.class.getName(), "at Jobs.phases[]");
  }

  @Test
  @DisplayName(
      "the fault is in the status after one command, a full log rejects commands for good, and a"
          + " corrected release recovers every acknowledged command")
  void laterState() throws Exception {
    var group =
        RaftGroup.spawn(
            kit.system(),
            "jobs",
            Set.of(PEER),
            () -> machine(Map.of(), isCorrected ? Map.of() : UNREADABLE));
    var acknowledged = await(group.propose(new Start("")));

    awaitUntil(() -> !faultsOf(group).isEmpty());
    assertThat(faultsOf(group).get(0).text()).contains(Jobs.class.getName(), "at Jobs.phases[]");

    Throwable refusal = null;
    while (refusal == null && acknowledged < 100) {
      try {
        acknowledged = await(group.propose(new Start(NOTE)));
      } catch (ExecutionException e) {
        refusal = e.getCause();
      }
    }
    assertThat(refusal)
        .isInstanceOf(CommandRefused.class)
        .hasMessageContainingAll("Group jobs", "at Jobs.phases[]")
        .hasMessageNotContaining("again");
    assertThatThrownBy(() -> await(RaftClient.start(group).propose(new Start(""))))
        .hasCauseInstanceOf(CommandRefused.class)
        .hasMessageContaining("at Jobs.phases[]");

    isCorrected = true;
    await(group.admin().restartPeer(PEER));
    // The log is full until the restarted peer has written a snapshot. A client retries until then.
    assertThat(await(RaftClient.start(group).propose(new Start("")))).isEqualTo(acknowledged + 1);
    assertThat(faultsOf(group)).isEmpty();
  }

  private static List<Problem> faultsOf(RaftGroup group) throws Exception {
    return await(group.admin().explain()).get(PEER).problems().stream()
        .filter(problem -> problem.kind() == Problem.Kind.STATE_NOT_SERIALIZABLE)
        .toList();
  }
}
