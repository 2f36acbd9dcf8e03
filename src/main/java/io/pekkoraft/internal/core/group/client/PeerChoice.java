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
 * Chooses the peer that a subscriber asks. It prefers the leader, because a follower may learn of a
 * commit only with the next heartbeat. But any peer will do, so a subscriber that can't reach the
 * leader stays with a follower. Each {@code now} is a reading of the same monotonic clock, in
 * nanoseconds.
 */
final class PeerChoice {
  /** Much longer than the wait for a reply, so that most time is spent at peers that answer. */
  private static final Duration SUSPICION = Duration.ofSeconds(10);

  private final Supplier<List<PeerId>> peers;

  /** The peers that have refused a request, and are not asked again before this time. */
  private final Map<PeerId, Long> backoffUntil = new TreeMap<>();

  /** The peers that have not answered, and are only asked as a last resort before this time. */
  private final Map<PeerId, Long> suspectUntil = new TreeMap<>();

  private Optional<PeerId> leader;
  private Optional<PeerId> last = Optional.empty();

  /**
   * @param peers returns the known peers in the order of their ids, possibly none yet
   * @param leader the peer that probably leads
   */
  PeerChoice(Supplier<List<PeerId>> peers, Optional<PeerId> leader) {
    this.peers = peers;
    this.leader = leader;
  }

  /** The leader, or the peer that was asked last, or the next one; empty if all have a backoff. */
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

  /** The peer that probably leads; empty if none is known, or it has refused a request. */
  Optional<PeerId> leader() {
    return leader;
  }

  /** Records that a peer has served a poll, and has named the leader that it knows. */
  void served(PeerId peer, Optional<PeerId> namedLeader) {
    suspectUntil.remove(peer);
    last = Optional.of(peer);
    leader = namedLeader;
  }

  /** Records that a peer can't serve the request, but the leader that it names may. */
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
