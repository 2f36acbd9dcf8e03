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
 * Tells the journals of a group which entries to retain after a snapshot: those that some peer
 * lacks. The followers retain them too, because one of them may be the leader when that peer
 * returns.
 */
final class LeaderRetention {
  private final PeerContext context;
  private final PeerState state;
  private final PeerEventWriter persistence;
  private final Outbox outbox;
  private final LeaderSnapshots snapshots;
  private final SortedMap<PeerId, Progress> followers;

  /**
   * For each follower that catches up from a snapshot, the index after which it needs the log.
   * Without these entries it would need another snapshot, and might never catch up.
   */
  private final SortedMap<PeerId, LogIndex> pins = new TreeMap<>();

  private LogIndex released = LogIndex.ZERO;

  /**
   * @param followers a view of the followers' current progress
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
   * Pins the entries after the snapshot in effect, until the follower has reached the log in
   * memory. A snapshot of one chunk pins nothing: sending another one costs less than a log beyond
   * {@code keep-size}.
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

  /** Releases the entries that the followers have received since the last call. */
  void update() {
    var base = state.log().base().index();
    // A follower that copies its data is offered the newest snapshot, so its pin moves on.
    pins.replaceAll(
        (follower, index) ->
            index.max(followers.get(follower).match()).max(snapshots.indexSentTo(follower)));
    pins.keySet()
        .removeIf(
            follower ->
                !snapshots.isSendingTo(follower)
                    && followers.get(follower).match().isAtLeast(base));
    var storedByAll = persistence.durableIndex();
    for (var progress : followers.values()) {
      storedByAll = storedByAll.min(progress.match());
    }
    // The followers get one message for each snapshot, not for each heartbeat.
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
