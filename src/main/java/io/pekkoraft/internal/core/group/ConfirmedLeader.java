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
 * Finds out how far the log of a group reaches, so that a backup can include all acknowledged
 * writes.
 *
 * <p>It would not do to ask any peer that calls itself the leader. A deposed leader of term 4 may
 * end at index 90, while the leader of term 5 has committed index 100. So all peers are asked, and
 * a leader counts only if a quorum is still in its term. Its last index then includes all entries
 * that were committed before the question.
 */
public final class ConfirmedLeader {
  static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

  private ConfirmedLeader() {}

  /** Completes with the status of that leader, or fails with a {@link SnapshotException}. */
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
