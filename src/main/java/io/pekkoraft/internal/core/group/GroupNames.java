package io.pekkoraft.internal.core.group;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * Reserves group names, so that a plain group and a machine group cannot have the same name in one
 * actor system. The application spawns the peers of a plain group itself with {@code RaftGroup},
 * whereas the library places a machine group on cluster nodes ({@code ClusterRaft}).
 *
 * <p>If two such groups had the same name, they would receive each other's requests, and the
 * library could delete the plain group's data when it removes the machine group from a node. This
 * class is thread-safe.
 */
public final class GroupNames implements Extension {
  /** The name of the group that stores the placement of all other groups. */
  public static final String PLACEMENT_GROUP = "raft-placement";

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
   * Reserves a name for a plain group.
   *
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
   * Reserves a name for a machine group without checking for existing data. Any data under this
   * name in the node's journal is assumed to belong to a machine group. Returns false if a plain
   * group has the name.
   */
  public boolean takeWithData(String name) {
    return owners.computeIfAbsent(name, free -> Owner.PLACEMENT) == Owner.PLACEMENT;
  }

  /**
   * Reserves a name for a machine group. This method may block.
   *
   * @return false if a plain group has the name, or has left data under the name in this node's
   *     embedded journal (the built-in plugin that stores Raft logs on the local disk)
   */
  public boolean takeForMachineGroup(String name) {
    return owners.containsKey(name) ? isOfMachineGroup(name) : !hasData(name) && takeWithData(name);
  }

  public boolean isOfMachineGroup(String name) {
    return owners.get(name) == Owner.PLACEMENT;
  }

  /** Returns the names that are reserved for machine groups. */
  public List<String> ofMachineGroups() {
    return owners.keySet().stream().filter(this::isOfMachineGroup).toList();
  }

  void release(String name) {
    owners.remove(name);
  }

  private boolean hasData(String name) {
    return withData().contains(name);
  }

  /** Returns the groups that have data in this node's embedded journal. This method may block. */
  public Set<String> withData() {
    return WalExtension.stored(system).keySet().stream()
        .filter(id -> id.startsWith(PeerPersistence.ID_PREFIX) && id.contains("/"))
        .map(id -> id.substring(PeerPersistence.ID_PREFIX.length(), id.indexOf('/')))
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
