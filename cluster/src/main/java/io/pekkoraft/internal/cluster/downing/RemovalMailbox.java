package io.pekkoraft.internal.cluster.downing;

import com.typesafe.config.Config;
import io.pekkoraft.internal.cluster.downing.rules.RemovalPermit;
import io.pekkoraft.internal.core.common.pekko.ClusterDaemonMailbox;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.jspecify.annotations.NullMarked;

/**
 * Makes Pekko Cluster obey this node's {@link RemovalPermit}. With another downing provider, the
 * permit allows every removal.
 *
 * <p>Pekko's own {@code down-removal-margin} would not do: a fixed margin would have to cover the
 * longest lease, and would be added to every failover.
 */
@NullMarked
public final class RemovalMailbox extends ClusterDaemonMailbox {
  /** Pekko requires this signature. */
  public RemovalMailbox(ActorSystem.Settings settings, Config config) {}

  @Override
  protected boolean mayRemove(ActorSystem system, long uid, boolean isSuperseded) {
    return DowningExtension.get(Adapter.toTyped(system)).removalPermit().allows(uid, isSuperseded);
  }
}
