package io.pekkoraft.internal.core.group;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class CatchUpWaitTest {
  @Test
  @DisplayName("waiting for catch-up fails when the actor system terminates")
  void failsAtTermination() {
    var kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));
    var caughtUp =
        new CatchUpWait(
                kit.system(),
                () -> CompletableFuture.completedStage(new TreeMap<>()),
                PeerId.of("p1"),
                PeerSettings.create(kit.system()).client())
            .whenCaughtUp();

    kit.shutdownTestKit();

    assertThatThrownBy(() -> await(caughtUp)).hasCauseInstanceOf(OutcomeUnknown.class);
  }
}
