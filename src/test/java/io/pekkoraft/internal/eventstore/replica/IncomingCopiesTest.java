package io.pekkoraft.internal.eventstore.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class IncomingCopiesTest {
  @Test
  @DisplayName("copies wait until they fit on the disk together")
  void space() {
    var copies = new IncomingCopies(() -> 100);
    assertThat(copies.admit("a", 30, 0)).isTrue();
    assertThat(copies.admit("b", 20, 0)).isTrue();
    assertThat(copies.admit("c", 1, 0)).isFalse();

    copies.ended("b");
    assertThat(copies.admit("c", 1, 0)).isTrue();
  }

  @Test
  @DisplayName("a large copy runs alone, for as long as its leader sends")
  void largeCopy() {
    var copies = new IncomingCopies(() -> Long.MAX_VALUE);
    var large = IncomingCopies.MAX_CONCURRENT_BYTES + 1;
    var silence = IncomingCopies.MAX_SILENCE.toNanos();
    assertThat(copies.admit("a", large, 0)).isTrue();
    assertThat(copies.admit("a", large, silence)).isTrue();
    assertThat(copies.admit("b", large, 2 * silence)).isFalse();
    assertThat(copies.admit("b", large, 2 * silence + 1)).isTrue();
  }
}
