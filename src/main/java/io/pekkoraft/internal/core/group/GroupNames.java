package io.pekkoraft.internal.core.group;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Keeps a plain group and a machine group from having the same name in one actor system. They would
 * get each other's requests, and the placement could delete the plain group's data. Thread-safe.
 */
public final class GroupNames implements Extension {
  private static final ExtensionKey<GroupNames> ID = new ExtensionKey<>(GroupNames::new);

  private final ActorSystem<?> system;
  private final ConcurrentMap<String, Owner> owners = new ConcurrentHashMap<>();

  private enum Owner {
    APPLICATION,
    PLACEMENT
  }

  private GroupNames(ActorSystem<?> system) {
    this.system = system;
  }

  public static GroupNames get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * @throws IllegalArgumentException if a machine group has the name
   */
  public void takeForPlainGroup(String name) {
    if (owners.computeIfAbsent(name, free -> Owner.APPLICATION) != Owner.APPLICATION) {
      throw new IllegalArgumentException(
          "The name "
              + name
              + " belongs to a machine group. Use ClusterRaft.init to reach that group, or choose"
              + " another name.");
    }
  }

  /**
   * Takes a name whose data in this node's journal, if there is any, is that of a machine group.
   */
  public boolean takeWithData(String name) {
    return owners.computeIfAbsent(name, free -> Owner.PLACEMENT) == Owner.PLACEMENT;
  }

  /**
   * Takes a name for a machine group. May block.
   *
   * @return false if a plain group has the name, or has left data under it on this node
   */
  public boolean takeForMachineGroup(String name) {
    return owners.containsKey(name) ? isOfMachineGroup(name) : !hasData(name) && takeWithData(name);
  }

  public boolean isOfMachineGroup(String name) {
    return owners.get(name) == Owner.PLACEMENT;
  }

  private boolean hasData(String name) {
    var prefix = PeerPersistence.ID_PREFIX + name + "/";
    return WalExtension.stored(system).keySet().stream().anyMatch(id -> id.startsWith(prefix));
  }
}
