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
 * Decides which nodes are reachable, based on the pongs with which they answer pings. This class
 * holds the state and the rules of {@link NodeFailureDetector}. It performs no I/O, and its methods
 * return the events that the detector must pass to its listeners.
 *
 * <p>A node is reachable while its latest accepted pong is recent enough, unless it has since
 * announced its shutdown or been reported as exited. The age of a pong is measured from the time at
 * which the ping was sent, so that a pong that was delayed for a long time does not make a node
 * count as reachable. Each pong carries the node's uid, which changes when the node restarts.
 *
 * <p>All times are nanoseconds of a monotonic clock. Not thread-safe.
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

  /** For each node that has ever been reachable, the uid in its last accepted pong. */
  private final Map<Address, Long> lastUids = new TreeMap<>(Address.addressOrdering());

  /** For each node, the uid of its latest process that is known to have exited. */
  private final Map<Address, Long> endedUids = new TreeMap<>(Address.addressOrdering());

  /** For each node that has recently pinged this node, the time at which its last ping arrived. */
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
   * Records a pong, unless the pong is too old, is dated in the future, is out of order, or comes
   * from a process that has announced its shutdown.
   *
   * @return the resulting events. If the uid shows that a reachable node has restarted, these are
   *     {@code Unreachable} followed by {@code Reachable}
   */
  List<NodeEvent> onPong(Address node, NodeMessage.Pong pong, long now) {
    var uid = pong.uid();
    var sentAt = pong.sentAt();
    var previous = lastPongs.get(node);
    var lastPong = new LastPong(uid, sentAt);
    // Ignore a round-trip time that, when doubled, exceeds maxUnreachableAfterNanos. The node may
    // have been paused or disconnected rather than slow, so such a time must not extend the
    // timeout.
    if (2 * (now - sentAt) <= maxUnreachableAfterNanos) {
      roundTripTimes.add(Duration.ofNanos(now - sentAt), now);
    }
    var isLate = isUnreachable(lastPong, now);
    // The pong may answer a ping from before this node restarted. Such a ping was timed by a
    // different clock, so its send time can be in the future.
    var isFromFuture = sentAt - now > 0;
    var isLeaving = Long.valueOf(uid).equals(leavingUids.get(node));
    var isReordered = previous != null && sentAt - previous.sentAt() < 0;
    if (isLate || isFromFuture || isLeaving || isReordered) {
      return List.of();
    }
    lastPongs.put(node, lastPong);
    lastUids.put(node, uid);
    // The transport infers the exit of a process from refused and closed connections. If it has
    // reported this process as exited, the pong overrides that report.
    endedUids.remove(node, uid);
    if (previous == null) {
      return List.of(new NodeEvent.Reachable(node, uid));
    }
    return previous.uid() == uid
        ? List.of()
        : List.of(new NodeEvent.Unreachable(node), new NodeEvent.Reachable(node, uid));
  }

  /**
   * Records that a node has announced its shutdown, and returns the resulting events. Further pongs
   * from the node do not make it reachable until it has restarted with a new uid.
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

  /** Records that the process of a node has exited, and returns the resulting events. */
  List<NodeEvent> onProcessEnded(Address node) {
    var uid = lastUids.get(node);
    if (uid == null || uid.equals(endedUids.put(node, uid))) {
      return List.of();
    }
    lastPongs.remove(node);
    return List.of(new NodeEvent.Unreachable(node));
  }

  /**
   * Returns true if the node's process with the given uid is known to have exited, or if the node
   * now answers with a different uid.
   */
  boolean hasEnded(Address node, long uid) {
    var previous = lastPongs.get(node);
    return previous != null && previous.uid() != uid
        || Long.valueOf(uid).equals(endedUids.get(node));
  }

  void onPing(Address node, long now) {
    lastPingTimes.put(node, now);
  }

  /**
   * Returns true if the given node has recently sent a ping to this node, whether or not this node
   * also pings that node.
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
        .removeIf(node -> {
          var isUnreachable = isUnreachable(node.getValue(), now);
          if (isUnreachable) {
            events.add(new NodeEvent.Unreachable(node.getKey()));
          }
          return isUnreachable;
        });
    return events;
  }

  /** Returns the current uid of a node, or empty if the node is not reachable. */
  Optional<Long> uidOf(Address node, long now) {
    return Optional.ofNullable(lastPongs.get(node))
        .filter(lastPong -> !isUnreachable(lastPong, now))
        .map(LastPong::uid);
  }
}
