package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.internal.core.transport.PeerKey;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/** Tells one peer which others of its group run and lead in the same actor system. */
final class LocalManualTimePeers implements ManualTimePeers {
  private static final ExtensionKey<Leaders> LEADERS =
      new ExtensionKey<>(system -> new Leaders(ConcurrentHashMap.newKeySet()));

  private final ActorSystem<?> system;
  private final PeerKey self;
  private final Set<PeerKey> leaders;

  /** The peers that lead, or that led when they stopped. Each peer changes only its own element. */
  private record Leaders(Set<PeerKey> peers) implements Extension {}

  private LocalManualTimePeers(ActorSystem<?> system, PeerKey self) {
    this.system = system;
    this.self = self;
    this.leaders = LEADERS.apply(system).peers();
    leaders.remove(self);
  }

  /** Call it when the peer starts. Empty if the actor system runs in real time. */
  static Optional<LocalManualTimePeers> of(ActorSystem<?> system, String group, PeerId id) {
    return SystemClock.of(system).isManual()
        ? Optional.of(new LocalManualTimePeers(system, new PeerKey(group, id)))
        : Optional.empty();
  }

  /** Receives each event of this peer, on the peer's thread. */
  void onEvent(RaftEvent event) {
    if (event instanceof RaftEvent.RoleChanged changed) {
      if (changed.role() == RaftStatus.Role.LEADER) {
        leaders.add(self);
      } else {
        leaders.remove(self);
      }
    }
  }

  @Override
  public boolean isRunning(PeerId other) {
    var key = new PeerKey(self.group(), other);
    var listeners = MessageListeners.get(system);
    return PeerRegistry.get(system).isRegistered(key)
        && !listeners.isIsolated(key)
        && !listeners.isIsolated(self);
  }

  @Override
  public boolean hasRealTimeJournal() {
    return true;
  }

  @Override
  public boolean isLeading(PeerId other) {
    return isRunning(other) && leaders.contains(new PeerKey(self.group(), other));
  }
}
