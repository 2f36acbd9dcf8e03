package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.SubscriptionFailed;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Tracks the search of a {@link SubscriberActor} for a peer that can continue the subscription,
 * after one peer has reported that it cannot. A subscription delivers the values that a group's
 * state machine publishes while it applies commands.
 *
 * <p>Each peer has its own buffer of published values. For example, a peer that has restarted from
 * a snapshot may be missing values that the other peers still have. The subscriber therefore
 * normally asks every known peer before it fails the subscription.
 */
final class GapSearch {
  private final SubscriptionFailed reason;
  private final NavigableSet<PeerId> unasked;

  /** The peers that have answered that they will never be able to deliver the requested values. */
  private final Set<PeerId> unable = new TreeSet<>();

  /**
   * Starts a search among {@code peers}.
   *
   * @param reason the error from the first peer that could not deliver the requested values
   */
  GapSearch(SubscriptionFailed reason, List<PeerId> peers) {
    this.reason = reason;
    this.unasked = new TreeSet<>(peers);
  }

  /** Returns the error with which the subscription fails if the search times out. */
  SubscriptionFailed reason() {
    return reason;
  }

  void markUnable(PeerId peer) {
    unable.add(peer);
    unasked.remove(peer);
  }

  /**
   * Returns true if every peer in {@code peers} has answered that it cannot deliver the requested
   * values.
   */
  boolean isHopeless(List<PeerId> peers) {
    return unable.containsAll(peers);
  }

  /**
   * Returns the next peer to ask and marks it as asked, or returns empty if all peers have been
   * asked.
   */
  Optional<PeerId> takeUnasked() {
    return Optional.ofNullable(unasked.pollFirst());
  }
}
