package io.pekkoraft.tool.dashboard;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.group.MessageListeners;
import io.pekkoraft.internal.core.transport.PeerKey;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * An actor system extension that simulates a network partition for demos and tests, by dropping the
 * Raft messages to and from an isolated peer. Clients can still reach an isolated peer. All peers
 * of the group must run in this actor system. This class is thread-safe.
 */
public final class FaultInjection implements Extension, MessageListeners.Listener {
  private static final ExtensionKey<FaultInjection> ID = new ExtensionKey<>(FaultInjection::new);

  private final ActorSystem<?> system;
  private final Set<PeerKey> isolated = ConcurrentHashMap.newKeySet();

  private FaultInjection(ActorSystem<?> system) {
    this.system = system;
  }

  public static FaultInjection get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  public synchronized void isolate(String group, PeerId peer) {
    isolated.add(new PeerKey(group, peer));
    MessageListeners.get(system).add(this);
  }

  public synchronized void heal(String group, PeerId peer) {
    isolated.remove(new PeerKey(group, peer));
  }

  @Override
  public boolean isolates(PeerKey peer) {
    return isolated.contains(peer);
  }

  public SortedSet<PeerId> isolated(String group) {
    var peers = new TreeSet<PeerId>();
    isolated.stream()
        .filter(peerKey -> peerKey.group().equals(group))
        .forEach(peerKey -> peers.add(peerKey.peer()));
    return peers;
  }
}
