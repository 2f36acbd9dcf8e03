package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.SubscriptionFailed;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A subscriber's search for values that one peer can't serve. Peers have different buffers: one
 * that has restarted from a snapshot lacks values that the others still have. So the subscriber
 * asks each known peer before it fails.
 */
final class GapSearch {
  private final SubscriptionFailed reason;
  private final NavigableSet<PeerId> unasked;

  /** The peers that have answered that they can never serve the values. */
  private final Set<PeerId> unable = new TreeSet<>();

  /**
   * @param reason the answer of the first peer that can't serve the values
   */
  GapSearch(SubscriptionFailed reason, List<PeerId> peers) {
    this.reason = reason;
    this.unasked = new TreeSet<>(peers);
  }

  /** The subscriber's error if the search fails. */
  SubscriptionFailed reason() {
    return reason;
  }

  void markUnable(PeerId peer) {
    unable.add(peer);
    unasked.remove(peer);
  }

  /** Whether none of {@code peers} can ever serve the values. */
  boolean isHopeless(List<PeerId> peers) {
    return unable.containsAll(peers);
  }

  /** The next peer to ask, which then counts as asked; empty if all were asked. */
  Optional<PeerId> takeUnasked() {
    return Optional.ofNullable(unasked.pollFirst());
  }
}
