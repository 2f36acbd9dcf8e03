package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.raft.protocol.PeerFailureDetector;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PeerDown;
import io.pekkoraft.internal.core.transport.PeerKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Notifies a watching peer when another peer in this actor system, or the process of a remote
 * peer's node, has stopped. A node that is merely slow or silent is not reported. The exit of a
 * process may be inferred from refused and closed connections, so a notification can be wrong.
 * Followers use these notifications to start an election early when their leader has crashed,
 * instead of waiting for the full election timeout.
 */
public final class PeerDeathWatch {
  private final ConcurrentMap<PeerKey, Set<Watch>> watches = new ConcurrentHashMap<>();
  private final PeerRegistry registry;

  /**
   * A request to notify {@code watcher} when the instance of {@code peer} that {@code uid}
   * identifies has stopped.
   *
   * @param uid the uid of the peer's actor if the peer is local, otherwise the uid of the peer's
   *     node
   * @param isLocal true if the peer runs in this actor system
   */
  private record Watch(
      PeerKey peer, long uid, boolean isLocal, ActorRef<? super PeerDown> watcher) {}

  PeerDeathWatch(PeerRegistry registry) {
    this.registry = registry;
  }

  /**
   * Creates the failure detector through which one peer of {@code group} watches the other peers of
   * that group, or their nodes.
   */
  PeerFailureDetector failureDetectorOf(String group) {
    return new GroupFailureDetector(group);
  }

  private void add(Watch watch) {
    watches.compute(
        watch.peer(),
        (key, set) -> {
          var all = set == null ? ConcurrentHashMap.<Watch>newKeySet() : set;
          all.add(watch);
          return all;
        });
    check(watch); // Check after adding the watch, so that a concurrent stop is not missed.
  }

  private void remove(Watch watch) {
    watches.computeIfPresent(
        watch.peer(),
        (key, all) -> {
          all.remove(watch);
          return all.isEmpty() ? null : all;
        });
  }

  /**
   * Checks all watches. Called after a change in the state of the nodes, which may concern any
   * peer.
   */
  void checkAll() {
    watches.keySet().forEach(this::checkWatchesOf);
  }

  /** Checks the watches on one peer. Called after that peer has started or stopped. */
  void checkWatchesOf(PeerKey peer) {
    watches.getOrDefault(peer, Set.of()).forEach(this::check);
  }

  private void check(Watch watch) {
    downNotification(watch).ifPresent(watch.watcher()::tell);
  }

  /**
   * Returns the notification to send for a watch, or empty if the watched peer may still be running
   * with the watched uid.
   */
  private Optional<PeerDown> downNotification(Watch watch) {
    var peerKey = watch.peer();
    var uid = watch.uid();
    var hasStopped =
        !registry.uidOf(peerKey).equals(OptionalLong.of(uid))
            && (watch.isLocal() || registry.hasNodeEnded(peerKey, uid));
    return hasStopped ? Optional.of(new PeerDown(peerKey.peer(), uid)) : Optional.empty();
  }

  private final class GroupFailureDetector implements PeerFailureDetector {
    private final String group;
    private final List<Watch> own = new ArrayList<>();

    private GroupFailureDetector(String group) {
      this.group = group;
    }

    @Override
    public OptionalLong uid(PeerId peer) {
      return registry.uidOf(new PeerKey(group, peer));
    }

    @Override
    public boolean isOnOtherNode(PeerId peer) {
      return registry.remoteNodeOf(group, peer).isPresent();
    }

    @Override
    public void watch(PeerId peer, long uid, ActorRef<? super PeerDown> self) {
      var peerKey = new PeerKey(group, peer);
      var watch = new Watch(peerKey, uid, registry.isRegistered(peerKey), self);
      own.add(watch);
      add(watch);
    }

    @Override
    public void unwatchAll() {
      own.forEach(PeerDeathWatch.this::remove);
      own.clear();
    }
  }
}
