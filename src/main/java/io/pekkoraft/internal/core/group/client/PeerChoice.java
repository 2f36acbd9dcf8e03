package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.PeerId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Chooses the peer that a {@link SubscriberActor} polls for notifications, which contain the values
 * that a group's state machine publishes while it applies commands.
 *
 * <p>The leader is preferred, because a follower may not learn of a commit until the next
 * heartbeat. Any peer can serve a subscription, however, so a subscriber that cannot reach the
 * leader keeps polling a follower. Each parameter named {@code now} is a reading of the same
 * monotonic clock, in nanoseconds.
 */
final class PeerChoice {
  /**
   * How long a peer that has not answered is normally avoided. The time is much longer than the
   * reply timeout, so that the subscriber spends most of its time polling peers that do answer.
   */
  private static final Duration SUSPICION = Duration.ofSeconds(10);

  private final Supplier<List<PeerId>> peers;

  /**
   * For a peer to which a request has recently failed, the time before which {@link #next} does not
   * choose that peer again.
   */
  private final Map<PeerId, Long> backoffUntil = new TreeMap<>();

  /**
   * For a peer that has not answered or has answered with an unexpected error, the time before
   * which {@link #next} chooses that peer only if no other peer is available.
   */
  private final Map<PeerId, Long> suspectUntil = new TreeMap<>();

  private Optional<PeerId> leader;
  private Optional<PeerId> last = Optional.empty();

  /**
   * Creates the peer selection for one subscription.
   *
   * @param peers returns the known peers, sorted by id. The list may still be empty
   * @param leader the peer that probably leads, if known
   */
  PeerChoice(Supplier<List<PeerId>> peers, Optional<PeerId> leader) {
    this.peers = peers;
    this.leader = leader;
  }

  /**
   * Returns the peer to ask next. The order of preference is the leader, the peer that was asked
   * last, and then the other peers in turn. A peer in {@link #backoffUntil} is never chosen, and a
   * peer in {@link #suspectUntil} is chosen only as a last resort. Returns empty if there is no
   * peer to choose, for example because all peers are in a backoff period.
   */
  Optional<PeerId> next(long now) {
    backoffUntil.values().removeIf(until -> now - until >= 0);
    suspectUntil.values().removeIf(until -> now - until >= 0);
    Predicate<PeerId> mayAsk = peer -> !backoffUntil.containsKey(peer);
    var isTrusted = mayAsk.and(peer -> !suspectUntil.containsKey(peer));
    var chosen =
        leader
            .filter(isTrusted)
            .or(() -> last.filter(isTrusted))
            .or(() -> nextInTurn(isTrusted))
            .or(() -> nextInTurn(mayAsk));
    last = chosen.isPresent() ? chosen : last;
    return chosen;
  }

  private Optional<PeerId> nextInTurn(Predicate<PeerId> isUsable) {
    var usable = peers.get().stream().filter(isUsable).toList();
    return usable.stream()
        .filter(peer -> last.isEmpty() || peer.compareTo(last.get()) > 0)
        .findFirst()
        .or(() -> usable.stream().findFirst());
  }

  /**
   * Returns the peer that probably leads, or empty if no leader is known. After a request to the
   * leader has failed, the result is normally empty until a reply names a leader again.
   */
  Optional<PeerId> leader() {
    return leader;
  }

  /**
   * Records that {@code peer} has answered a poll. {@code namedLeader} is the leader that the reply
   * has named, if any.
   */
  void served(PeerId peer, Optional<PeerId> namedLeader) {
    suspectUntil.remove(peer);
    last = Optional.of(peer);
    leader = namedLeader;
  }

  /**
   * Records that a peer could not serve the request. {@code namedLeader} is the leader to which
   * that peer has redirected the subscriber, if any.
   */
  void redirected(Optional<PeerId> namedLeader) {
    namedLeader.ifPresent(suspectUntil::remove);
    leader = namedLeader;
  }

  void backOff(PeerId peer, long now, Duration duration) {
    backoffUntil.put(peer, now + duration.toNanos());
    leader = leader.filter(id -> !id.equals(peer));
  }

  void suspect(PeerId peer, long now) {
    suspectUntil.put(peer, now + SUSPICION.toNanos());
  }
}
