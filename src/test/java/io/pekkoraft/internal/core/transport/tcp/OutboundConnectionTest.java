package io.pekkoraft.internal.core.transport.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class OutboundConnectionTest {
  private final AtomicLong clock = new AtomicLong();
  private final List<String> warnings = new ArrayList<>();
  private final List<OutboundConnection> connectAttempts = new ArrayList<>();
  private final OutboundConnection connection =
      new OutboundConnection(connectAttempts::add, warnings::add, clock::get);

  /** Advances the clock, fails a connection attempt, and returns whether that caused a warning. */
  private boolean warnsAfterSeconds(int seconds) {
    clock.addAndGet(Duration.ofSeconds(seconds).toNanos());
    warnings.clear();
    connection.failed("refused");
    return warnings.equals(List.of("refused"));
  }

  @Test
  @DisplayName("a suspicious failure at the first start causes a warning after five seconds")
  void warnsSoonAtFirstStart() {
    connection.failed("timed out", true);
    clock.addAndGet(Duration.ofSeconds(4).toNanos());
    connection.failed("timed out", true);
    assertThat(warnings).isEmpty();

    for (var i = 0; i < 10; i++) {
      clock.addAndGet(Duration.ofSeconds(1).toNanos());
      connection.failed("timed out", true);
    }
    assertThat(warnings).containsExactly("timed out");
    assertThat(connection.failure()).contains("timed out");
  }

  @Test
  @DisplayName("an unreachable node causes a warning after one minute, and then once a minute")
  void warnsOnceAMinute() {
    assertThat(warnsAfterSeconds(0)).isFalse();
    assertThat(warnsAfterSeconds(59)).isFalse();
    assertThat(warnsAfterSeconds(1)).isTrue();
    assertThat(warnsAfterSeconds(59)).isFalse();
    assertThat(warnsAfterSeconds(1)).isTrue();
  }

  @Test
  @DisplayName(
      "a lost connection that is in use is replaced at once, unless it was closed soon after it was"
          + " established")
  void reconnectsIfInUse() {
    // The first connection is in use, but is closed soon after it was established.
    var first = new EmbeddedChannel();
    connection.connected(first);
    connection.send(MessageStream.CONTROL, true, Unpooled.EMPTY_BUFFER);
    first.close();
    assertThat(connectAttempts).isEmpty();

    // The second connection lasts 2 s, but is not in use.
    var second = new EmbeddedChannel();
    connection.connected(second);
    clock.addAndGet(Duration.ofSeconds(2).toNanos());
    second.close();
    assertThat(connectAttempts).isEmpty();

    // The third connection lasts 2 s, and is in use.
    var third = new EmbeddedChannel();
    connection.connected(third);
    clock.addAndGet(Duration.ofSeconds(2).toNanos());
    connection.send(MessageStream.CONTROL, true, Unpooled.EMPTY_BUFFER);
    third.close();
    assertThat(connectAttempts).containsExactly(connection);
  }
}
