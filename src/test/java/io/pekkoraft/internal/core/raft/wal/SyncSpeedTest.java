package io.pekkoraft.internal.core.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SyncSpeedTest {
  private final SyncSpeed speed = new SyncSpeed();

  private void sync(int times, long micros) {
    for (var i = 0; i < times; i++) {
      speed.record(TimeUnit.MICROSECONDS.toNanos(micros));
    }
  }

  @Test
  @DisplayName("a disk is slow while its syncs take more than 0.5 ms")
  void followsTheDisk() {
    sync(100, 450);
    assertThat(speed.isSlow()).isFalse();
    sync(100, 550);
    assertThat(speed.isSlow()).isTrue();
    sync(100, 450);
    assertThat(speed.isSlow()).isFalse();
  }

  @Test
  @DisplayName("rare long syncs do not make a fast disk slow")
  void ignoresRareLongSyncs() {
    for (var i = 0; i < 10; i++) {
      sync(20, 150);
      sync(1, 100_000);
      assertThat(speed.isSlow()).isFalse();
    }
  }

  @Test
  @DisplayName("a disk is slow if every fourth sync is long")
  void detectsFrequentLongSyncs() {
    for (var i = 0; i < 20; i++) {
      sync(3, 100);
      sync(1, 8000);
    }
    assertThat(speed.isSlow()).isTrue();
  }

  @Test
  @DisplayName("a fast disk becomes slow after four long syncs in a row")
  void detectsSlowDiskSoon() {
    sync(100, 150);
    sync(4, 5000);
    assertThat(speed.isSlow()).isTrue();
  }
}
