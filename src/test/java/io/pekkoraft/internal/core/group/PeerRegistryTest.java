package io.pekkoraft.internal.core.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import io.pekkoraft.protocol.RaftMessage;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PeerRegistryTest {
  private static final GroupId ID = GroupId.of(7);

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));

  private final PeerRegistry registry = PeerRegistry.get(kit.system());

  private PeerNetwork startPeer(String id) {
    var network = registry.networkOf("kv", PeerId.of(id));
    network.register(kit.createTestProbe(RaftMessage.class).getRef());
    network.setGroupId(ID);
    return network;
  }

  @Test
  @DisplayName("the id of a group is known until its last local peer has stopped")
  void knowsGroupIdWhilePeerRuns() {
    var first = startPeer("p1");
    var second = startPeer("p2");

    first.unregister();
    assertThat(registry.groupIdOf("kv")).isEqualTo(ID);

    second.unregister();
    assertThat(registry.groupIdOf("kv")).isEqualTo(GroupId.NONE);
  }
}
