package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.protocol.NodeUpgrade;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializers;

/**
 * The simulated network between the peers, into which a test can inject faults. Obtain it from
 * {@link Cluster#network}.
 *
 * <p>The network can lose, duplicate, delay and reorder messages. A <em>link</em> is one direction
 * of the connection between two peers, and each link can be cut or slowed separately. The Raft
 * messages between peers are serialized and deserialized by their production serializers.
 *
 * <p>All durations are in virtual time. Only the test's thread may use this class.
 */
public final class Network {
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final World world;
  private final Trace trace;
  private final Oracles oracles;
  private final SplittableRandom random;
  private final Set<PeerId> peers;
  private final int founderCount;
  private final Set<PeerId> isolated = new TreeSet<>();
  private final Map<PeerId, Endpoint> endpoints = new TreeMap<>();
  private final Map<Node, GroupId> groupIds = new IdentityHashMap<>();
  private final SimulatedReleases releases = new SimulatedReleases();
  private final Set<Link> cutLinks = new TreeSet<>();
  private final Map<Link, Long> extraLatencyNanos = new TreeMap<>();

  /**
   * For each link, the virtual time at which the last message that was sent with {@link
   * #carryInOrder} arrives.
   */
  private final Map<Link, Long> lastArrivals = new TreeMap<>();

  private Conditions conditions = Conditions.RELIABLE;
  private long messages;
  private long bytes;

  /** The process and the actor that receive the messages addressed to a peer. */
  private record Endpoint(Node node, ActorRef<RaftMessage> ref) {}

  private record Link(PeerId from, PeerId to) implements Comparable<Link> {
    @Override
    public int compareTo(Link other) {
      var order = from.compareTo(other.from);
      return order != 0 ? order : to.compareTo(other.to);
    }
  }

  /**
   * The latency and reliability of the simulated network.
   *
   * @param minLatencyNanos the minimum latency of a message
   * @param maxLatencyNanos the maximum latency of a message, exclusive
   * @param lossProbability the probability that a message is lost
   * @param duplicationProbability the probability that a Raft message between peers, or a ping of a
   *     failure detector, arrives twice
   * @param replyDelayProbability the probability that a peer's reply to an append, vote, pre-vote
   *     or read index request is delayed in addition to its latency
   * @param maxReplyDelayNanos the maximum additional delay of such a reply
   */
  record Conditions(
      long minLatencyNanos,
      long maxLatencyNanos,
      double lossProbability,
      double duplicationProbability,
      double replyDelayProbability,
      long maxReplyDelayNanos) {
    /**
     * The default conditions, with a latency of 0.05 to 0.25 ms. No message is lost, duplicated or
     * delayed further.
     */
    static final Conditions RELIABLE =
        new Conditions(NANOS_PER_MILLI / 20, NANOS_PER_MILLI / 4, 0, 0, 0, 1);

    /**
     * The conditions of the unreliable network in the Raft lab of MIT's distributed systems course:
     * up to 27 ms of latency and 10% message loss.
     */
    static final Conditions UNRELIABLE =
        RELIABLE
            .withMinLatency(Duration.ZERO)
            .withMaxLatency(Duration.ofMillis(27))
            .withLossProbability(0.1);

    /**
     * The conditions of {@link #UNRELIABLE}, with two thirds of the replies additionally delayed by
     * up to 2.2 s.
     */
    static final Conditions LONG_REORDERING =
        UNRELIABLE.withReplyDelayProbability(0.66).withMaxReplyDelay(Duration.ofMillis(2200));

    Conditions withMinLatency(Duration latency) {
      return new Conditions(
          latency.toNanos(),
          maxLatencyNanos,
          lossProbability,
          duplicationProbability,
          replyDelayProbability,
          maxReplyDelayNanos);
    }

    Conditions withMaxLatency(Duration latency) {
      return new Conditions(
          minLatencyNanos,
          latency.toNanos(),
          lossProbability,
          duplicationProbability,
          replyDelayProbability,
          maxReplyDelayNanos);
    }

    Conditions withLossProbability(double probability) {
      return new Conditions(
          minLatencyNanos,
          maxLatencyNanos,
          probability,
          duplicationProbability,
          replyDelayProbability,
          maxReplyDelayNanos);
    }

    Conditions withDuplicationProbability(double probability) {
      return new Conditions(
          minLatencyNanos,
          maxLatencyNanos,
          lossProbability,
          probability,
          replyDelayProbability,
          maxReplyDelayNanos);
    }

    Conditions withReplyDelayProbability(double probability) {
      return new Conditions(
          minLatencyNanos,
          maxLatencyNanos,
          lossProbability,
          duplicationProbability,
          probability,
          maxReplyDelayNanos);
    }

    Conditions withMaxReplyDelay(Duration delay) {
      return new Conditions(
          minLatencyNanos,
          maxLatencyNanos,
          lossProbability,
          duplicationProbability,
          replyDelayProbability,
          delay.toNanos());
    }
  }

