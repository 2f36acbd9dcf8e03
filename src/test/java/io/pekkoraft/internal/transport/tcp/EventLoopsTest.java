package io.pekkoraft.internal.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FourEventLoops;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FourEventLoops
class EventLoopsTest {
  @Test
  @DisplayName("the nodes of a test with @FourEventLoops have four event loops")
  void followsSetting() {
    try (var nodes = new ConnectedNodes("", "p1")) {
      var loops = EventLoops.acquire(nodes.system("p1").classicSystem().settings());
      loops.release(); // The node still holds them.
      assertThat(loops.group()).hasSize(4);
    }
  }
}
