package io.pekkoraft.internal.group;

import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftEvent.PeerFailed;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.internal.common.util.ExtensionKey;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.eventstream.EventStream;

/**
 * Publishes the events of the local peers. A peer reports each role only once, so this extension
 * also remembers the last one for a subscriber that starts later. Thread-safe.
 */
public final class PeerEvents implements Extension {
  private static final ExtensionKey<PeerEvents> ID = new ExtensionKey<>(PeerEvents::new);

  private final ActorSystem<?> system;
  private final Map<String, RoleChanged> rolesByGroup = new ConcurrentHashMap<>();
  private volatile String rememberedPrefix;

  private PeerEvents(ActorSystem<?> system) {
    this.system = system;
  }

  public static PeerEvents get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Remembers the roles in the groups with this prefix, each of which has one local peer. */
  public void rememberRoles(String groupPrefix) {
    rememberedPrefix = groupPrefix;
  }

  void publish(RaftEvent event) {
    if (event instanceof RoleChanged role && isRemembered(role.group())) {
      rolesByGroup.put(role.group(), role);
    } else if (event instanceof PeerFailed failed) {
      rolesByGroup.remove(failed.group());
    }
    system.eventStream().tell(new EventStream.Publish<>(event));
  }

  void forget(String group) {
    rolesByGroup.remove(group);
  }

  private boolean isRemembered(String group) {
    return rememberedPrefix != null && group.startsWith(rememberedPrefix);
  }

  /**
   * The last role in each remembered group. Subscribe first: a change that this list lacks is then
   * published after the subscription, because it is remembered before it is published.
   */
  public List<RoleChanged> lastRoles() {
    return List.copyOf(rolesByGroup.values());
  }
}