  /**
   * Creates a reliable network in which no link is cut.
   *
   * @param peers the peers of the cluster. The set is not copied, so the network also sees peers
   *     that the caller adds later
   */
  Network(World world, Trace trace, Oracles oracles, Set<PeerId> peers) {
    this.peers = peers;
    this.founderCount = peers.size();
    this.oracles = oracles;
    this.world = world;
    this.trace = trace;
    this.random = world.random();
  }

  void conditions(Conditions changed) {
    conditions = changed;
  }

  /**
   * Returns the number of Raft messages that the peers have sent to each other, including messages
   * that were lost.
   */
  public long messages() {
    return messages;
  }

  /**
   * Returns the total serialized size, in bytes, of the Raft messages that the peers have sent to
   * each other, including messages that were lost.
   */
  public long bytes() {
    return bytes;
  }

  PeerId requirePeer(PeerId id) {
    if (!peers.contains(id)) {
      throw new IllegalArgumentException(id + " is not a peer of this cluster: " + peers);
    }
    return id;
  }

  List<PeerId> others(PeerId... except) {
    return peers.stream().filter(id -> !List.of(except).contains(id)).toList();
  }

  // Fault injection.

  /**
   * Gives each subsequent message a random latency of up to {@code maxLatency}, so that messages
   * can overtake each other.
   */
  public void varyLatency(Duration maxLatency) {
    conditions(conditions.withMinLatency(Duration.ofNanos(1)).withMaxLatency(maxLatency));
  }

  /**
   * Makes the network unreliable from now on: it delays half of the replies to append, vote,
   * pre-vote and read index requests. It also loses 2% of all messages that it carries, and
   * duplicates 20% of the Raft messages between peers.
   *
   * @param maxDelay the maximum additional delay of a reply
   */
  public void delayReplies(Duration maxDelay) {
    conditions(
        conditions
            .withLossProbability(0.02)
            .withDuplicationProbability(0.2)
            .withReplyDelayProbability(0.5)
            .withMaxReplyDelay(maxDelay));
  }

  /**
   * Stops the random loss and duplication of messages and the delays of replies, and restores the
   * default latency. Links that were cut or slowed remain so.
   */
  public void makeReliable() {
    conditions(Conditions.RELIABLE);
  }

  /** Cuts the link from {@code from} to {@code to}, in this direction only. */
  public void cut(PeerId from, PeerId to) {
    cutLinks.add(new Link(requirePeer(from), requirePeer(to)));
    record(from, "no longer reaches " + to);
  }

  /**
   * Restores the link from {@code from} to {@code to}, in this direction only. The link is then
   * neither cut nor slowed.
   */
  public void heal(PeerId from, PeerId to) {
    restore(requirePeer(from), requirePeer(to));
    record(from, "reaches " + to + " again");
  }

  /**
   * Restores all links between the peers in {@code side} and the peers in {@code other}, in both
   * directions.
   */
  public void heal(Collection<PeerId> side, Collection<PeerId> other) {
    for (var one : side) {
      for (var another : other) {
        heal(one, another);
        heal(another, one);
      }
    }
  }

