package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which peer a client believes to be the leader, and chooses the peer to which the {@link
 * RequestRetrier} sends the next request that needs the leader.
 *
 * <p>While the leader is unknown, one request at a time is sent as a <em>probe</em> to find it, and
 * the other requests wait. If thousands of requests searched individually, their messages would
 * delay the election of a leader. Each parameter named {@code now} is a reading of the same
 * monotonic clock, in nanoseconds.
 */
public final class LeaderCache {
  private final Supplier<List<PeerId>> peers;
  private final long backoffNanos;
  private @Nullable PeerId likelyLeader;
  private boolean isKnown;
  private Optional<Long> nextProbeAt = Optional.empty();
  private boolean isProbing;
  private int hintsFollowed;

  /**
   * Creates a cache in which the leader is unknown.
   *
   * @param peers returns the known peers. The list may still be empty
   * @param backoffNanos how long to wait before the next probe when no peer seems to lead
   */
  public LeaderCache(Supplier<List<PeerId>> peers, long backoffNanos) {
    this.peers = peers;
    this.backoffNanos = backoffNanos;
  }

  /** Returns the leader, or empty if the leader is unknown. */
  public Optional<PeerId> known() {
    return isKnown ? Optional.of(likelyLeader) : Optional.empty();
  }

  /**
   * Returns the peer to which a request should be sent: the leader if it is known, and otherwise
   * the next peer to probe. Returns empty if the request has to wait, because the next probe is not
   * due yet or no peers are known.
   */
  public Optional<PeerId> peerToAsk(long now) {
    if (likelyLeader == null) {
      likelyLeader = nextPeer();
    }
    if (!isKnown && nextProbeAt.isPresent() && now - nextProbeAt.get() < 0) {
      return Optional.empty();
    }
    if (isProbing) { // The last probe was not answered in time, so try the next peer.
      scheduleProbe(nextPeer(), now);
    }
    return Optional.ofNullable(likelyLeader);
  }

  /**
   * Records that a request was sent to the peer that {@link #peerToAsk} has returned.
   *
   * @param replyTimeout if the request is a probe, how long to wait for its reply before the next
   *     peer is probed
   */
  public void requestSent(long now, Duration replyTimeout) {
    if (!isKnown) {
      isProbing = true;
      nextProbeAt = Optional.of(now + replyTimeout.toNanos());
    }
  }

  /**
   * Records that {@code peer} is the leader.
   *
   * @return true if the leader was unknown before this call, or was another peer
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
   * Records that {@code peer} has answered that it is not the leader, and schedules the next probe.
   * The call is ignored unless requests are currently directed to this peer.
   *
   * @param hint the leader that the peer has named, if any. The number of hints that are followed
   *     in a row is limited to the number of peers, because two peers may name each other
   */
  public void doesNotLead(PeerId peer, Optional<PeerId> hint, long now) {
    if (!peer.equals(likelyLeader)) {
      return;
    }
    var usableHint = hint.filter(peers.get()::contains).filter(id -> !id.equals(peer));
    if (usableHint.isPresent() && hintsFollowed < peers.get().size()) {
      hintsFollowed++;
      scheduleProbe(usableHint.get(), now);
    } else {
      hintsFollowed = 0;
      scheduleProbe(nextPeer(), now + backoffNanos);
    }
  }

  /**
   * Records that {@code peer} may have stepped down as the leader. If requests are currently
   * directed to this peer, the next request is sent to it as a probe, because it may know the new
   * leader.
   */
  public void mayHaveSteppedDown(PeerId peer, long now) {
    if (peer.equals(likelyLeader)) {
      scheduleProbe(peer, now);
    }
  }

  /**
   * Records that {@code peer} does not answer. If requests are currently directed to this peer, the
   * next peer is probed. A backoff applies only after the last peer in the list.
   */
  public void markSilent(PeerId peer, long now) {
    if (peer.equals(likelyLeader)) {
      var isLastPeer = peers.get().indexOf(peer) == peers.get().size() - 1;
      scheduleProbe(nextPeer(), isLastPeer ? now + backoffNanos : now);
    }
  }

  /**
   * Records that a peer, or its node, is overloaded. An overload does not show whether the peer
   * leads, so a known leader is kept, and a search for the leader continues with the next peer.
   *
   * @return true if the leader is unknown
   */
  public boolean markOverloaded(PeerId peer, long now) {
    if (!isKnown) {
      markSilent(peer, now);
    }
    return !isKnown;
  }

  private @Nullable PeerId nextPeer() {
    var all = peers.get();
    if (all.isEmpty()) {
      return null;
    }
    var previous = likelyLeader == null ? -1 : all.indexOf(likelyLeader);
    return all.get((previous + 1) % all.size());
  }

  private void scheduleProbe(@Nullable PeerId peer, long notBefore) {
    likelyLeader = peer;
    isKnown = false;
    isProbing = false;
    nextProbeAt = Optional.of(notBefore);
  }
}
