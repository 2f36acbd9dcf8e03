package io.pekkoraft.cluster.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PublishingMachine;
import io.pekkoraft.PublishingMachine.Count;
import io.pekkoraft.PublishingMachine.Post;
import io.pekkoraft.PublishingMachine.Posted;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests what happens when the log of a {@link ClusterRaft} group starts again from the beginning,
 * as it does after a restore. The test deletes a group and creates it again, and then checks the
 * group's subscribers and the actor that was started with {@code spawnWhileLeader}.
 */
@FullTier
class MachineGroupNotificationsTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  """
                  include classpath("pekko-raft-persistence")
                  include classpath("pekko-raft-test")
                  pekko-raft.client.timeout = 40s
                  """)
              .withFallback(ConfigFactory.defaultReferenceUnresolved())
              .resolve());

  private static void assertOtherGroup(CompletionStage<?> stream) {
    assertThatThrownBy(() -> await(stream))
        .cause()
        .isInstanceOfSatisfying(
            SubscriptionFailed.class,
            e -> assertThat(e.reason()).isEqualTo(SubscriptionFailed.Reason.OTHER_GROUP));
  }

  @Test
  @DisplayName(
      "when a group is created again, live and resuming subscribers fail, and the leader's actor"
          + " gets a higher term")
  void createdAgain() throws Exception {
    var system = kit.system();
    var raft = ClusterRaft.get(system);
    var terms = kit.<Term>createTestProbe();
    var first = raft.init("news", PublishingMachine::new);
    first.spawnWhileLeader(
        "job",
        term -> {
          terms.ref().tell(term);
          return Behaviors.empty();
        });
    var starting = first.localState(Count.class, ReadConsistency.linearizable());
    assertThat(await(starting).state()).isEqualTo(new Count(0));
    await(first.propose(Post.of("old")));
    var oldTerm = terms.receiveMessage();
    var old = await(first.subscribe(Posted.class, LogIndex.ZERO).runWith(Sink.head(), system));
    var live = first.subscribe(Posted.class).toMat(Sink.head(), Keep.both()).run(system);
    await(live.first());

    await(raft.deleteInUse("news"));
    var second = raft.init("news", PublishingMachine::new);
    await(second.propose(Post.of("new")));

    try (var local = await(second.localState(Count.class, ReadConsistency.linearizable()))) {
      assertThat(local.state())
          .as("the local state is that of the new group")
          .isEqualTo(new Count(1));
    }
    assertOtherGroup(live.second());
    assertOtherGroup(second.subscribe(Posted.class, old.index()).runWith(Sink.head(), system));
    assertThat(terms.receiveMessage()).isGreaterThan(oldTerm);
  }
}
