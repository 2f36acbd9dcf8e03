package io.pekkoraft.internal.core.transport.tcp;

import static io.pekkoraft.internal.core.transport.tcp.LinkSpeed.FAST_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LinkSpeedTest {
  private static final long WINDOW = LinkSpeed.WINDOW.toNanos();
  private static final long START = -7 * WINDOW;

  private final LinkSpeed speed = new LinkSpeed();

  @Test
  @DisplayName("a link that never reaches the volume in one window is slow, however much it sends")
  void slowLink() {
    for (var now = START; now < START + 20 * WINDOW; now += WINDOW) {
      speed.sent(FAST_BYTES - 1, now);
      assertThat(speed.isFast(now)).isFalse();
    }
  }

  @Test
  @DisplayName("a link is fast from reaching the volume until a window has missed it")
  void fastLink() {
    speed.sent(FAST_BYTES - 1, START);
    speed.sent(1, START + 1);

    assertThat(speed.isFast(START + 1)).isTrue();
    assertThat(speed.isFast(START + WINDOW)).isTrue();
    assertThat(speed.isFast(START + 2 * WINDOW)).isFalse();
  }

  @Test
  @DisplayName("a link that has stalled is slow, although its last window was fast")
  void stalledLink() {
    speed.sent(FAST_BYTES, START);

    assertThat(speed.isFast(START + 2 * WINDOW)).isFalse();
  }
}
