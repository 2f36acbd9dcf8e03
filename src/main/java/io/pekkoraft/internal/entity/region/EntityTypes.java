package io.pekkoraft.internal.entity.region;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.internal.transport.request.NodeService;
import io.pekkoraft.sharding.Entity;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * The entity types that this node has started. Another node can ask for a type by its name; the
 * reply is empty unless the type is started. Thread-safe.
 */
final class EntityTypes implements NodeService {
  private static final String SERVICE = "raft-entity-types/1";

  private final Map<String, Entity<?>> types = new ConcurrentHashMap<>();
  private final Optional<RaftNode> node;

  /**
   * @param node empty without a cluster
   */
  EntityTypes(Optional<RaftNode> node) {
    this.node = node;
    node.ifPresent(own -> own.serve(SERVICE, this));
  }

  Entity<?> register(Entity<?> entity) {
    return types.computeIfAbsent(entity.typeKey().name(), name -> entity);
  }

  @Nullable Entity<?> get(String name) {
    return types.get(name);
  }

  boolean isStarted(String name) {
    return types.containsKey(name);
  }

  @Override
  public Optional<CompletionStage<StatusReply<byte[]>>> call(byte[] name, Duration timeout) {
    var reply = new byte[isStarted(new String(name, UTF_8)) ? 1 : 0];
    return Optional.of(CompletableFuture.completedStage(StatusReply.success(reply)));
  }

  /** Fails if this node, or a reachable one of {@code nodes}, has started the type. */
  CompletionStage<Void> requireRetired(String name, Stream<Address> nodes, Duration timeout) {
    if (isStarted(name)) {
      return CompletableFuture.failedStage(inUse("this node", name));
    }
    return CompletableFuture.allOf(
        nodes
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