  /**
   * Adds {@code extraLatency} to each message from {@code from} to {@code to}, until the link is
   * restored with {@link #heal(PeerId, PeerId)} or another {@code heal} method.
   */
  public void slow(PeerId from, PeerId to, Duration extraLatency) {
    extraLatencyNanos.put(new Link(requirePeer(from), requirePeer(to)), extraLatency.toNanos());
    record(from, "has " + extraLatency.toMillis() + " ms more latency to " + to);
  }

  /**
   * Cuts all links between the peers in {@code side} and the peers in {@code other}, in both
   * directions.
   */
  public void partition(Collection<PeerId> side, Collection<PeerId> other) {
    separate(side, other);
    record("network", "is cut between " + side + " and " + other);
  }

  void isolate(PeerId id) {
    isolated.add(requirePeer(id));
    separate(List.of(id), others(id));
    record(id, "is isolated");
  }

  boolean isIsolated(PeerId id) {
    return isolated.contains(id);
  }

  void heal(PeerId id) {
    isolated.remove(requirePeer(id));
    for (var other : others(id)) {
      if (!isolated.contains(other)) {
        restore(id, other);
        restore(other, id);
      }
    }
    record(id, "is connected again");
  }

  void heal() {
    isolated.clear();
    cutLinks.clear();
    extraLatencyNanos.clear();
    record("network", "has no cut links");
  }

  private void restore(PeerId from, PeerId to) {
    cutLinks.remove(new Link(from, to));
    extraLatencyNanos.remove(new Link(from, to));
  }

  private void separate(Collection<PeerId> side, Collection<PeerId> other) {
    for (var one : side) {
      for (var another : other) {
        cutLinks.add(new Link(one, another));
        cutLinks.add(new Link(another, one));
      }
    }
  }

  private void record(Object source, String what) {
    trace.record(world.now(), source, what);
  }

  boolean isConnected(PeerId one, PeerId other) {
    return !cutLinks.contains(new Link(one, other)) && !cutLinks.contains(new Link(other, one));
  }

  SimulatedReleases releases() {
    return releases;
  }

  // Message delivery.

  /**
   * Returns the {@link PeerNetwork} through which the peer on {@code node} sends and receives
   * messages.
   */
  PeerNetwork of(Node node) {
    return new PeerNetwork() {
      @Override
      public void register(ActorRef<RaftMessage> self) {
        endpoints.put(node.peer(), new Endpoint(node, self));
      }

      @Override
      public void setGroupId(GroupId groupId) {
        groupIds.put(node, groupId);
      }

      @Override
      public void unregister() {
        if (reference(node) != null) {
          endpoints.remove(node.peer());
        }
      }

      @Override
      public void send(PeerId to, PeerEnvelope envelope) {
        Network.this.send(node, to, envelope);
      }

      /** Real nodes must accept newcomers before a peer can join. */
      @Override
      public boolean mayHaveUnlistedMembers() {
        return peers.size() > founderCount;
      }

      @Override
      public Set<PeerId> knownPeers() {
        return peers;
      }

      @Override
      public OptionalInt supportedFormat(PeerId peer) {
        return OptionalInt.of(releases.supportedBy(peer));
      }

      @Override
      public NodeUpgrade upgrade() {
        return releases.of(node.peer());
      }
    };
  }

  /**
   * Returns the actor of the peer on {@code node}, or null if no peer is registered on that node.
   */
  ActorRef<RaftMessage> reference(Node node) {
    var endpoint = endpoints.get(node.peer());
    return endpoint != null && endpoint.node() == node ? endpoint.ref() : null;
  }

  private void send(Node node, PeerId to, PeerEnvelope envelope) {
    var message = envelope.message();
    var from = node.peer();
    oracles.sent(from, to, message);
    var serialization = SerializationExtension.get(node.system());
    var serializer = serialization.findSerializerFor(message);
    var manifest = Serializers.manifestFor(serializer, message);
    var serialized = serializer.toBinary(message);
    messages++;
    bytes += serialized.length;
    var link = new Link(from, to);
    if (isLost(link)) {
      trace.record(
          world.now(), from, eventHash(to, serialized), () -> "-x-> " + to + " " + message);
      return;
    }
    trace.record(world.now(), from, eventHash(to, serialized), () -> "---> " + to + " " + message);
    var copies = randomCopyCount();
    for (var i = 0; i < copies; i++) {
      var delay = node.taskNanos() + latency(link);
      if (isDelayableReply(message) && random.nextDouble() < conditions.replyDelayProbability()) {
        delay += random.nextLong(conditions.maxReplyDelayNanos());
      }
      world.after(
          delay,
          () -> deliver(from, to, envelope.group(), serialized, serializer.identifier(), manifest));
    }
  }

