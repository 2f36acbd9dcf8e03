package io.pekkoraft.internal.group;

import io.pekkoraft.internal.raft.protocol.SelfMessage.PeerDown;
import io.pekkoraft.internal.transport.PeerKey;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/** Notifies actors when a peer, or its node, is down. */
final class PeerDeathWatch {
  private final ConcurrentMap<PeerKey, Set<Watch>> watches = new ConcurrentHashMap<>();
  private final Function<Watch, Optional<PeerDown>> downNotification;

  /**
   * A request to notify {@code watcher} when {@code peer} no longer runs with {@code uid}.
   *
   * @param uid the uid of the peer's actor if the peer is local, otherwise that of its node
   * @param isLocal whether the peer runs in this actor system
   */
  record Watch(PeerKey peer, long uid, boolean isLocal, ActorRef<? super PeerDown> watcher) {}

  /**
   * @param downNotification returns the message for the watcher if the watched peer is down, and
   *     otherwise empty
   */
  PeerDeathWatch(Function<Watch, Optional<PeerDown>> downNotification) {
    this.downNotification = downNotification;
  }

  void add(Watch watch) {
    watches.compute(
        watch.peer(),
        (key, set) -> {
          var all = set == null ? ConcurrentHashMap.<Watch>newKeySet() : set;
          all.add(watch);
          return all;
        });
    check(watch); // Check after adding, so that a concurrent change is not missed.
  }

  void remove(Watch watch) {
    watches.computeIfPresent(
        watch.peer(),
        (key, all) -> {
          all.remove(watch);
          return all.isEmpty() ? null : all;
        });
  }

  /** Checks all watches after a change that may concern any peer. */
  void checkAll() {
    watches.keySet().forEach(this::checkWatchesOf);
  }

  /** Checks the watches of one peer after it has started or stopped. */
  void checkWatchesOf(PeerKey peer) {
    watches.getOrDefault(peer, Set.of()).forEach(this::check);
  }

  private void check(Watch watch) {
    downNotification.apply(watch).ifPresent(watch.watcher()::tell);
  }
}
