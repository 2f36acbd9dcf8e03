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
 * Brings a follower up to date when the next entry that it needs is no longer in the leader's
 * memory, for example after the follower was down for a while. {@link Replicator} delegates these
 * followers to this class.
 *
 * <p>If the leader's journal, which stores its log on disk, still retains the entry, the follower
 * receives <em>pages</em>, which are batches of entries read from the journal ({@link
 * JournalPages}). Otherwise it receives a snapshot (§7, {@link LeaderSnapshots}). If that transfer
 * may take long, the journal normally keeps the entries after the snapshot for the follower ({@link
 * LeaderRetention}). The leader holds the page, the snapshot and these entries only while the
 * follower makes use of them, so that a follower that never returns does not occupy memory and disk
 * space forever.
 */
public final class FollowerCatchUp {
  /**
   * The time without a reply after which the leader releases the snapshot, the retained log entries
   * and the journal page that it holds for a follower.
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
   * Handles the result of reading entries from the journal for a follower. If the journal no longer
   * has the entries, this method normally starts to send a snapshot instead.
   *
   * @return the follower to which the caller should now send entries; empty if the follower has to
   *     wait for a snapshot, or if the result is no longer needed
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

  /**
   * Handles a follower's reply to a snapshot chunk. Returns true if the follower has installed the
   * snapshot, so that log replication can resume.
   */
  boolean onInstallSnapshotReply(InstallSnapshotReply reply) {
    var installed = snapshots.onInstallSnapshotReply(reply);
    if (installed.isPresent()) {
      var progress = followers.all().get(reply.from());
      progress.installed(installed.get());
      progress.probeInRound(followers.beginRound());
    }
    return installed.isPresent();
  }

  /**
   * Stops the snapshot transfer to a follower whose log was behind, if the follower's progress
   * shows that it can continue with the entries in the leader's memory.
   */
  void endSnapshotTransferIfDone(PeerId follower, Progress progress) {
    if (progress.isAwaitingSnapshot() && progress.next().previous().isAtLeast(log.base().index())) {
      snapshots.end(follower);
      progress.probe();
      progress.probeInRound(followers.beginRound());
    }
  }

  /**
   * Returns whether {@code follower} is receiving a snapshot because it has asked for one, rather
   * than because its log is behind. A follower asks if it cannot rebuild its state machine's state,
   * for example because its own snapshot is unreadable. Such a follower cannot lead.
   */
  public boolean isRefilling(PeerId follower) {
    return snapshots.isSendingTo(follower) && !followers.all().get(follower).isAwaitingSnapshot();
  }

  /**
   * Lets the journals discard the retained entries that all peers have stored and that the leader's
   * snapshot includes. This also applies to the journals of the followers, which retain entries for
   * lagging peers too (see {@link LeaderRetention}).
   *
   * <p>Also releases the snapshot, the entries and the journal page that are held for a follower,
   * if replication to that follower is paused because its disk is nearly full, or if it has not
   * answered for {@code MAX_SILENCE}.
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

  /**
   * Releases the log entries that were retained for snapshot transfers. Called when the leader
   * steps down.
   */
  public void leave() {
    retention.leave();
  }
}
