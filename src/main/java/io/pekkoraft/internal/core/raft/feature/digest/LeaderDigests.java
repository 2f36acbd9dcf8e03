package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.leader.LeadershipTransfer;
import io.pekkoraft.internal.core.raft.leader.Replicator;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.StateDigestReply;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts.Difference;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.List;

/**
 * The leader's part in detecting peers whose state machine states have diverged. The leader appends
 * a no-op entry from time to time, and each peer normally computes a digest (a hash) of its state
 * after applying that entry; see {@link ConsistencyCheck}. The leader compares the digests, and
 * publishes {@link RaftEvent.StateDiverged} if a follower's state differs from the leader's state.
 */
public final class LeaderDigests implements PeerFeature {
  private final PeerContext context;
  private final PeerState state;
  private final ConsistencyCheck check;
  private final Replicator replicator;
  private final LeadershipTransfer transfer;
  private final StateDigestComparison comparison;

  public LeaderDigests(
      PeerContext context,
      PeerState state,
      ConsistencyCheck check,
      Replicator replicator,
      LeadershipTransfer transfer) {
    this.context = context;
    this.state = state;
    this.check = check;
    this.replicator = replicator;
    this.transfer = transfer;
    this.comparison = new StateDigestComparison(state.id());
  }

  @Override
  public void addHandlers(Handlers handlers) {
    handlers.add(StateDigestReply.class, this::compare);
    handlers.add(
        SnapshotProgress.Digested.class, own -> check.completed(own).ifPresent(this::compare));
  }

  @Override
  public void onHeartbeat() {
    if (check.isDue() && !transfer.isUnderWay()) {
      check.noOpAppended();
      replicator.append(LogEntry.noOp(state.term()));
      replicator.sendNewEntriesToAll();
    }
  }

  private void compare(StateDigestReply reply) {
    for (var difference : comparison.add(reply.from(), reply.index(), reply.digest())) {
      context.publish(
          new RaftEvent.StateDiverged(
              state.group(),
              state.id(),
              difference.follower(),
              difference.equalAt(),
              difference.differentAt()));
    }
  }

  /**
   * Returns one {@code Difference} for each current follower whose state differed from the leader's
   * state when the two were last compared.
   */
  public List<Difference> differences() {
    return comparison.differences().stream()
        .filter(difference -> replicator.followers().contains(difference.follower()))
        .toList();
  }
}
