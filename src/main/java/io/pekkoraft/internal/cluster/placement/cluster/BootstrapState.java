package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import org.apache.pekko.actor.typed.Extension;

/**
 * The state that the {@link BootstrapDecider} shares with the placement: the nodes that Cluster
 * Bootstrap has discovered, and whether Bootstrap may form a new Pekko Cluster. The state is an
 * actor system extension, because either side may start first. Thread-safe.
 */
final class BootstrapState implements Extension {
  static final ExtensionKey<BootstrapState> ID = new ExtensionKey<>(system -> new BootstrapState());

  volatile PekkoCluster.Discovered discovered = PekkoCluster.Discovered.NONE;
  volatile boolean mayFound = true;
}
