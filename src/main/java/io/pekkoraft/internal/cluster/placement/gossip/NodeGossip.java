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
 * Exchanges reports with the other nodes. A request and its reply each carry the sender's report,
 * and its placement table if the receiver needs it. A node is contacted when this node's report has
 * changed, or when its own last report is a second old; in a steady cluster, 2.5 s. Times are in
 * nanoseconds. Not thread-safe.
 */
public final class NodeGossip {
  private static final String SERVICE = "raft-placement";
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final long REFRESH_AFTER = Duration.ofSeconds(1).toNanos();

  /** Replaces {@link #REFRESH_AFTER} while no report changes. Three fit into the timeout below. */
  private static final long STEADY_REFRESH_AFTER = Duration.ofMillis(2500).toNanos();

  /** A node that answers pings but sends no reports for this long no longer counts as reached. */
  private static final long REPORT_TIMEOUT = Duration.ofSeconds(10).toNanos();

  private static final long FORGET_AFTER = Duration.ofMinutes(1).toNanos();

  private final RaftNode node;
  private final PekkoCommandCodec codec;
  private final Consumer<Received> inbox;
  private final Map<Address, LastReport> reports = new TreeMap<>(Address.addressOrdering());

  /** The nodes to which the current report was sent. */
  private final Set<Address> informed = new HashSet<>();

  private NodeReport self;
  private Optional<PlacementTable> table = Optional.empty();
  private long sequence;
  private Optional<Address> storingStranger = Optional.empty();

  /**
   * @param sequence increases with each change of the sender's report
   */
  public record Gossip(NodeReport report, long sequence, Optional<PlacementTable> table)
      implements PlacementSerializable {}

  /**
   * A request or a reply, which has to be passed to {@link #receive}.
   *
   * @param reply present for a request
   */
  public record Received(byte[] content, Optional<CompletableFuture<StatusReply<byte[]>>> reply) {}

  private record LastReport(NodeReport report, long sequence, long receivedAt) {}

  /**
   * @param inbox called on any thread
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
            return true; // A node of this table may have a new address.
          }
        });
  }

  /**
   * Sets the report and the table of this node. Call it before {@link #send} and {@link #receive}.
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
   * Sends this node's report to those of the contacts that are due.
   *
   * @param isSteady whether no report has changed for a while, so that refreshes may be rarer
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
   * Records the report in a message, and answers a request. A stranger, which neither is a contact
   * nor has this node's table, only learns this node's report.
   *
   * @return the table in the message
   * @throws RuntimeException if the message can't be read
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
   * The last stranger with the data of a cluster that has contacted this process. It is never
   * forgotten, because a node that has lost its quorum shuts down, and may take long to restart.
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
   * Only nodes with a data directory pass tables on. Any other node may have kept a table from
   * before the directories were emptied or restored.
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

  /** The last reports of all other nodes, including those that have recently become unreachable. */
  public List<NodeReport> known() {
    return reports.values().stream().map(LastReport::report).toList();
  }

  /**
   * The last reports of the nodes that this node reaches. Nodes of a foreign table need not answer
   * pings.
   */
  public List<NodeReport> reached(long now) {
    return reports.values().stream()
        .filter(last -> now - last.receivedAt() < REPORT_TIMEOUT)
        .map(LastReport::report)
        .filter(report -> answersPings(report) || report.table().isForeignTo(self.table()))
        .toList();
  }
}
