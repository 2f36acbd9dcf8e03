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

/** The state machines that the application has initialized on this node, by name. Thread-safe. */
public final class InitializedMachines {
  private final ConcurrentNavigableMap<String, Machine> machines = new ConcurrentSkipListMap<>();

  /** The machines whose group has existed at some time since they were initialized. */
  private final Set<String> withGroup = ConcurrentHashMap.newKeySet();

  /**
   * @param factory creates the state machine of a peer
   */
  public record Machine(Supplier<? extends StateMachine<?>> factory, PeerSettings settings) {}

  /**
   * @throws IllegalStateException if the name is taken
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

  /** Gives up a machine whose group is deleted. */
  public void remove(String name) {
    withGroup.remove(name);
    machines.remove(name);
  }

  /** The initialized machines that have not been {@linkplain #recordExisting seen with a group}. */
  Set<String> notSeenWithGroup() {
    var names = names();
    names.removeAll(withGroup);
    return names;
  }

  /** Records that the group of a machine has existed after the machine was initialized. */
  void recordExisting(String name) {
    withGroup.add(name);
  }

  /**
   * Handles the news that a group has been deleted. The node gives up the machine, because the
   * group would otherwise be founded again at once.
   *
   * <p>The news may be older than the call of {@code ClusterRaft.init}, for example if this node
   * was down during the deletion and has restarted with its saved table. That call asks for a new
   * group, so the node keeps a machine that it has never {@linkplain #recordExisting seen with a
   * group}.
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