  private boolean isLost(Link link) {
    return cutLinks.contains(link) || random.nextDouble() < conditions.lossProbability();
  }

  private int randomCopyCount() {
    return random.nextDouble() < conditions.duplicationProbability() ? 2 : 1;
  }

  /**
   * Sends a ping of a failure detector, and runs {@code delivery} when the ping arrives. The ping
   * can be lost, delayed or duplicated.
   */
  void carryPing(PeerId from, PeerId to, Runnable delivery) {
    var link = new Link(from, to);
    var copies = isLost(link) ? 0 : randomCopyCount();
    for (var i = 0; i < copies; i++) {
      deliverAfter(link, latency(link), delivery);
    }
  }

  /**
   * Sends a message from one process to another, and runs {@code delivery} when the message
   * arrives. As with Pekko's at-most-once delivery, the message can be lost or delayed, but is
   * never duplicated.
   */
  void carry(PeerId from, PeerId to, Runnable delivery) {
    var link = new Link(from, to);
    if (!isLost(link)) {
      deliverAfter(link, latency(link), delivery);
    }
  }

  /**
   * Sends a message like {@link #carry}, but as if over a single connection: the message does not
   * overtake earlier messages that this method has sent on the same link.
   */
  void carryInOrder(PeerId from, PeerId to, Runnable delivery) {
    var link = new Link(from, to);
    if (!isLost(link)) {
      var arrival = Math.max(world.now() + latency(link), lastArrivals.getOrDefault(link, 0L));
      lastArrivals.put(link, arrival);
      deliverAfter(link, arrival - world.now(), delivery);
    }
  }

  private long latency(Link link) {
    return random.nextLong(conditions.minLatencyNanos(), conditions.maxLatencyNanos())
        + extraLatencyNanos.getOrDefault(link, 0L);
  }

  private void deliverAfter(Link link, long nanos, Runnable delivery) {
    world.after(
        nanos,
        () -> {
          if (!cutLinks.contains(link)) {
            delivery.run();
          }
        });
  }

  /**
   * Returns the contribution of a message to the hash of the run, which is used to verify that two
   * runs with the same seed are identical. The value is computed from the other peer's id and the
   * serialized message.
   */
  private static long eventHash(PeerId other, byte[] serialized) {
    return 31L * other.value().hashCode() + Arrays.hashCode(serialized);
  }

  private static boolean isDelayableReply(PeerMessage message) {
    return message instanceof PeerMessage.AppendAccepted
        || message instanceof PeerMessage.AppendRejected
        || message instanceof PeerMessage.ReadIndexReply
        || message instanceof PeerMessage.VoteReply
        || message instanceof PeerMessage.PreVoteReply;
  }

  private void deliver(
      PeerId from, PeerId to, GroupId group, byte[] serialized, int serializer, String manifest) {
    var endpoint = endpoints.get(to);
    if (endpoint == null || !endpoint.node().isAlive() || cutLinks.contains(new Link(from, to))) {
      return;
    }
    world.runAs(
        endpoint.node(),
        () -> {
          var serialization = SerializationExtension.get(endpoint.node().system());
          var message =
              (PeerMessage) serialization.deserialize(serialized, serializer, manifest).get();
          trace.record(
              world.now(), to, eventHash(from, serialized), () -> "<--- " + from + " " + message);
          endpoint.ref().tell(new PeerEnvelope(group, message));
        });
  }

  /** Returns the id of the group that the peer of a process has joined. */
  GroupId groupIdOf(Node node) {
    return groupIds.getOrDefault(node, GroupId.NONE);
  }
}
