package io.pekkoraft.internal.core.common.settings;

import io.pekkoraft.PeerId;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The leader priority of each peer. Priorities influence which peer becomes a candidate first, and
 * a leader can transfer leadership to a peer with a higher priority. Priorities do not affect how a
 * peer votes.
 *
 * @param byPeer the priorities: a higher number is preferred; a peer that is not listed has the
 *     priority 0
 */
public record LeaderPriorities(SortedMap<PeerId, Integer> byPeer) {
  public LeaderPriorities {
    byPeer = Collections.unmodifiableSortedMap(new TreeMap<>(byPeer));
  }

  public int priorityOf(PeerId peer) {
    return byPeer.getOrDefault(peer, 0);
  }

  /** Returns the number of {@code voters} that have a higher priority than {@code peer}. */
  public int rank(PeerId peer, Set<PeerId> voters) {
    if (byPeer.isEmpty()) {
      return 0; // Fast path: this method runs for each message from the leader.
    }
    var ownPriority = priorityOf(peer);
    var rank = 0;
    for (var voter : voters) {
      if (priorityOf(voter) > ownPriority) {
        rank++;
      }
    }
    return rank;
  }

  /**
   * Returns the voter with the highest priority, or empty if no voter has a higher priority than
   * {@code leader}.
   */
  public Optional<PeerId> preferredTo(PeerId leader, Set<PeerId> voters) {
    var best = leader;
    for (var voter : voters) {
      if (priorityOf(voter) > priorityOf(best)) {
        best = voter;
      }
    }
    return best.equals(leader) ? Optional.empty() : Optional.of(best);
  }
}
