package io.pekkoraft.internal.cluster.downing;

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
 * Connects the downing provider, which Pekko starts first, with the rest of the node. Thread-safe.
 */
public final class DowningExtension implements Extension {
  private static final ExtensionKey<DowningExtension> ID =
      new ExtensionKey<>(system -> new DowningExtension());

  private final CompletableFuture<ClusterPlacement> placement = new CompletableFuture<>();
  private volatile Optional<Duration> remainingLease = Optional.empty();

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

  /** Empty until this node has had a lease, and with another provider. */
  public Optional<Duration> remainingLease() {
    return remainingLease;
  }

  void setRemainingLease(Optional<Duration> latest) {
    remainingLease = latest;
  }

  /** The number of members that this cluster has evicted for a failure so far. */
  public Optional<Long> evictionCount() {
    return placement()
        .flatMap(started -> started.known().table())
        .map(PlacementTable::evictionsForFailures);
  }
}
