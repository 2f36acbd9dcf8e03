package io.pekkoraft.internal.core.transport.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.transport.NodeMessage.RequestId;
import io.pekkoraft.internal.core.transport.request.InboundRequests.RequestDeduplicator;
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
  void eachRequestIsNewOnce() {
    assertThat(recordIfNew(1, 1)).isTrue();
    assertThat(recordIfNew(1, 3)).isTrue();
    assertThat(recordIfNew(1, 2)).isTrue();
    assertThat(recordIfNew(1, 3)).isFalse();
    assertThat(recordIfNew(1, 2)).isFalse();
    assertThat(recordIfNew(1, 1)).isFalse();
  }

  @Test
  @DisplayName("a restarted node has a new uid and may use the same request numbers again")
  void newUidHasOwnNumbers() {
    assertThat(recordIfNew(1, 1)).isTrue();
    assertThat(recordIfNew(2, 1)).isTrue();
    assertThat(recordIfNew(2, 1)).isFalse();
  }

  @Test
  @DisplayName(
      "a late duplicate from before a restart is not new and has no effect on later requests")
  void recognizesDuplicateFromBeforeRestart() {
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
  @DisplayName(
      "if the old uid is first seen after the new uid, requests with the new uid still count"
          + " as new")
  void lateOldUidDoesNotReplaceNewUid() {
    var oldUid = 1;
    var newUid = 2;
    assertThat(recordIfNew(newUid, 1)).isTrue();
    assertThat(recordIfNew(oldUid, 7)).isTrue();
    assertThat(recordIfNew(newUid, 2)).isTrue();
    assertThat(recordIfNew(newUid, 1)).isFalse();
    assertThat(recordIfNew(oldUid, 7)).isFalse();
  }

  @Test
  @DisplayName("only a limited number of a node's earlier uids is remembered")
  void remembersOnlyRecentUids() {
    for (var uid = 1; uid <= 1000; uid++) {
      assertThat(recordIfNew(uid, 1)).isTrue();
      // All uids before the latest two are retired. All requests of a retired uid count as
      // duplicates, as long as that uid is remembered.
      for (var retiredUid = Math.max(1, uid - 1 - RequestDeduplicator.MAX_RETIRED_UIDS);
          retiredUid < uid - 1;
          retiredUid++) {
        assertThat(recordIfNew(retiredUid, 2)).isFalse();
      }
    }
    assertThat(recordIfNew(1, 2)).as("uid 1 is forgotten").isTrue();
  }

  @Test
  @DisplayName(
      "request numbers below the window count as duplicates, and numbers far above it do not")
  void numbersBelowWindowAreDuplicates() {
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
  void eachNumberIsNewOnceInRandomOrder() {
    var random = new Random(42);
    var seen = new HashSet<Long>();
    for (var i = 1; i < 300_000; i++) {
      var number = (long) Math.max(1, i - random.nextInt(1000));
      assertThat(recordIfNew(7, number)).as("number %d", number).isEqualTo(seen.add(number));
    }
  }
}
