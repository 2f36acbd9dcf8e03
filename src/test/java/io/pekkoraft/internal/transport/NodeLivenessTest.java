package io.pekkoraft.internal.transport;

import static java.time.Duration.ofNanos;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.transport.NodeMessage.Pong;
import java.time.Duration;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** All times are nanoseconds of a clock that the test controls. */
class NodeLivenessTest {
  private static final Address NODE = new Address("pekko", "nodes", "127.0.0.1", 7401);
  private static final long UNREACHABLE_AFTER = 400;
  private static final long MAX_UNREACHABLE_AFTER = 2000;

  private final NodeLiveness liveness = new NodeLiveness(UNREACHABLE_AFTER, MAX_UNREACHABLE_AFTER);

  private static Pong pong(long uid, Duration sentAt) {
    return new Pong(NODE.toString(), uid, sentAt.toNanos());
  }

  @Test
  @DisplayName(
      "a pong makes a node reachable until UNREACHABLE_AFTER has passed since the ping was sent")
  void pongMakesNodeReachable() {
    assertThat(liveness.uidOf(NODE, 0)).isEmpty();
    assertThat(liveness.onPong(NODE, pong(7, ofNanos(100)), 150))
        .containsExactly(new NodeEvent.Reachable(NODE, 7));
    assertThat(liveness.onPong(NODE, pong(7, ofNanos(200)), 250)).isEmpty();
    assertThat(liveness.uidOf(NODE, 599)).contains(7L);
    assertThat(liveness.uidOf(NODE, 600)).isEmpty();
    assertThat(liveness.tick(599)).isEmpty();
    assertThat(liveness.tick(600)).containsExactly(new NodeEvent.Unreachable(NODE));
    assertThat(liveness.tick(700)).isEmpty();
  }

  @Test
  @DisplayName(
      "a restarted node is reported as unreachable, and then as reachable with its new uid")
  void reportsRestart() {
    liveness.onPong(NODE, pong(7, ofNanos(100)), 150);
    assertThat(liveness.onPong(NODE, pong(8, ofNanos(200)), 250))
        .containsExactly(new NodeEvent.Unreachable(NODE), new NodeEvent.Reachable(NODE, 8));
    assertThat(liveness.uidOf(NODE, 300)).contains(8L);
  }

  @Test
  @DisplayName("a node whose process has ended is unreachable, unless it answers again")
  void endedProcessIsUnreachable() {
    assertThat(liveness.onProcessEnded(NODE)).isEmpty();
    liveness.onPong(NODE, pong(7, ofNanos(100)), 150);
    assertThat(liveness.hasEnded(NODE, 7)).isFalse();
    assertThat(liveness.onProcessEnded(NODE)).containsExactly(new NodeEvent.Unreachable(NODE));
    assertThat(liveness.hasEnded(NODE, 7)).isTrue();
    liveness.onPong(NODE, pong(7, ofNanos(200)), 250);
    assertThat(liveness.hasEnded(NODE, 7)).isFalse();
    liveness.onPong(NODE, pong(8, ofNanos(300)), 350);
    assertThat(liveness.hasEnded(NODE, 7)).isTrue();
  }

  @Test
  @DisplayName("a node that announces its shutdown is unreachable until it has been restarted")
  void leavingNodeIsUnreachable() {
    liveness.onPong(NODE, pong(7, ofNanos(100)), 150);
    assertThat(liveness.onLeaving(NODE, 6)).isEmpty();
    assertThat(liveness.onLeaving(NODE, 7)).containsExactly(new NodeEvent.Leaving(NODE));
    assertThat(liveness.onPong(NODE, pong(7, ofNanos(200)), 250)).isEmpty();
    assertThat(liveness.uidOf(NODE, 250)).isEmpty();
    assertThat(liveness.onPong(NODE, pong(8, ofNanos(200)), 250))
        .containsExactly(new NodeEvent.Reachable(NODE, 8));
  }

  @Test
  @DisplayName("a pong that is late, or was overtaken by a later one, does not count")
  void ignoresLatePong() {
    assertThat(liveness.onPong(NODE, pong(7, ofNanos(100)), 2100)).isEmpty();
    liveness.onPong(NODE, pong(8, ofNanos(2200)), 2250);
    assertThat(liveness.onPong(NODE, pong(7, ofNanos(2150)), 2260)).isEmpty();
    assertThat(liveness.uidOf(NODE, 2260)).contains(8L);
  }

  @Test
  @DisplayName("while replies are slow, a node may be silent for twice the longest round-trip time")
  void slowRepliesExtendAllowedSilence() {
    liveness.onPong(NODE, pong(7, ofNanos(100)), 450);
    assertThat(liveness.tick(799)).isEmpty();
    assertThat(liveness.tick(800)).containsExactly(new NodeEvent.Unreachable(NODE));
  }

  @Test
  @DisplayName("the long round-trip time of a paused node does not extend the allowed silence")
  void pauseDoesNotExtendAllowedSilence() {
    liveness.onPong(NODE, pong(7, ofNanos(1000)), 2900);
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
