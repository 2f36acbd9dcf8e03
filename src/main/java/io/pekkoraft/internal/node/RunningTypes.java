package io.pekkoraft.internal.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.internal.transport.request.NodeService;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Address;
import org.apache.pekko.pattern.StatusReply;

/**
 * The entity types that are known to run on this node, whose data therefore must not be removed.
 * Another node asks for a type by its name; the reply is empty unless it runs. Thread-safe.
 */
public final class RunningTypes implements NodeService {
  private static final String SERVICE = "raft-entity-types/1";

  private final Set<String> names = ConcurrentHashMap.newKeySet();
  private final Placement placement;

  /** Empty without a cluster. */
  private final Optional<RaftNode> node;

  RunningTypes(Placement placement) {
    this.placement = placement;
    this.node = placement.node();
    node.ifPresent(own -> own.serve(SERVICE, this));
  }

  public void add(String name) {
    names.add(name);
  }

  @Override
  public CompletionStage<StatusReply<byte[]>> call(byte[] name, Duration timeout) {
    var reply = new byte[names.contains(new String(name, UTF_8)) ? 1 : 0];
    return CompletableFuture.completedStage(StatusReply.success(reply));
  }

  /**
   * Fails with an {@link IllegalStateException} if this node, or a reachable node with replicas,
   * runs the type. This node must know the placement.
   */
  public CompletionStage<Void> requireRetired(String name, Duration timeout) {
    if (names.contains(name)) {
      return CompletableFuture.failedStage(inUse("this node", name));
    }
    return CompletableFuture.allOf(
        placement.grouping().numbers().stream()
            .map(placement::peers)
            .flatMap(List::stream)
            .flatMap(peer -> placement.nodeOf(peer).stream())
            .distinct()
            .filter(other -> !other.equals(node.orElseThrow().address()))
            .filter(other -> node.orElseThrow().uidOf(other).isPresent())
            .map(other -> requireRetiredOn(other, name, timeout))
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<?> requireRetiredOn(Address other, String name, Duration timeout) {
    return node.orElseThrow()
        .call(other, SERVICE, name.getBytes(UTF_8), timeout)
        .handle(
            (reply, failure) -> {
              if (failure != null || reply.isError()) {
                throw new NotLeader(
                    "Node "
                        + other
                        + " has not said whether it runs "
                        + name
                        + ". Try again later.",
                    Optional.empty());
              }
              if (reply.getValue().length > 0) {
                throw inUse("node " + other, name);
              }
              return reply;
            });
  }

  private static IllegalStateException inUse(String where, String name) {
    return new IllegalStateException(
        "Nothing was changed: "
            + where
            + " runs the entity type "
            + name
            + ". First deploy a version that does not start it, on all nodes.");
  }
}
