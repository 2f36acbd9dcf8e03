package io.pekkoraft.internal.cluster.placement.cluster;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import org.apache.pekko.actor.typed.Extension;

/**
 * What the {@link BootstrapDecider} and the placement tell each other. Either may start first.
 * Thread-safe.
 */
final class BootstrapState implements Extension {
  static final ExtensionKey<BootstrapState> ID = new ExtensionKey<>(system -> new BootstrapState());

  volatile PekkoCluster.Discovered discovered = PekkoCluster.Discovered.NONE;
  volatile boolean mayFound = true;
}
