package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the background jobs of the archive (the continuous backup for point-in-time recovery) by
 * running the {@link ArchiveScenarios} on simulated nodes.
 */
@Tag("simulated")
@FullTier
class ArchiveOnHostsTest {
  @Test
  @DisplayName("the next archiver uploads the writes that a lost one has missed, without a gap")
  void failover() {
    ArchiveScenarios.failover(1);
  }

  @Test
  @DisplayName("the first generation expires, while each time stays restorable for the retention")
  void expiry() {
    ArchiveScenarios.expiry(1);
  }

  @Test
  @DisplayName("under random faults each shown time restores exactly, and the seed replays the run")
  void replays() {
    assertThat(ArchiveScenarios.chaos(1, 3).hash()).isEqualTo(ArchiveScenarios.chaos(1, 3).hash());
  }
}
