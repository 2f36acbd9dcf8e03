package io.pekkoraft.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.transport.InboundRequests.RequestDeduplicator;
import io.pekkoraft.internal.transport.NodeMessage.RequestId;
import java.util.HashSet;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RequestDeduplicatorTest {
  private final RequestDeduplicator requestDeduplicator = new RequestDeduplicator();

  private boolean recordIfNew(long uid, long number) {
    return requestDeduplicator.recordIfNew(new RequestId(uid, number));
  }

  @Test
  @DisplayName("each request counts as new exactly once, in any order of arrival")
  void once() {
    assertThat(recordIfNew(1, 1)).isTrue();
    assertThat(recordIfNew(1, 3)).isTrue();
    assertThat(recordIfNew(1, 2)).isTrue();
    assertThat(recordIfNew(1, 3)).isFalse();
    assertThat(recordIfNew(1, 2)).isFalse();
    assertThat(recordIfNew(1, 1)).isFalse();
  }

  @Test
  @DisplayName("the numbers of a restarted node start again")
  void restarted() {
    assertThat(recordIfNew(1, 1)).isTrue();
    assertThat(recordIfNew(2, 1)).isTrue();
    assertThat(recordIfNew(2, 1)).isFalse();
  }

  @Test
  @DisplayName(
      "a late duplicate from before a restart is not new and has no effect on later requests")
  void earlierStart() {
    assertThat(recordIfNew(1, 1)).isTrue();
    assertThat(recordIfNew(2, 1)).isTrue();
    assertThat(recordIfNew(1, 1)).isFalse();
    assertThat(recordIfNew(2, 1)).isFalse();
    assertThat(recordIfNew(3, 1)).isTrue();
    assertThat(recordIfNew(1, 1)).isFalse();
    assertThat(recordIfNew(2, 1)).isFalse();
    assertThat(recordIfNew(3, 2)).isTrue();
  }

  @Test
  @DisplayName("a late first request of the old process does not block the restarted one")
  void oldProcessArrivesSecond() {
    var old = 1;
    var restarted = 2;
    assertThat(recordIfNew(restarted, 1)).isTrue();
    assertThat(recordIfNew(old, 7)).isTrue();
    assertThat(recordIfNew(restarted, 2)).isTrue();
    assertThat(recordIfNew(restarted, 1)).isFalse();
    assertThat(recordIfNew(old, 7)).isFalse();
  }

  @Test
  @DisplayName("only the last restarts are remembered")
  void boundedStarts() {
    for (var start = 1; start <= 1000; start++) {
      assertThat(recordIfNew(start, 1)).isTrue();
      for (var earlier = Math.max(1, start - 1 - RequestDeduplicator.MAX_FORMER);
          earlier < start - 1;
          earlier++) {
        assertThat(recordIfNew(earlier, 2)).isFalse();
      }
    }
    assertThat(recordIfNew(1, 2)).isTrue();
  }

  @Test
  @DisplayName(
      "request numbers below the window count as duplicates, and numbers far above it do not")
  void window() {
    assertThat(recordIfNew(1, 5)).isTrue();
    assertThat(recordIfNew(1, 5L + RequestDeduplicator.WINDOW)).isTrue();
    assertThat(recordIfNew(1, 5)).isFalse();
    assertThat(recordIfNew(1, 6)).isTrue();
    assertThat(recordIfNew(1, 10L * RequestDeduplicator.WINDOW + 5)).isTrue();
    assertThat(recordIfNew(1, 0)).isFalse();
  }

  @Test
  @DisplayName(
      "within the window, each request number counts as new exactly once, in any order of arrival")
  void anyOrder() {
    var random = new Random(42);
    var seen = new HashSet<Long>();
    for (var i = 1; i < 300_000; i++) {
      var number = (long) Math.max(1, i - random.nextInt(1000));
      assertThat(recordIfNew(7, number)).as("number %d", number).isEqualTo(seen.add(number));
    }
  }
}
