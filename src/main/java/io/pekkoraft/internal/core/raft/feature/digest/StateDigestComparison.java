package io.pekkoraft.internal.core.raft.feature.digest;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerFacts.Difference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Compares the state digests (hashes of the state machine's state) that a leader and its followers
 * have computed after applying the same log entry, and remembers which followers differ from the
 * leader. {@link LeaderDigests} passes the digests to this class. Digests may arrive late, in any
 * order, or not at all.
 */
public final class StateDigestComparison {
  private static final int MAX_INDEXES = 4;

  private final PeerId leader;

  /** The digests at the {@link #MAX_INDEXES} highest log indexes, by index and peer. */
  private final TreeMap<LogIndex, Map<PeerId, Long>> digests = new TreeMap<>();

  private final Map<PeerId, LogIndex> lastCompared = new TreeMap<>();
  private final Map<PeerId, LogIndex> lastEqual = new TreeMap<>();
  private final Map<PeerId, Difference> differences = new TreeMap<>();

  public StateDigestComparison(PeerId leader) {
    this.leader = leader;
  }

  public List<Difference> differences() {
    return List.copyOf(differences.values());
  }

  /**
   * Adds a peer's digest of its state after the entry at {@code index}, and makes the comparisons
   * that have become possible.
   *
   * @return the differences that this call has newly detected. A follower that is already known to
   *     differ is not included again
   */
  public List<Difference> add(PeerId peer, LogIndex index, long digest) {
    digests.computeIfAbsent(index, first -> new TreeMap<>()).put(peer, digest);
    if (digests.size() > MAX_INDEXES) {
      digests.pollFirstEntry();
    }
    var atIndex = digests.get(index);
    if (atIndex == null || !atIndex.containsKey(leader)) {
      return List.of();
    }
    var newDifferences = new ArrayList<Difference>();
    for (var follower : peer.equals(leader) ? List.copyOf(atIndex.keySet()) : List.of(peer)) {
      if (!follower.equals(leader) && isAfterLastComparison(follower, index)) {
        compare(follower, index, atIndex, newDifferences);
      }
    }
    return newDifferences;
  }

  private boolean isAfterLastComparison(PeerId follower, LogIndex index) {
    return index.isAfter(lastCompared.getOrDefault(follower, LogIndex.ZERO));
  }

  private void compare(
      PeerId follower, LogIndex index, Map<PeerId, Long> atIndex, List<Difference> newDifferences) {
    lastCompared.put(follower, index);
    if (atIndex.get(follower).equals(atIndex.get(leader))) {
      lastEqual.put(follower, index);
      differences.remove(follower);
    } else if (!differences.containsKey(follower)) {
      var equalAt = lastEqual.getOrDefault(follower, LogIndex.ZERO);
      differences.put(follower, new Difference(follower, equalAt, index));
      newDifferences.add(differences.get(follower));
    }
  }
}
