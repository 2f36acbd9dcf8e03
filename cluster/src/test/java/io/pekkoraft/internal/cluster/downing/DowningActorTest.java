package io.pekkoraft.internal.cluster.downing;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class DowningActorTest {
  @Test
  @DisplayName("an application that blocks the default dispatcher does not stop the lease renewals")
  void dispatcher() {
    var props = new QuorumDowningProvider(null).downingActorProps().get();

    assertThat(props.dispatcher()).isEqualTo("pekko.actor.internal-dispatcher");
  }
}
