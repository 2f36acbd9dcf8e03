package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.peer.Outbox;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.ReleaseLog;
import io.pekkoraft.internal.core.raft.rules.replication.Progress;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decides which log entries the journals of a group retain although a snapshot already includes
 * them. Each peer has a journal, in which it stores its log on disk. An entry is normally retained,
 * up to the size limit {@code keep-size}, while any peer is still missing it. A peer that was down
 * briefly can then catch up from the log instead of receiving a whole snapshot.
 *
 * <p>The followers retain these entries too, because one of them may be the leader when the lagging
 * peer returns. The leader sends them {@link ReleaseLog} once all peers have stored the entries and
 * its snapshot includes them.
 *
 * <p>The leader may also <em>pin</em> the entries that a follower will need after the snapshot that
 * it is receiving. Pinned entries may exceed {@code keep-size}, up to a separate limit.
 */
final class LeaderRetention {
  private final PeerContext context;
  private final PeerState state;
  private final PeerEventWriter persistence;
  private final Outbox outbox;
  private final LeaderSnapshots snapshots;
  private final SortedMap<PeerId, Progress> followers;

  /**
   * For each follower that is catching up from a snapshot and has a {@linkplain #pin pin}, the
   * index after which the journal retains the entries for that follower. Without these entries the
   * follower would need another snapshot, and might never catch up.
   */
  private final SortedMap<PeerId, LogIndex> pins = new TreeMap<>();

  private LogIndex released = LogIndex.ZERO;

  /**
   * Creates the retention state for a new leader.
   *
   * @param followers a live view of the replication progress of each follower
   */
  LeaderRetention(
      PeerContext context,
      PeerState state,
      PeerEventWriter persistence,
      Outbox outbox,
      LeaderSnapshots snapshots,
      SortedMap<PeerId, Progress> followers) {
    this.context = context;
    this.state = state;
    this.persistence = persistence;
    this.outbox = outbox;
    this.snapshots = snapshots;
    this.followers = followers;
  }

  /**
   * Makes the journal retain the entries after the current snapshot until {@code follower} has
   * caught up with the leader's in-memory log.
   *
   * <p>Entries are pinned only if the transfer may take long, because sending another small
   * snapshot costs less than retaining entries beyond {@code keep-size}. A transfer may take long
   * if the snapshot has more than one chunk. It may also take long if the state machine keeps its
   * data on disk, outside its snapshots, because the follower may first have to copy that data from
   * another node.
   */
  void pin(PeerId follower) {
    if (snapshots.mayTakeLong()) {

      pins.put(follower, state.log().compacted());
      update();
    }
  }

  void unpin(PeerId follower) {
    pins.remove(follower);
  }

  /**
   * Lets the journals discard the entries that all peers have stored, once the leader's snapshot
   * includes them. Also advances or removes the pins of followers that have made progress.
   */
  void update() {
    var base = state.log().base().index();
    // While a follower copies its on-disk data from another node, the leader keeps offering it
    // newer snapshots (see LeaderSnapshots). The follower needs only the entries after the snapshot
    // that it installs, so its pin advances to the index of the snapshot being sent.
    pins.replaceAll((follower, index) ->
        index.max(followers.get(follower).match()).max(snapshots.indexSentTo(follower)));
    pins.keySet()
        .removeIf(follower ->
            !snapshots.isSendingTo(follower) && followers.get(follower).match().isAtLeast(base));
    var storedByAll = persistence.durableIndex();
    for (var progress : followers.values()) {
      storedByAll = storedByAll.min(progress.match());
    }
    // Send ReleaseLog only if the leader's snapshot includes entries that all peers have stored and
    // that this leader has not released yet. The followers then normally receive one such message
    // per snapshot and not one per heartbeat.
    if (storedByAll.min(state.log().compacted()).isAfter(released)) {
      released = storedByAll;
      var release = new ReleaseLog(state.id(), state.term(), released);
      followers.keySet().forEach(follower -> outbox.sendNow(follower, release));
    }
    persistence.retain(
        new PeerPersistence.Retain(
            released,
            pins.isEmpty() ? Optional.empty() : Optional.of(Collections.min(pins.values())),
            context.settings().limits().pinBytes()));
  }

  void leave() {
    persistence.retain(PeerPersistence.Retain.unpinned(released));
  }
}
