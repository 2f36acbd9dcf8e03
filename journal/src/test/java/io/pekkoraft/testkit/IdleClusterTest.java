package io.pekkoraft.testkit;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.transport.NodeMessage;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Limits the rate of each kind of message in an idle cluster of three simulated nodes, so that new
 * periodic work cannot be added unnoticed. If you change a limit, also update {@code
 * docs/internals/architecture.md}.
 */
@Tag("simulated")
@FullTier
class IdleClusterTest {
  private static final int SECONDS = 20;

  /** The most messages a second that all three nodes may send together, by their kind. */
  private static final Map<String, Integer> LIMITS =
      Map.ofEntries(
          // Two groups send 20 heartbeats to two followers each. Reads of the placement are rare.
          entry("AppendEntries", 81),
          entry("AppendAccepted", 81),
          entry("ReadIndexRequest", 0),
          entry("ReadIndexReply", 0),
          entry("Ping", 60),
          entry("Pong", 60),
          entry("raft-leases", 21),
          entry("raft-clock/2", 6),
          entry("raft-placement", 1),
          entry("Reply", 7));

  @Test
  @DisplayName("three idle nodes send only the known periodic messages, at their known rates")
  void periodicMessages() {
    var sent = new TreeMap<String, Integer>();

    Hosts.run(
        1,
        3,
        1,
        hosts -> {
          hosts.settle();
          hosts.runFor(Duration.ofSeconds(15));
          hosts.network().observe(message -> count(message, sent));
          hosts.runFor(Duration.ofSeconds(SECONDS));
          hosts.network().observe(message -> {});
        });

    assertThat(sent.keySet()).contains("AppendEntries").isSubsetOf(LIMITS.keySet());
    sent.forEach((kind, count) ->
        assertThat(count / SECONDS)
            .as("%s in %s", kind, sent)
            .isLessThanOrEqualTo(LIMITS.get(kind)));
  }

  private static void count(NodeMessage message, Map<String, Integer> sent) {
    if (message instanceof NodeMessage.CoalescedMessages coalesced) {
      coalesced.deliveries().forEach(delivery -> count(delivery, sent));
    } else {
      sent.merge(kindOf(message), 1, Integer::sum);
    }
  }

  private static String kindOf(NodeMessage message) {
    if (message instanceof NodeMessage.PeerDelivery delivery) {
      return delivery.message().getClass().getSimpleName();
    }
    if (message instanceof NodeMessage.ServiceRequest request) {
      return request.service();
    }
    return message instanceof NodeMessage.ServiceMessage told
        ? told.service()
        : message.getClass().getSimpleName();
  }
}
