package io.pekkoraft.internal.store.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class DownloadTimeoutTest {
  @Test
  @DisplayName("the timeout grows with the bytes at stake, up to the lease of the checkpoint")
  void growsWithBytes() {
    assertThat(DownloadTimeout.of(0)).hasSeconds(5);
    assertThat(DownloadTimeout.of(10L << 30)).hasSeconds(325);
    assertThat(DownloadTimeout.of(1L << 40)).isEqualTo(CheckpointLeases.LONG);
  }
}
