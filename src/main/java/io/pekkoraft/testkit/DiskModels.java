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
 * The model that the {@link Oracles} (the checkers that observe a simulated run) keep of each
 * peer's disk. A peer's {@link PersistentState} is derived from the journal events that the peer
 * has synced, so the oracles can compare what a peer sends with what it has made durable.
 *
 * <p>The <em>founding members</em> are the peers of the initial configuration, which bootstrap the
 * group.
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

  /**
   * Records that a peer has lost its disk, and replaces the peer's model with that of an empty
   * disk.
   */
  void lost(PeerId peer) {
    peersWithLostDisk.add(peer);
    states.put(peer, PersistentState.ofEmptyDisk());
  }

  /**
   * Records that a peer has lost the end of its journal, so that only {@code events} remain. The
   * model treats the peer as <em>incomplete</em>, and therefore as unable to vote, until the peer
   * records that it has been repaired. Normally, a leader repairs the peer by sending it the
   * missing entries.
   */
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

  /**
   * Returns true if the peer's current disk has lost the end of its journal or the snapshot that
   * the journal refers to, and the peer has not been repaired yet.
   */
  boolean isDamaged(PeerId peer) {
    return of(peer).isDamaged(snapshots.get(peer));
  }

  boolean hasLost(PeerId peer) {
    return peersWithLostDisk.contains(peer);
  }

  /**
   * Returns true if the peer is a founding member whose journal records that it has joined the
   * group. Such a peer prevents the other founding members from bootstrapping a second group if
   * they lose their disks.
   */
  boolean isFounderWithData(PeerId peer) {
    return founders.contains(peer) && of(peer).hasGroup();
  }

  /**
   * Returns true if the peer is a founding member that either has the group's data, or has lost
   * that data and recorded an incarnation mismatch. A peer without that data records a mismatch
   * when the group reports that it knows the peer with a different disk. In both cases, the peer
   * refuses to take part in bootstrapping a second group.
   */
  boolean isFounderThatHadData(PeerId peer) {
    return isFounderWithData(peer) || founders.contains(peer) && of(peer).hasIncarnationMismatch();
  }
}
