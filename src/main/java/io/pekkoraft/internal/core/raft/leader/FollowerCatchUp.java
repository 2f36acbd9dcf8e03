package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.EntriesNotRead;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.JournalRead;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;
import io.pekkoraft.internal.core.raft.rules.replication.Progress;
import java.time.Duration;
import java.util.Optional;

/**
 * Serves the followers whose next entry is no longer in the leader's memory: from the journal while
 * that retains the entry, and otherwise with a snapshot (§7). A page, a snapshot and the log after
 * that snapshot are held for a follower only while it makes use of them.
 */
public final class FollowerCatchUp {
  /**
   * The leader holds no snapshot, pin or page for a follower that has been silent for this long.
   */
  private static final Duration MAX_SILENCE = Duration.ofMinutes(5);

  private final RaftLog log;
  private final FollowerTracker followers;
  private final JournalPages pages;
  private final LeaderSnapshots snapshots;
  private final LeaderRetention retention;

  FollowerCatchUp(
      RaftLog log,
      FollowerTracker followers,
      JournalPages pages,
      LeaderSnapshots snapshots,
      LeaderRetention retention) {
    this.log = log;
    this.followers = followers;
    this.pages = pages;
    this.snapshots = snapshots;
    this.retention = retention;
  }

  public LeaderSnapshots snapshots() {
    return snapshots;
  }

  /**
   * Begins to send a snapshot if the entries that a follower needs are gone from the journal.
   *
   * @return the follower to which replication continues; empty if it has to wait
   */
  Optional<PeerId> onJournalRead(JournalRead result) {
    return pages.onRead(result).flatMap(request -> afterRead(request, result));
  }

  private Optional<PeerId> afterRead(JournalPages.Request request, JournalRead result) {
    var progress = followers.all().get(request.follower());
    if (result instanceof EntriesNotRead && request.index().equals(progress.next())) {
      if (snapshots.ensureIncludes(request.index())) {
        progress.becomeSnapshot();
        sendSnapshot(request.follower());
      }
      return Optional.empty();
    }
    return Optional.of(request.follower());
  }

  public void sendSnapshot(PeerId follower) {
    if (!snapshots.isSendingTo(follower) && !followers.isPaused(follower)) {
      snapshots.begin(follower);
      retention.pin(follower);
    }
  }

  /** Returns whether the follower has installed the snapshot, so that it continues with the log. */
  boolean onInstallSnapshotReply(InstallSnapshotReply reply) {
    var installed = snapshots.onInstallSnapshotReply(reply);
    if (installed.isPresent()) {
      var progress = followers.all().get(reply.from());
      progress.installed(installed.get());
      progress.probeInRound(followers.beginRound());
    }
    return installed.isPresent();
  }

  /** Ends a snapshot transfer if the follower can continue with the log. */
  void endSnapshotTransferIfDone(PeerId follower, Progress progress) {
    if (progress.isAwaitingSnapshot() && progress.next().previous().isAtLeast(log.base().index())) {
      snapshots.end(follower);
      progress.probe();
      progress.probeInRound(followers.beginRound());
    }
  }

  /** Whether a follower gets a snapshot because it has lost its state, and so cannot lead. */
  public boolean isRefilling(PeerId follower) {
    return snapshots.isSendingTo(follower) && !followers.all().get(follower).isAwaitingSnapshot();
  }

  /**
   * Releases the entries that all peers have, and what was held for followers that are paused or
   * may never return.
   */
  public void releaseUnneeded() {
    followers.all().forEach(this::endIfStuck);
    retention.update();
  }

  private void endIfStuck(PeerId follower, Progress progress) {
    if (progress.isPaused()
        || followers.isSilentLongerThan(follower, MAX_SILENCE)
        || snapshots.unansweredFor(follower).compareTo(MAX_SILENCE) > 0) {
      end(follower);
      if (progress.isAwaitingSnapshot()) {
        progress.probe();
      }
    }
  }

  void end(PeerId follower) {
    snapshots.end(follower);
    pages.forget(follower);
    retention.unpin(follower);
  }

  /** Releases what the leader has held for its followers. */
  public void leave() {
    retention.leave();
  }
}
