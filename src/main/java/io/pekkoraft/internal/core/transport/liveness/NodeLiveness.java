package io.pekkoraft.internal.core.transport.liveness;

import io.pekkoraft.internal.core.raft.rules.election.RecentDelays;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.Address;

/**
 * Decides which nodes are reachable, from the pongs with which they answer pings. The age of a pong
 * is measured from the time at which its ping was sent, so that a late pong does not make a node
 * count as reachable. All times are nanoseconds of a monotonic clock. Not thread-safe.
 */
final class NodeLiveness {
  /**
   * The time without a reply after which a node counts as unreachable. While nodes answer slowly,
   * this time is extended to twice the longest recent round-trip time.
   */
  private final long unreachableAfterNanos;

  /** The upper limit to which {@link #unreachableAfterNanos} is extended. */
  private final long maxUnreachableAfterNanos;

  private final RecentDelays roundTripTimes = new RecentDelays();

  private final Map<Address, LastPong> lastPongs = new TreeMap<>(Address.addressOrdering());

  /** The uid of each node that has announced its shutdown. */
  private final Map<Address, Long> leavingUids = new TreeMap<>(Address.addressOrdering());

  /** The last uid of each node that has ever answered. */
  private final Map<Address, Long> lastUids = new TreeMap<>(Address.addressOrdering());

  /** For each node, the uid of its last process that is known to have ended. */
  private final Map<Address, Long> endedUids = new TreeMap<>(Address.addressOrdering());

  /** The time of the last ping from each node that has sent one recently. */
  private final Map<Address, Long> lastPingTimes = new TreeMap<>(Address.addressOrdering());

  /** The uid in the last pong of a reachable node, and the send time of the matching ping. */
  private record LastPong(long uid, long sentAt) {}

  NodeLiveness(NodeSettings settings) {
    this.unreachableAfterNanos = settings.unreachableAfter().toNanos();
    this.maxUnreachableAfterNanos = settings.maxUnreachableAfter().toNanos();
  }

  private boolean isUnreachable(LastPong lastPong, long now) {
    var extendedNanos = 2 * roundTripTimes.longest(now).toNanos();
    return now - lastPong.sentAt()
        >= Math.min(Math.max(unreachableAfterNanos, extendedNanos), maxUnreachableAfterNanos);
  }

  /**
   * Records a pong.
   *
   * @return the resulting events
   */
  List<NodeEvent> onPong(Address node, NodeMessage.Pong pong, long now) {
    var uid = pong.uid();
    var sentAt = pong.sentAt();
    var previous = lastPongs.get(node);
    var lastPong = new LastPong(uid, sentAt);
    // A round-trip time above half of the upper limit is ignored: the node may have been paused or
    // disconnected.
    if (2 * (now - sentAt) <= maxUnreachableAfterNanos) {
      roundTripTimes.add(Duration.ofNanos(now - sentAt), now);
    }
    var isLate = isUnreachable(lastPong, now);
    // A ping from before this node's restart was timed by another clock, which may have been ahead.
    var isFromFuture = sentAt - now > 0;
    var isLeaving = Long.valueOf(uid).equals(leavingUids.get(node));
    var isReordered = previous != null && sentAt - previous.sentAt() < 0;
    if (isLate || isFromFuture || isLeaving || isReordered) {
      return List.of();
    }
    lastPongs.put(node, lastPong);
    lastUids.put(node, uid);
    endedUids.remove(node, uid); // The process still runs: only its port was closed for a moment.
    if (previous == null) {
      return List.of(new NodeEvent.Reachable(node, uid));
    }
    return previous.uid() == uid
        ? List.of()
        : List.of(new NodeEvent.Unreachable(node), new NodeEvent.Reachable(node, uid));
  }

  /**
   * Records that a node has announced its shutdown. Its pongs do not count until it has been
   * restarted.
   */
  List<NodeEvent> onLeaving(Address node, long uid) {
    leavingUids.put(node, uid);
    var previous = lastPongs.get(node);
    if (previous == null || previous.uid() != uid) {
      return List.of();
    }
    lastPongs.remove(node);
    return List.of(new NodeEvent.Leaving(node));
  }

  /** Records that the process of a node has ended. */
  List<NodeEvent> onProcessEnded(Address node) {
    var uid = lastUids.get(node);
    if (uid == null || uid.equals(endedUids.put(node, uid))) {
      return List.of();
    }
    lastPongs.remove(node);
    return List.of(new NodeEvent.Unreachable(node));
  }

  /** Whether the process with this uid has ended, or the node now answers with another uid. */
  boolean hasEnded(Address node, long uid) {
    var previous = lastPongs.get(node);
    return previous != null && previous.uid() != uid
        || Long.valueOf(uid).equals(endedUids.get(node));
  }

  void onPing(Address node, long now) {
    lastPingTimes.put(node, now);
  }

  /**
   * Whether the node has sent a ping recently. This includes nodes that this node does not ping.
   */
  boolean hasPinged(Address node) {
    return lastPingTimes.containsKey(node);
  }

  /**
   * Marks the nodes that have not answered in time as unreachable, and returns the resulting
   * events.
   */
  List<NodeEvent> tick(long now) {
    lastPingTimes.values().removeIf(last -> now - last >= maxUnreachableAfterNanos);
    var events = new ArrayList<NodeEvent>();
    lastPongs
        .entrySet()
        .removeIf(
            node -> {
              var isUnreachable = isUnreachable(node.getValue(), now);
              if (isUnreachable) {
                events.add(new NodeEvent.Unreachable(node.getKey()));
              }
              return isUnreachable;
            });
    return events;
  }

  /** The uid of a node; empty if the node is not reachable. */
  Optional<Long> uidOf(Address node, long now) {
    return Optional.ofNullable(lastPongs.get(node))
        .filter(lastPong -> !isUnreachable(lastPong, now))
        .map(LastPong::uid);
  }
}
