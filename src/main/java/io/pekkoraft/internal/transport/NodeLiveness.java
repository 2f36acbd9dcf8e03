package io.pekkoraft.internal.transport;

import io.pekkoraft.internal.election.RecentDelays;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.Address;

/**
 * Keeps track of which nodes answer. The age of a pong is measured from the time at which its ping
 * was sent, so that a late pong does not make a node count as reachable. Not thread-safe.
 */
final class NodeLiveness {
  private final long unreachableAfter;
  private final long maxUnreachableAfter;

  private final RecentDelays responseTimes = new RecentDelays();

  private final Map<Address, LastPong> nodes = new TreeMap<>(Address.addressOrdering());

  /** The uid of each node that has announced its shutdown. */
  private final Map<Address, Long> leaving = new TreeMap<>(Address.addressOrdering());

  /** The last uid of each node that has ever answered. */
  private final Map<Address, Long> lastUids = new TreeMap<>(Address.addressOrdering());

  /** The last uid of each node whose process has ended. */
  private final Map<Address, Long> ended = new TreeMap<>(Address.addressOrdering());

  /** The time of the last ping from each node that has sent one lately. */
  private final Map<Address, Long> pings = new TreeMap<>(Address.addressOrdering());

  /** The uid in the last pong of a reachable node, and the time at which its ping was sent. */
  private record LastPong(long uid, long sentAt) {}

  /**
   * @param unreachableAfter the time without a reply after which a node counts as unreachable, in
   *     nanoseconds, while response times are short
   * @param maxUnreachableAfter the upper limit for that time, in nanoseconds. While nodes respond
   *     slowly, the time is extended to twice the longest recent response time
   */
  NodeLiveness(long unreachableAfter, long maxUnreachableAfter) {
    this.unreachableAfter = unreachableAfter;
    this.maxUnreachableAfter = maxUnreachableAfter;
  }

  private boolean isUnreachable(LastPong lastPong, long now) {
    var needed = 2 * responseTimes.longest(now).toNanos();
    return now - lastPong.sentAt()
        >= Math.min(Math.max(unreachableAfter, needed), maxUnreachableAfter);
  }

  /**
   * Records a pong.
   *
   * @return the resulting events
   */
  List<NodeEvent> answered(Address node, NodeMessage.Pong pong, long now) {
    var uid = pong.uid();
    var sentAt = pong.sentAt();
    var known = nodes.get(node);
    var lastPong = new LastPong(uid, sentAt);
    // Longer response times are ignored: the node may have been paused or disconnected.
    if (2 * (now - sentAt) <= maxUnreachableAfter) {
      responseTimes.add(Duration.ofNanos(now - sentAt), now);
    }
    var isLate = isUnreachable(lastPong, now) || sentAt - now > 0;
    var isLeaving = Long.valueOf(uid).equals(leaving.get(node));
    if (isLate || isLeaving || known != null && sentAt - known.sentAt() < 0) {
      return List.of();
    }
    nodes.put(node, lastPong);
    lastUids.put(node, uid);
    ended.remove(node, uid); // The process still runs: only its port was closed for a moment.
    if (known == null) {
      return List.of(new NodeEvent.Reachable(node, uid));
    }
    return known.uid() == uid
        ? List.of()
        : List.of(new NodeEvent.Unreachable(node), new NodeEvent.Reachable(node, uid));
  }

  /**
   * Records that a node has announced its shutdown. Its pongs do not count until it has been
   * restarted.
   */
  List<NodeEvent> leaving(Address node, long uid) {
    leaving.put(node, uid);
    var known = nodes.get(node);
    if (known == null || known.uid() != uid) {
      return List.of();
    }
    nodes.remove(node);
    return List.of(new NodeEvent.Leaving(node));
  }

  /** Records that the process of a node has ended. */
  List<NodeEvent> ended(Address node) {
    var uid = lastUids.get(node);
    if (uid == null || uid.equals(ended.put(node, uid))) {
      return List.of();
    }
    nodes.remove(node);
    return List.of(new NodeEvent.Unreachable(node));
  }

  boolean hasEnded(Address node, long uid) {
    var known = nodes.get(node);
    return known != null && known.uid() != uid || Long.valueOf(uid).equals(ended.get(node));
  }

  void pinged(Address node, long now) {
    pings.put(node, now);
  }

  /**
   * Whether the node has sent a ping recently. This includes nodes that this node does not ping.
   */
  boolean hasPinged(Address node) {
    return pings.containsKey(node);
  }

  /** Reports the nodes that have not answered for too long. */
  List<NodeEvent> tick(long now) {
    pings.values().removeIf(last -> now - last >= maxUnreachableAfter);
    var unreachable = new ArrayList<NodeEvent>();
    nodes
        .entrySet()
        .removeIf(
            node -> {
              var isUnreachable = isUnreachable(node.getValue(), now);
              if (isUnreachable) {
                unreachable.add(new NodeEvent.Unreachable(node.getKey()));
              }
              return isUnreachable;
            });
    return unreachable;
  }

  /** The uid of a node; empty when it does not answer. */
  Optional<Long> uidOf(Address node, long now) {
    return Optional.ofNullable(nodes.get(node))
        .filter(lastPong -> !isUnreachable(lastPong, now))
        .map(LastPong::uid);
  }
}
