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

/**
 * Reports to one peer which other peers of its group are running, and which are leading, in the
 * same actor system.
 *
 * <p>This class is used only in tests that advance the clock with Pekko's {@code ManualTime}. After
 * a jump of the clock, a healthy peer appears to have been silent for a long time. The information
 * from this class lets a peer distinguish that from a real failure; see {@link ManualTimePeers}.
 */
final class LocalManualTimePeers implements ManualTimePeers {
  private static final ExtensionKey<Leaders> LEADERS =
      new ExtensionKey<>(system -> new Leaders(ConcurrentHashMap.newKeySet()));

  private final ActorSystem<?> system;
  private final PeerKey self;
  private final Set<PeerKey> leaders;

  /**
   * The peers of this actor system that are leaders. Each peer adds and removes only its own key.
   */
  private record Leaders(Set<PeerKey> peers) implements Extension {}

  private LocalManualTimePeers(ActorSystem<?> system, PeerKey self) {
    this.system = system;
    this.self = self;
    this.leaders = LEADERS.apply(system).peers();
    leaders.remove(self);
  }

  /**
   * Creates the instance for a peer that is starting, and clears any record that the peer led
   * before a restart. Returns empty if the actor system runs in real time.
   */
  static Optional<LocalManualTimePeers> of(ActorSystem<?> system, String group, PeerId id) {
    return SystemClock.of(system).isManual()
        ? Optional.of(new LocalManualTimePeers(system, new PeerKey(group, id)))
        : Optional.empty();
  }

  static void forget(ActorSystem<?> system, String group) {
    LEADERS.apply(system).peers().removeIf(peer -> peer.group().equals(group));
  }

  /**
   * Records whether this peer leads. Called on the peer's thread for each event that the peer
   * publishes.
   */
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
