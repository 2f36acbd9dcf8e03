package io.pekkoraft.internal.cluster.downing;

import io.pekkoraft.internal.cluster.downing.rules.RemovalPermit;
import io.pekkoraft.internal.cluster.placement.ClusterPlacement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Connects the downing provider with the rest of the node. Pekko starts the provider before the
 * placement (which assigns replicas to nodes) exists, so the placement cannot be passed to the
 * provider's constructor. Once the placement has started, the node registers it here. In the other
 * direction, the extension exposes the {@linkplain #remainingLease remaining time of this node's
 * member lease} for monitoring. This class is thread-safe.
 */
public final class DowningExtension implements Extension {
  private static final ExtensionKey<DowningExtension> ID =
      new ExtensionKey<>(system -> new DowningExtension());

  private final CompletableFuture<ClusterPlacement> placement = new CompletableFuture<>();
  private volatile Optional<Duration> remainingLease = Optional.empty();
  private volatile RemovalPermit removalPermit = RemovalPermit.ANY_MEMBER;

  private DowningExtension() {}

  public static DowningExtension get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  public void connect(ClusterPlacement started) {
    placement.complete(started);
  }

  void whenConnected(Consumer<ClusterPlacement> action) {
    placement.thenAccept(action);
  }

  Optional<ClusterPlacement> placement() {
    return Optional.ofNullable(placement.getNow(null));
  }

  /**
   * Returns the remaining time of this node's member lease, which is the node's right to stay in
   * the Pekko Cluster. The result is empty until the node has been granted its first lease, and
   * always empty if the application uses a different downing provider.
   */
  public Optional<Duration> remainingLease() {
    return remainingLease;
  }

  void setRemainingLease(Optional<Duration> latest) {
    remainingLease = latest;
  }

  RemovalPermit removalPermit() {
    return removalPermit;
  }

  void setRemovalPermit(RemovalPermit latest) {
    removalPermit = latest;
  }

  /**
   * Returns the number of members that this cluster has so far evicted (ordered to leave), not
   * counting the members of a former Pekko Cluster that were evicted only as a precaution. The
   * result is empty until this node has a copy of the placement table, which is the replicated
   * record that contains the evictions.
   */
  public Optional<Long> evictionCount() {
    return placement()
        .flatMap(started -> started.known().table())
        .map(PlacementTable::evictionsForFailures);
  }
}
