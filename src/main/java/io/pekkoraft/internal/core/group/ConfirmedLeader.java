package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Finds a group's leader and confirms that it has not been deposed. A backup uses the last log
 * index of this leader to make sure that it includes all acknowledged writes.
 *
 * <p>It is not enough to ask any peer that considers itself the leader. For example, the log of a
 * deposed leader of term 4 may end at index 90, while the leader of term 5 has committed index 100.
 * This class therefore requests the status of all peers, and accepts a leader only if a quorum is
 * still in the leader's term. The leader's last index then includes all entries that were committed
 * before the status was requested.
 */
public final class ConfirmedLeader {
  static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

  private ConfirmedLeader() {}

  /**
   * Returns the status of the group's confirmed leader. The future fails with a {@link
   * SnapshotException} if the peers' replies show no leader with a quorum in its term.
   */
  public static CompletableFuture<RaftStatus> of(ActorSystem<?> system, String group) {
    var peers = new GroupPeers(system, group, PeerId.setOf());
    return peers.statuses(peers.all(), STATUS_TIMEOUT).thenApply(all -> among(all, group));
  }

  private static RaftStatus among(List<RaftStatus> statuses, String group) {
    var leader = GroupPeers.leaderAmong(statuses).orElseThrow(() -> noLeader(group));
    var supporters =
        statuses.stream()
            .filter(status -> status.term().equals(leader.term()))
            .map(RaftStatus::id)
            .collect(Collectors.toSet());
    if (!leader.configuration().configuration().isQuorum(supporters)) {
      throw noLeader(group);
    }
    return leader;
  }

  private static SnapshotException noLeader(String group) {
    return new SnapshotException(
        "Group " + group + " has no leader with a quorum. Check that its nodes are running.");
  }
}
