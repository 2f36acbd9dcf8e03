package io.pekkoraft.internal.cluster.placement;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.raft.protocol.PeerDetails;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;

/**
 * Searches the log of a replica for the last write (of an event or a durable state) that is known
 * to be committed, and returns the time of that write. The replica may be on this node or on
 * another. The lookup works even while the replica's group has no leader.
 *
 * <p>{@link RecoveryOperations} puts this time into the plan for a loss-of-quorum recovery, so that
 * the operator can see how recent the data of the surviving replica is. Such a recovery lets a
 * group that has permanently lost its quorum continue from one replica.
 */
record LastWrites(
    ActorSystem<?> system, RaftNode node, Function<PeerDetails, Optional<Long>> timeOf) {
  private static final String SERVICE = "raft-last-write/1";
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** The number of entries at the end of the log that are searched for a committed write. */
  private static final int ENTRIES = 256;

  /**
   * Registers the service that answers lookups from other nodes. A request is the text {@code
   * group/peer}. The response is an ISO-8601 instant, or an empty text if no write was found.
   */
  void serve() {
    node.serve(SERVICE, (content, timeout) -> answer(content));
  }

  private CompletionStage<StatusReply<byte[]>> answer(byte[] request) {
    var names = new String(request, UTF_8).split("/");
    return GroupPeers.inspect(system, names[0], PeerId.of(names[1]), ENTRIES, TIMEOUT)
        .thenApply(details -> details.flatMap(timeOf).map(Instant::ofEpochMilli))
        .thenApply(time -> time.map(Instant::toString).orElse(""))
        .thenApply(time -> StatusReply.success(time.getBytes(UTF_8)));
  }

  /**
   * Returns the time of the given peer's last write that is known to be committed. The result is
   * empty if the last {@link #ENTRIES} log entries contain no such write, or if the peer or its
   * node does not respond. The future never fails.
   */
  CompletableFuture<Optional<Instant>> of(String group, PeerId peer) {
    var request = (group + "/" + peer).getBytes(UTF_8);
    return CompletableFuture.completedFuture(node.nodeOf(group, peer).orElse(node.address()))
        .thenCompose(at ->
            at.equals(node.address()) ? answer(request) : node.call(at, SERVICE, request, TIMEOUT))
        .thenApply(reply -> new String(reply.getValue(), UTF_8))
        .thenApply(time -> Optional.of(time).filter(text -> !text.isEmpty()).map(Instant::parse))
        .exceptionally(silent -> Optional.empty());
  }
}
