package io.pekkoraft.internal.core.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ProcessEndDetectorTest {
  private static final Address NODE = new Address("pekko", "nodes", "127.0.0.1", 7401);
  private static final String NODE_NAME = NODE.toString();

  private final List<Address> ended = new ArrayList<>();
  private final ProcessEndDetector detector = new ProcessEndDetector(ended::add);

  @Test
  @DisplayName(
      "a process has ended when its node refuses connections and has closed all connections that it"
          + " opened")
  void endedIfRefusingAndAllConnectionsClosed() {
    detector.inboundOpened(NODE_NAME);
    detector.inboundOpened(NODE_NAME);
    detector.outboundRefused(NODE);
    detector.inboundClosed(NODE_NAME);
    assertThat(ended).isEmpty();
    detector.inboundClosed(NODE_NAME);
    assertThat(ended).containsExactly(NODE);
  }

  @Test
  @DisplayName("a node that closes its connections but accepts new ones is running")
  void runningIfAcceptingConnections() {
    detector.inboundOpened(NODE_NAME);
    detector.outboundRefused(NODE);
    detector.outboundConnected(NODE);
    detector.inboundClosed(NODE_NAME);
    assertThat(ended).isEmpty();
    detector.outboundRefused(NODE);
    assertThat(ended).containsExactly(NODE);
  }
}
