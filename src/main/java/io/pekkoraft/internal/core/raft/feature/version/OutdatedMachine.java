package io.pekkoraft.internal.core.raft.feature.version;

import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.rules.apply.Applier;

/**
 * Keeps a peer from leading while its state machine is older than the version that the group uses.
 * Such a peer cannot apply the log, so it could not answer any client.
 */
public record OutdatedMachine(Applier<?> applier) implements PeerFeature {
  @Override
  public boolean forbids(Action action) {
    return action == Action.LEAD && applier.isOutdated();
  }
}
