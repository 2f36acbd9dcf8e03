package io.pekkoraft.guide;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ManualTimeExampleTest {
  @Test
  @DisplayName("a group in memory elects a leader and commits a command while manual time passes")
  void commits() {
    var kit =
        ActorTestKit.create(ManualTime.config().withFallback(PersistenceTestKitPlugin.config()));
    try {
      var time = ManualTime.get(kit.system());
      var counter =
          RaftGroup.spawn(kit.system(), "counter", PeerId.setOf("p1", "p2", "p3"), Counter::new);

      var sum = counter.propose(new Counter.Add(42)).toCompletableFuture();
      while (!sum.isDone()) {
        time.timePasses(Duration.ofMillis(100));
      }
      assertThat(sum).isCompletedWithValue(42L);
    } finally {
      kit.shutdownTestKit();
    }
  }
}
