package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@Processes
class OpenPortTest {
  @Test
  @DisplayName(
      "an actor system whose remoting is open to anyone does not start, even without a group")
  void refusedAtStart() throws Exception {
    Network.runIsolated(OpenPortTest.class);
  }

  public static void main(String[] args) {
    new Network();
    var open =
        ConfigFactory.parseString(
            """
            include classpath("pekko-raft-node")
            pekko-raft.temporary-data-dir = on
            pekko.remote.artery.canonical { hostname = "%s", port = 0 }
            """
                .formatted(Network.BRIDGE));
    var trusted = ConfigFactory.parseString("pekko-raft.trusted-network = on").withFallback(open);

    var refusal = catchThrowable(() -> startAndStop(open));
    startAndStop(trusted);

    assertThat(refusal).hasStackTraceContaining("pekko-raft.trusted-network = on");
  }

  private static void startAndStop(Config config) {
    var system =
        ActorSystem.create(
            Behaviors.empty(),
            "app",
            config.withFallback(ConfigFactory.defaultReference()).resolve());
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
  }
}
