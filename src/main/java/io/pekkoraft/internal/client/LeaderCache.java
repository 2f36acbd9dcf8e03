package io.pekkoraft.internal.client;

import io.pekkoraft.PeerId;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which peer leads. While the leader is unknown, one request at a time is sent as a probe
 * to find it, and the others wait. If thousands of requests searched individually, they would delay
 * the election that they wait for. Times are in nanoseconds of one clock.
 */
public final class LeaderCache {
  private final Supplier<List<PeerId>> peers;
  private final long backoff;
  private final long timeout;
  private @Nullable PeerId likelyLeader;
  private boolean isKnown;
  private Optional<Long> nextProbe = Optional.empty();
  private boolean isProbing;
  private int hintsFollowed;

  /**
   * @param peers returns the known peers, possibly none yet
   * @param backoff how long to wait before the next probe when no peer seems to lead
   * @param timeout how long to wait for a reply
   */
  public LeaderCache(Supplier<List<PeerId>> peers, long backoff, long timeout) {
    this.peers = peers;
    this.backoff = backoff;
    this.timeout = timeout;
  }

  /** The leader; empty while it is unknown. */
  public Optional<PeerId> known() {
    return isKnown ? Optional.of(likelyLeader) : Optional.empty();
  }

  /** The peer to send a request to; empty if the request has to wait. */
  public Optional<PeerId> peerToAsk(long now) {
    if (likelyLeader == null) {
      likelyLeader = next();
    }
    if (!isKnown && nextProbe.isPresent() && now - nextProbe.get() < 0) {
      return Optional.empty();
    }
    if (isProbing) { // The last probe was not answered.
      tryNext(next(), now);
    }
    return Optional.ofNullable(likelyLeader);
  }

  /** Records that a request was sent to the peer that {@link #peerToAsk} has returned. */
  public void sent(long now) {
    if (!isKnown) {
      isProbing = true;
      nextProbe = Optional.of(now + timeout);
    }
  }

  /**
   * Records that a peer leads.
   *
   * @return whether this is new information
   */
  public boolean markLeader(PeerId peer) {
    var isNew = !isKnown || !peer.equals(likelyLeader);
    likelyLeader = peer;
    isKnown = true;
    isProbing = false;
    hintsFollowed = 0;
    return isNew;
  }

  /**
   * Records that the leader has changed, so that the next request is a probe.
   *
   * @param leader the new leader, if it is known
   */
  public void changed(Optional<PeerId> leader, long now) {
    hintsFollowed = 0;
    tryNext(leader.orElseGet(this::next), now);
  }

  /**
   * Records that a peer does not lead. Ignored unless requests currently go to this peer.
   *
   * @param hint the leader that the peer has named, if any. The number of hints that are followed
   *     in a row is limited to the number of peers, because two peers may name each other
   */
  public void doesNotLead(PeerId peer, Optional<PeerId> hint, long now) {
    if (!peer.equals(likelyLeader)) {
      return;
    }
    var other = hint.filter(peers.get()::contains).filter(id -> !id.equals(peer));
    if (other.isPresent() && hintsFollowed < peers.get().size()) {
      hintsFollowed++;
      tryNext(other.get(), now);
    } else {
      hintsFollowed = 0;
      tryNext(next(), now + backoff);
    }
  }

  /**
   * Records that the leader may have stepped down. The next request is a probe to the same peer,
   * because it may know the new leader.
   */
  public void mayHaveSteppedDown(PeerId peer, long now) {
    if (peer.equals(likelyLeader)) {
      tryNext(peer, now);
    }
  }

  /** Records that a peer does not answer. */
  public void markSilent(PeerId peer, long now) {
    if (peer.equals(likelyLeader)) {
      var isLastPeer = peers.get().indexOf(peer) == peers.get().size() - 1;
      tryNext(next(), isLastPeer ? now + backoff : now);
    }
  }

  /**
   * Records that a peer, or its node, is overloaded, which does not show whether the peer leads.
   *
   * @return whether the leader is unknown
   */
  public boolean overloaded(PeerId peer, long now) {
    if (!isKnown) {
      markSilent(peer, now);
    }
    return !isKnown;
  }

  private @Nullable PeerId next() {
    var all = peers.get();
    if (all.isEmpty()) {
      return null;
    }
    var previous = likelyLeader == null ? -1 : all.indexOf(likelyLeader);
    return all.get((previous + 1) % all.size());
  }

  private void tryNext(@Nullable PeerId peer, long notBefore) {
    likelyLeader = peer;
    isKnown = false;
    isProbing = false;
    nextProbe = Optional.of(notBefore);
  }
}
