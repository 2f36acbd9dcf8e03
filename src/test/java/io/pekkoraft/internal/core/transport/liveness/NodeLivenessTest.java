package io.pekkoraft.internal.core.transport.liveness;

import static java.time.Duration.ofNanos;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.transport.NodeMessage.Pong;
import io.pekkoraft.internal.core.transport.NodeSettings;
import java.time.Duration;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests when a node counts as reachable. All times are nanoseconds of a clock that the test
 * controls.
 */
class NodeLivenessTest {
  private static final Address NODE = new Address("pekko", "nodes", "127.0.0.1", 7401);
  private static final long UNREACHABLE_AFTER = 400;
  private static final long MAX_UNREACHABLE_AFTER = 2000;
  private static final long UID = 7;
  private static final long EARLIER_UID = 6;
  private static final long UID_AFTER_RESTART = 8;

  private final NodeLiveness liveness = new NodeLiveness(settings());

  private static NodeSettings settings() {
    return new NodeSettings(
        Duration.ofNanos(100),
        Duration.ofNanos(UNREACHABLE_AFTER),
        Duration.ofNanos(MAX_UNREACHABLE_AFTER),
        Duration.ofSeconds(2),
        1,
        false);
  }

  private static Pong pong(long uid, Duration sentAt) {
    return new Pong(NODE.toString(), uid, sentAt.toNanos());
  }

  @Test
  @DisplayName(
      "a pong makes a node reachable until UNREACHABLE_AFTER has passed since the ping was sent")
  void pongMakesNodeReachable() {
    assertThat(liveness.uidOf(NODE, 0)).isEmpty();
    assertThat(liveness.onPong(NODE, pong(UID, ofNanos(100)), 150))
        .containsExactly(new NodeEvent.Reachable(NODE, UID));
    assertThat(liveness.onPong(NODE, pong(UID, ofNanos(200)), 250)).isEmpty();
    assertThat(liveness.uidOf(NODE, 599)).contains(UID);
    assertThat(liveness.uidOf(NODE, 600)).isEmpty();
    assertThat(liveness.tick(599)).isEmpty();
    assertThat(liveness.tick(600)).containsExactly(new NodeEvent.Unreachable(NODE));
    assertThat(liveness.tick(700)).isEmpty();
  }

  @Test
  @DisplayName(
      "a restarted node is reported as unreachable, and then as reachable with its new uid")
  void reportsRestart() {
    liveness.onPong(NODE, pong(UID, ofNanos(100)), 150);
    assertThat(liveness.onPong(NODE, pong(UID_AFTER_RESTART, ofNanos(200)), 250))
        .containsExactly(
            new NodeEvent.Unreachable(NODE), new NodeEvent.Reachable(NODE, UID_AFTER_RESTART));
    assertThat(liveness.uidOf(NODE, 300)).contains(UID_AFTER_RESTART);
  }

  @Test
  @DisplayName("a node whose process has ended is unreachable, unless it answers again")
  void endedProcessIsUnreachable() {
    assertThat(liveness.onProcessEnded(NODE)).isEmpty();
    liveness.onPong(NODE, pong(UID, ofNanos(100)), 150);
    assertThat(liveness.hasEnded(NODE, UID)).isFalse();
    assertThat(liveness.onProcessEnded(NODE)).containsExactly(new NodeEvent.Unreachable(NODE));
    assertThat(liveness.hasEnded(NODE, UID)).isTrue();
    liveness.onPong(NODE, pong(UID, ofNanos(200)), 250);
    assertThat(liveness.hasEnded(NODE, UID)).isFalse();
    liveness.onPong(NODE, pong(UID_AFTER_RESTART, ofNanos(300)), 350);
    assertThat(liveness.hasEnded(NODE, UID)).isTrue();
  }

  @Test
  @DisplayName("a node that announces its shutdown is unreachable until it has been restarted")
  void leavingNodeIsUnreachable() {
    liveness.onPong(NODE, pong(UID, ofNanos(100)), 150);
    assertThat(liveness.onLeaving(NODE, EARLIER_UID)).isEmpty();
    assertThat(liveness.onLeaving(NODE, UID)).containsExactly(new NodeEvent.Leaving(NODE));
    assertThat(liveness.onPong(NODE, pong(UID, ofNanos(200)), 250)).isEmpty();
    assertThat(liveness.uidOf(NODE, 250)).isEmpty();
    assertThat(liveness.onPong(NODE, pong(UID_AFTER_RESTART, ofNanos(200)), 250))
        .containsExactly(new NodeEvent.Reachable(NODE, UID_AFTER_RESTART));
  }

  @Test
  @DisplayName("a pong that is late, or was overtaken by a later one, does not count")
  void ignoresLatePong() {
    assertThat(liveness.onPong(NODE, pong(UID, ofNanos(100)), 2100)).isEmpty();
    liveness.onPong(NODE, pong(UID_AFTER_RESTART, ofNanos(2200)), 2250);
    assertThat(liveness.onPong(NODE, pong(UID, ofNanos(2150)), 2260)).isEmpty();
    assertThat(liveness.uidOf(NODE, 2260)).contains(UID_AFTER_RESTART);
  }

  @Test
  @DisplayName("while pongs are slow, a node may be silent for twice the longest round-trip time")
  void slowPongsExtendAllowedSilence() {
    liveness.onPong(NODE, pong(UID, ofNanos(100)), 450);
    // The round trip took 350 ns, so the node is reachable until 100 + 2 * 350 = 800 ns.
    assertThat(liveness.tick(799)).isEmpty();
    assertThat(liveness.tick(800)).containsExactly(new NodeEvent.Unreachable(NODE));
  }

  @Test
  @DisplayName("the long round-trip time of a paused node does not extend the allowed silence")
  void pauseDoesNotExtendAllowedSilence() {
    liveness.onPong(NODE, pong(UID, ofNanos(1000)), 2900);
    assertThat(liveness.uidOf(NODE, 2900)).isEmpty();
  }

  @Test
  @DisplayName("a ping from a node is remembered for MAX_UNREACHABLE_AFTER")
  void remembersRecentPing() {
    assertThat(liveness.hasPinged(NODE)).isFalse();
    liveness.onPing(NODE, 100);
    liveness.tick(2099);
    assertThat(liveness.hasPinged(NODE)).isTrue();
    liveness.tick(2100);
    assertThat(liveness.hasPinged(NODE)).isFalse();
  }
}
