package io.pekkoraft.internal.cluster.placement.driver;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.cluster.placement.node.KnownPlacement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class GroupClientsTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.parseString("pekko-raft.quiescence.after = 250ms"));

  @Test
  @DisplayName("quiescence applies to event groups, but not to the placement group")
  void placementGroupStaysAwake() {
    var system = kit.system();
    var groups =
        new GroupClients(
            system, new KnownPlacement(), /* eventGroups= */ 1, PeerSettings.create(system));

    assertThat(groups.settingsOf("events-0").quiescence().isOn()).isTrue();
    assertThat(groups.settingsOf(PlacementTable.GROUP).quiescence().isOn()).isFalse();
  }
}
