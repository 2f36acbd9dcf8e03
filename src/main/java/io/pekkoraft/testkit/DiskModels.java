package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The oracles' model of each peer's persistent state, derived from the store events that the peer
 * has synced.
 */
final class DiskModels {
  private final Configuration founders;
  private final Map<PeerId, PersistentState> states = new TreeMap<>();
  private final Set<PeerId> peersWithLostDisk = new TreeSet<>();

  private final Map<PeerId, SimulatedSnapshots> snapshots = new TreeMap<>();

  DiskModels(Configuration founders) {
    this.founders = founders;
  }

  PersistentState of(PeerId peer) {
    return states.computeIfAbsent(peer, id -> new PersistentState(founders));
  }

  Set<PeerId> peers() {
    return states.keySet();
  }

  /** Records that a peer has lost its disk, and gives the peer an empty one. */
  void lost(PeerId peer) {
    peersWithLostDisk.add(peer);
    states.put(peer, PersistentState.ofEmptyDisk());
  }

  /** Records that a peer's journal has only these events left. */
  void shortened(PeerId peer, List<Object> events) {
    var state = new PersistentState(founders);
    events.stream()
        .filter(PeerEvent.class::isInstance)
        .map(PeerEvent.class::cast)
        .forEach(state::apply);
    state.markIncomplete();
    states.put(peer, state);
  }

  void watchSnapshots(PeerId peer, SimulatedSnapshots files) {
    snapshots.put(peer, files);
  }

  /** Whether the peer has lost data and is not repaired yet. */
  boolean isDamaged(PeerId peer) {
    return of(peer).isDamaged(snapshots.get(peer));
  }

  boolean hasLost(PeerId peer) {
    return peersWithLostDisk.contains(peer);
  }

  /**
   * Whether this peer is a founder whose disk belongs to the group. Such a peer prevents the other
   * founders from founding a new group if they lose their disks.
   */
  boolean isFounderWithData(PeerId peer) {
    return founders.contains(peer) && of(peer).hasGroup();
  }

  /**
   * Whether this peer is a founder that has the group's data, or has recorded an incarnation
   * mismatch after it lost that data.
   */
  boolean isFounderThatHadData(PeerId peer) {
    return isFounderWithData(peer) || founders.contains(peer) && of(peer).hasIncarnationMismatch();
  }
}
