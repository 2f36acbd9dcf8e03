package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.TestSettings;
import io.pekkoraft.internal.cluster.placement.driver.InternalGroups;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests the handle of a group whose peers the cluster places. */
@FullTier
class PlacedGroupTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.load("in-memory-long-timeouts.conf"));

  @Test
  @DisplayName("a handle that knows the leader sends it no command while the group is closed")
  void closedAfterFirstCommand() throws Exception {
    var group =
        RaftGroup.spawn(kit.system(), "closing", PeerId.setOf("p1", "p2", "p3"), SumMachine::new);
    var whyClosed = new AtomicReference<>(Optional.<String>empty());
    var settings = TestSettings.of(kit.system(), "client { timeout = 500ms, start-timeout = 1m }");
    var handle = InternalGroups.placed(kit.system(), "closing", settings, whyClosed::get);
    await(handle.read(new Get()));

    whyClosed.set(Optional.of("The group has been deleted."));

    assertThatThrownBy(() -> await(handle.propose(new Add(1))))
        .hasCauseInstanceOf(RaftException.NotLeader.class)
        .hasMessageContaining("The group has been deleted.");
    assertThat(await(group.read(new Get()))).isEqualTo(0);
    await(group.stop());
  }
}
