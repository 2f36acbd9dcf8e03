package io.pekkoraft.internal.core.transport.outside;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.jspecify.annotations.Nullable;

/**
 * The groups of a node that outside clients may use. Only the application's groups are listed, so
 * the library's own groups look like groups that do not exist. Thread-safe.
 */
public final class ClientAccess implements Extension {
  private static final ExtensionKey<ClientAccess> ID = new ExtensionKey<>(_ -> new ClientAccess());

  private final Map<String, ServedGroup> groups = new ConcurrentHashMap<>();

  public static ClientAccess get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  public void allow(String name, ServedGroup group) {
    groups.put(name, group);
  }

  public void forget(String name) {
    groups.remove(name);
  }

  @Nullable ServedGroup find(String name) {
    return groups.get(name);
  }
}
