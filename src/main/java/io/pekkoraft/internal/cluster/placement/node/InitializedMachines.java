package io.pekkoraft.internal.cluster.placement.node;

import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/** The state machines that the application has initialized on this node, by name. Thread-safe. */
public final class InitializedMachines {
  private final ConcurrentNavigableMap<String, Machine> machines = new ConcurrentSkipListMap<>();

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
    machines.remove(name);
  }

  public Optional<Machine> find(String name) {
    return Optional.ofNullable(machines.get(name));
  }

  public SortedSet<String> names() {
    return new TreeSet<>(machines.keySet());
  }
}
