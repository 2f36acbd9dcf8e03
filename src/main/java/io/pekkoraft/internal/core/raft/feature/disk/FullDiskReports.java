package io.pekkoraft.internal.core.raft.feature.disk;

import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.DiskNearlyFull;

/**
 * Reports to the leader that this follower's disk is nearly full, so that the leader can react as
 * described in {@link FullDisks}. A report may be lost, so the follower repeats it for each {@code
 * AppendEntries} from the current leader, including heartbeats.
 */
public record FullDiskReports(PeerContext context, PeerState state, Outbox outbox)
    implements PeerFeature {
  @Override
  public void onPeerMessage(PeerMessage message) {
    if (message instanceof AppendEntries && context.isDiskFull()) {
      outbox.sendNow(message.from(), new DiskNearlyFull(state.id(), state.term()));
    }
  }
}
