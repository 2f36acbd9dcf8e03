package io.pekkoraft.internal.core.transport.liveness;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.CoalescedMessages;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.core.transport.PeerKey;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;

/**
 * Combines the heartbeats of many Raft groups, and the replies to such heartbeats, into one message
 * for each destination node.
 *
 * <p>Without coalescing, a node that leads 1,000 idle groups could send 1,000 separate messages to
 * a follower's node in each heartbeat interval. {@code RaftNode} therefore passes heartbeats to
 * this class, which collects them for a short time or until the combined message is full.
 * Thread-safe.
 */
public final class HeartbeatCoalescer {
  /**
   * The maximum size of a serialized heartbeat or reply in bytes, not counting the names of its
   * group and peers.
   */
  private static final int MAX_BYTES_WITHOUT_NAMES = 224;

  /**
   * The fewest heartbeats that are worth a combined message. Separate messages have a cheaper
   * format, and their replies need no timer. They normally share a write to the socket anyway.
   */
  private static final int MIN_COMBINED = 3;

  private final Sender sender;
  private final int maxBytes;
  private final Consumer<Runnable> scheduleFlush;
  private final Map<Address, Batch> batches = new HashMap<>();

  /** The callback through which the coalescer sends its messages. */
  public interface Sender {
    /**
     * Sends a message to a node without waiting for a reply.
     *
     * @param bytes the approximate size of the coalesced heartbeats in bytes. It is 0 for a single
     *     heartbeat, which tells the transport that the message is small and may overtake the
     *     queued messages of other groups
     */
    void send(Address node, NodeMessage message, int bytes);
  }

  /**
   * The sending and the receiving peer of a heartbeat or reply. A batch holds at most one message
   * for each pair, so a later message replaces a message that is still waiting.
   */
  private record PeerPair(String group, PeerId from, PeerId to) {
    static PeerPair of(PeerDelivery delivery) {
      return new PeerPair(delivery.group(), delivery.sender(), delivery.to());
    }
  }

  /** The heartbeats and replies that wait to be sent to one node. */
  private static final class Batch {
    private final Map<PeerPair, PeerDelivery> deliveries = new LinkedHashMap<>();
    private int bytes;

    private boolean lacksCapacityFor(PeerDelivery delivery, int maxBytes) {
      return bytes + maxSize(delivery) > maxBytes && !deliveries.containsKey(PeerPair.of(delivery));
    }

    private void put(PeerDelivery delivery) {
      if (deliveries.put(PeerPair.of(delivery), delivery) == null) {
        bytes += maxSize(delivery);
      }
    }
  }

  /**
   * Creates a coalescer.
   *
   * @param maxBytes the maximum size of a coalesced message, in bytes
   * @param scheduleFlush schedules the given task, which sends a batch, to run after the maximum
   *     time for which a heartbeat may be delayed
   */
  public HeartbeatCoalescer(Sender sender, int maxBytes, Consumer<Runnable> scheduleFlush) {
    this.sender = sender;
    this.maxBytes = maxBytes;
    this.scheduleFlush = scheduleFlush;
  }

  public void add(Address node, PeerDelivery delivery) {
    Batch previous;
    Batch current;
    synchronized (this) {
      previous = batches.get(node);
      current =
          previous == null || previous.lacksCapacityFor(delivery, maxBytes)
              ? new Batch()
              : previous;
      batches.put(node, current);
      current.put(delivery);
    }
    if (previous == null) {
      scheduleFlush.accept(() -> send(node, removeBatch(node)));
    } else if (previous != current) {
      send(node, previous);
    }
  }

  private synchronized Batch removeBatch(Address node) {
    return batches.remove(node);
  }

  /**
   * Sends a batch. A batch below {@link #MIN_COMBINED} is sent as ordinary messages, so that the
   * receiver replies immediately instead of delaying its reply. A receiver delays only the replies
   * to coalesced heartbeats.
   */
  private void send(Address node, Batch batch) {
    var deliveries = List.copyOf(batch.deliveries.values());
    if (deliveries.size() < MIN_COMBINED) {
      deliveries.forEach(delivery -> sender.send(node, delivery, 0));
    } else {
      sender.send(node, new CoalescedMessages(deliveries.get(0).from(), deliveries), batch.bytes);
    }
  }

  /**
   * Returns an upper bound for the number of bytes that a heartbeat or reply adds to a coalesced
   * message. The names of the group and the peers are ASCII, so each character counts as one byte.
   * The sender's name is counted twice, because both the {@link PeerDelivery} and the Raft message
   * inside it contain that name.
   */
  public static int maxSize(PeerDelivery delivery) {
    return MAX_BYTES_WITHOUT_NAMES
        + delivery.group().length()
        + 2 * delivery.sender().value().length()
        + delivery.to().value().length();
  }

  /**
   * Tracks the coalesced heartbeats that this node has received and that the followers on this node
   * have not answered yet. {@code RaftNode} uses this class to recognize the replies that may be
   * delayed and coalesced as well. Such a reply is not urgent, because it mainly shows the leader
   * that the follower is alive. Thread-safe.
   */
  public static final class UnansweredHeartbeats {
    /**
     * The maximum number of heartbeats that are tracked. Beyond this number, the oldest entry is
     * evicted, and the reply to that heartbeat is sent without delay.
     */
    static final int CAPACITY = 1 << 16;

    /** The latest unanswered heartbeat of each follower. */
    private final Map<PeerKey, Heartbeat> heartbeats = new LinkedHashMap<>();

    /** The fields that identify a heartbeat and that its reply repeats. */
    private record Heartbeat(PeerId leader, Term term, long round, LogIndex lastIndex) {}

    /** Removes the heartbeats of a group that has been deleted. */
    public synchronized void forget(String group) {
      heartbeats.keySet().removeIf(follower -> follower.group().equals(group));
    }

    /** Records a coalesced heartbeat before it is delivered to a peer. */
    public synchronized void add(PeerDelivery delivery) {
      if (delivery.message() instanceof AppendEntries heartbeat && heartbeat.entries().isEmpty()) {
        heartbeats.put(
            new PeerKey(delivery.group(), delivery.to()),
            new Heartbeat(
                delivery.sender(), heartbeat.term(), heartbeat.round(), heartbeat.lastIndex()));
        if (heartbeats.size() > CAPACITY) {
          heartbeats.remove(heartbeats.keySet().iterator().next());
        }
      }
    }

    /**
     * Removes the recorded heartbeat that an outbound message answers, if there is such a
     * heartbeat.
     *
     * @return true if a heartbeat was removed, in which case the reply may be coalesced
     */
    public synchronized boolean removeIfAnsweredBy(PeerDelivery delivery) {
      return delivery.message() instanceof AppendAccepted reply
          && heartbeats.remove(
              new PeerKey(delivery.group(), delivery.sender()),
              new Heartbeat(delivery.to(), reply.term(), reply.round(), reply.matchIndex()));
    }
  }
}
