package io.pekkoraft.internal.core.transport.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RejectedPeersTest {
  private static final String NEW = "raft://shop@127.0.0.1:2";

  private final RejectedPeers peers = new RejectedPeers();

  private String dropAt(int seconds, Optional<Address> known) {
    return peers
        .record("g", PeerId.of("n3"), NEW, known, Duration.ofSeconds(seconds).toNanos())
        .orElse("");
  }

  @Test
  @DisplayName("a peer that keeps sending from another address causes a warning with the remedy")
  void warnsOfLastingMismatch() {
    var known = Optional.of(new Address("raft", "shop", "127.0.0.1", 1));

    assertThat(dropAt(0, known)).isEmpty();
    assertThat(dropAt(100, known)).as("an unrelated drop").isEmpty();
    assertThat(dropAt(105, known)).contains("127.0.0.1:1", "set-address n3 " + NEW + " --group g");
    assertThat(dropAt(134, known)).isEmpty();
    assertThat(dropAt(135, Optional.empty())).contains("accept-newcomers");
  }
}
