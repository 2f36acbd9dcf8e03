package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.TestEvents;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SegmentBuilderTest {
  private final ModelCluster cluster = new ModelCluster(100, new MemoryStore(), 3);

  @Test
  @DisplayName(
      "an offered instant has an acknowledged write whose offset lies within a write that was under"
          + " way")
  void overlappingWrites() {
    var acknowledged = TestEvents.idInGroup("A", 1, ModelCluster.GROUPS);
    cluster.members.get(1).lead(1, 0);
    cluster.members.get(2).lead(2, 0);
    cluster.catchUp();
    cluster.pass(Duration.ofSeconds(1));
    cluster.submit(TestEvents.append(TestEvents.idInGroup("A", 2, ModelCluster.GROUPS), 1, 10));
    cluster.run(TestEvents.append(acknowledged, 1, 2));
    cluster.pass(Duration.ofSeconds(2));

    cluster.archiver().rounds();

    assertThat(cluster.archiver().status().newest()).contains(cluster.now());
    assertThat(ModelCluster.orderOf(cluster.restore(RestorePoint.at(cluster.now()))))
        .extracting(FeedPage.Entry::persistenceId)
        .contains(acknowledged);
  }
}
