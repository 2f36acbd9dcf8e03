package io.pekkoraft.internal.cluster.placement.node;

import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/**
 * The registry of the state machines ("machines") that the application has initialized on this node
 * with {@code ClusterRaft.init}, by name. In a cluster, the node reports these names to the other
 * nodes, and starts a replica of a machine group only if the group's machine is registered here. A
 * machine group is the Raft group that runs such a state machine, on nodes that the library
 * chooses. Thread-safe.
 */
public final class InitializedMachines {
  private final ConcurrentNavigableMap<String, Machine> machines = new ConcurrentSkipListMap<>();

  /**
   * The names of the machines whose group is known to have existed at some time after the machine
   * was initialized.
   */
  private final Set<String> withGroup = ConcurrentHashMap.newKeySet();

  /**
   * An initialized machine, with the settings for the replicas of its group.
   *
   * @param factory creates the state machine instance for a replica
   */
  public record Machine(Supplier<? extends StateMachine<?>> factory, PeerSettings settings) {}

  /**
   * Registers a machine under the name of its group.
   *
   * @throws IllegalStateException if a machine with this name is already registered
   */
  public void add(String name, Machine machine) {
    if (machines.putIfAbsent(name, machine) != null) {
      throw new IllegalStateException(
          "The machine "
              + name
              + " is already initialized on this node. Call ClusterRaft.init once, and share the"
              + " RaftGroup that it returns.");
    }
  }

  /** Unregisters a machine whose group is being deleted or has been deleted. */
  public void remove(String name) {
    withGroup.remove(name);
    machines.remove(name);
  }

  /**
   * Returns the names of the registered machines whose group has not yet been {@linkplain
   * #recordExisting confirmed to exist} since the machine was initialized.
   */
  Set<String> notSeenWithGroup() {
    var names = names();
    names.removeAll(withGroup);
    return names;
  }

  /**
   * Records that the group of the given machine existed at some time after the machine was
   * initialized.
   */
  void recordExisting(String name) {
    withGroup.add(name);
  }

  /**
   * Handles the discovery that a machine group has been deleted. Normally this method unregisters
   * the machine, because the library bootstraps a group for each machine that enough nodes report,
   * and would otherwise create the group again immediately.
   *
   * <p>However, the deletion may have happened before the call of {@code ClusterRaft.init}. For
   * example, this node may have been down during the deletion, and have restarted with a saved
   * placement table (the list of the groups and their replicas) that still contains the group. A
   * call of {@code init} after a deletion means that the application wants a new group. The machine
   * therefore stays registered unless its group has been {@linkplain #recordExisting confirmed to
   * exist} since the machine was initialized.
   */
  void onGroupDeleted(String name) {
    if (withGroup.contains(name)) {
      remove(name);
    }
  }

  public Optional<Machine> find(String name) {
    return Optional.ofNullable(machines.get(name));
  }

  public SortedSet<String> names() {
    return new TreeSet<>(machines.keySet());
  }
}
