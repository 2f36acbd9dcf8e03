package io.pekkoraft.internal.cluster.placement.gossip;

import io.pekkoraft.internal.cluster.placement.plan.PlacementSerializable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.request.NodeService;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Exchanges {@link NodeReport}s and the placement table with the other nodes. In its report, a node
 * describes itself, for example its data directory and the groups that it leads. Only a node with a
 * data directory can hold replicas. The placement table records which nodes hold the replicas of
 * each Raft group. The exchange uses the library's own transport, so a starting node can find the
 * other nodes and obtain the current table before Pekko Cluster or any Raft group is available.
 *
 * <p>A request and its response each carry the sender's report, and may also carry the sender's
 * placement table (see {@link #needsTable}). This node sends a request to another node when its own
 * report has changed, or when the last report from that node is 1 second old. If the cluster has
 * been healthy and unchanged for a while, that interval is 2.5 seconds.
 *
 * <p>All times are in nanoseconds. Not thread-safe: the {@code PlacementActor} owns the instance.
 */
public final class NodeGossip {
  private static final String SERVICE = "raft-placement";
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final long REFRESH_AFTER = Duration.ofSeconds(1).toNanos();

  /**
   * The refresh interval that replaces {@link #REFRESH_AFTER} in a healthy, unchanged cluster. It
   * leaves room for three refreshes within {@link #REPORT_TIMEOUT}.
   */
  private static final long STEADY_REFRESH_AFTER = Duration.ofMillis(2500).toNanos();

  /**
   * A node that has sent no report for this long no longer counts as reachable, even if it still
   * answers the transport's pings.
   */
  private static final long REPORT_TIMEOUT = Duration.ofSeconds(10).toNanos();

  private static final long FORGET_AFTER = Duration.ofMinutes(1).toNanos();

  private final RaftNode node;
  private final PekkoCommandCodec codec;
  private final Consumer<Received> inbox;
  private final Map<Address, LastReport> reports = new TreeMap<>(Address.addressOrdering());

  /** The nodes to which this node has sent a request with its current report. */
  private final Set<Address> informed = new HashSet<>();

  private NodeReport self;
  private Optional<PlacementTable> table = Optional.empty();
  private long sequence;
  private Optional<Address> storingStranger = Optional.empty();

  /**
   * The content of a gossip request or response.
   *
   * @param sequence increases with each change of the sender's report, so that the receiver can
   *     ignore an older report that arrives late
   * @param table the sender's placement table, if the sender passes it on to this receiver
   */
  public record Gossip(NodeReport report, long sequence, Optional<PlacementTable> table)
      implements PlacementSerializable {}

  /**
   * An incoming gossip request or response, which the owner of this object has to pass to {@link
   * #receive}.
   *
   * @param reply the future to complete with the response if this is a request, and otherwise empty
   */
  public record Received(byte[] content, Optional<CompletableFuture<StatusReply<byte[]>>> reply) {}

  private record LastReport(NodeReport report, long sequence, long receivedAt) {}

  /**
   * Registers the gossip service with the transport.
   *
   * @param inbox is called with each incoming request or successful response, on an arbitrary
   *     thread
   */
  public NodeGossip(ActorSystem<?> system, Consumer<Received> inbox) {
    this.node = RaftNode.get(system);
    this.codec = new PekkoCommandCodec(SerializationExtension.get(system));
    this.inbox = inbox;
    node.serve(
        SERVICE,
        new NodeService() {
          @Override
          public CompletionStage<StatusReply<byte[]>> call(byte[] content, Duration timeout) {
            var reply = new CompletableFuture<StatusReply<byte[]>>();
            inbox.accept(new Received(content, Optional.of(reply)));
            return reply;
          }

          @Override
          public boolean acceptsNewcomers() {
            // Accept requests from unknown addresses, because a node of this cluster may have a new
            // address.
            return true;
          }
        });
  }

  /**
   * Sets the report and the placement table that this node sends. Call this method before {@link
   * #send} and {@link #receive}.
   */
  public void update(NodeReport report, Optional<PlacementTable> current) {
    table = current;
    if (!report.equals(self)) {
      self = report;
      sequence++;
      informed.clear();
    }
  }

  /**
   * Sends this node's report to each contact that has not been sent the current report yet, or
   * whose own report is missing or needs a refresh.
   *
   * @param isSteady true if the cluster has been healthy and unchanged for a while, so that the
   *     longer refresh interval applies
   */
  public void send(Collection<Address> contacts, boolean isSteady, long now) {
    var refreshAfter = isSteady ? STEADY_REFRESH_AFTER : REFRESH_AFTER;
    reports
        .values()
        .removeIf(last -> now - last.receivedAt() > FORGET_AFTER && !answersPings(last.report()));
    for (var contact : contacts) {
      var last = Optional.ofNullable(reports.get(contact));
      var isCurrent =
          last.filter(
                  known -> now - known.receivedAt() < refreshAfter && answersPings(known.report()))
              .isPresent();
      if (informed.add(contact) || !isCurrent) {
        node.call(contact, SERVICE, gossipFor(last.map(LastReport::report)), REQUEST_TIMEOUT)
            .thenAccept(this::onReply);
      }
    }
  }

  private void onReply(StatusReply<byte[]> reply) {
    if (reply.isSuccess()) {
      inbox.accept(new Received(reply.getValue(), Optional.empty()));
    }
  }

  /**
   * Records the sender's report and, if the message is a request, responds to it. A sender is a
   * <em>stranger</em> if it is not in {@code contacts} and has no placement table with the same id
   * as this node's table. (All versions of a cluster's table have the same id.) The report and the
   * table of a stranger are not accepted, and the stranger receives only this node's report. A
   * sender with this node's own address is also treated as a stranger.
   *
   * @param contacts the addresses that this node already knows, such as those of the seed nodes and
   *     of the members of its Pekko Cluster
   * @return the placement table in the message, or empty if there is no table or the sender is a
   *     stranger
   * @throws RuntimeException if the message cannot be deserialized
   */
  public Optional<PlacementTable> receive(Received received, Set<Address> contacts, long now) {
    var gossip = (Gossip) codec.decode(Bytes.wrap(received.content()));
    var report = gossip.report();
    var sender =
        Optional.of(report)
            .filter(it -> it.table().hasSameId(self.table()) || contacts.contains(it.address()))
            .filter(it -> !it.address().equals(self.address()));
    if (sender.isPresent()) {
      reports.merge(
          report.address(), new LastReport(report, gossip.sequence(), now), NodeGossip::later);
    } else if (report.dataDir().isPresent() && report.table().version() > 0) {
      storingStranger = Optional.of(report.address());
    }
    received.reply().ifPresent(reply -> reply.complete(StatusReply.success(gossipFor(sender))));
    return sender.flatMap(it -> gossip.table());
  }

  /**
   * Returns the address of the last stranger (see {@link #receive}) that has contacted this process
   * and has a data directory with a committed placement table. Such a node shows that a cluster
   * with data already exists, so this node must not create a new, empty cluster. The address is
   * kept even if the stranger stops sending, because the stranger may have shut down after losing
   * the quorum of its own cluster, and may take a long time to restart.
   */
  public Optional<Address> storingStranger() {
    return storingStranger;
  }

  private static LastReport later(LastReport known, LastReport next) {
    return known.report().uid() == next.report().uid() && known.sequence() > next.sequence()
        ? known
        : next;
  }

  private byte[] gossipFor(Optional<NodeReport> receiver) {
    var bytes =
        codec.encode(
            new Gossip(self, sequence, receiver.filter(this::needsTable).flatMap(report -> table)));
    return Arrays.copyOfRange(bytes.array(), bytes.offset(), bytes.offset() + bytes.size());
  }

  /**
   * Returns true if this node should include its placement table in a message to the given node.
   * Only nodes with a data directory pass tables on, because a node without a directory may have
   * kept running, with its old table, while an operator emptied all data directories or restored
   * them from a backup.
   */
  private boolean needsTable(NodeReport receiver) {
    return self.dataDir().isPresent()
        && (receiver.dataDir().isPresent()
            ? self.table().supersedes(receiver.table()) || self.table().outranks(receiver.table())
            : !self.table().equals(receiver.table()));
  }

  private boolean answersPings(NodeReport report) {
    return node.uidOf(report.address()).equals(Optional.of(report.uid()));
  }

  /**
   * Returns the last reports of all other nodes, including nodes that have recently become
   * unreachable.
   */
  public List<NodeReport> known() {
    return reports.values().stream().map(LastReport::report).toList();
  }

  /**
   * Returns the last reports of the nodes that are currently reachable. A node is reachable if it
   * has sent a report within {@link #REPORT_TIMEOUT} and answers the transport's pings.
   *
   * <p>For a node with the placement table of another cluster, the recent report alone is enough.
   * Such a node answers gossip requests, but may ignore this node's pings, because it does not know
   * this node's address.
   */
  public List<NodeReport> reached(long now) {
    return reports.values().stream()
        .filter(last -> now - last.receivedAt() < REPORT_TIMEOUT)
        .map(LastReport::report)
        .filter(report -> answersPings(report) || report.table().isForeignTo(self.table()))
        .toList();
  }
}
