package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.cluster.placement.node.InitializedMachines.Machine;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.group.PeerFactory;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.List;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The argument checks and error messages that both implementations of {@link MachineGroups} share,
 * so that an application sees the same errors with and without a cluster. A machine group is a Raft
 * group that runs one of the application's state machines on nodes that the library chooses.
 */
final class MachineChecks {
  private static final String RESERVED_PREFIX = "raft-";

  private MachineChecks() {}

  /**
   * Validates the name and settings of a machine group, and returns the state machine's factory
   * together with the parsed settings. A node that can store replicas also validates the state
   * machine.
   *
   * @throws IllegalArgumentException if the name, the state machine or the settings are invalid
   */
  static Machine checked(
      ActorSystem<?> system,
      String name,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    requireNotReserved(name);
    var values = PeerSettings.create(settings.config());
    var ofNode = PeerSettings.create(system);
    if (!values.snapshots().directory().equals(ofNode.snapshots().directory())
        || !values.wal().journalPluginId().equals(ofNode.wal().journalPluginId())) {
      // Reject a separate journal or snapshot directory. A node must be able to find the data of a
      // replica, to move or delete it, even if the application has not called ClusterRaft.init for
      // the group on that node. In that case, the node does not know the group's own settings.
      throw new IllegalArgumentException(
          "The machine group "
              + name
              + " must use the Raft journal and the snapshot directory of its node. Remove the"
              + " journal plugin and the snapshot directory from the group's settings.");
    }
    RaftNode.find(system).ifPresent(node -> node.requireSupported(values));
    if (Placement.hasDataDir(system)) {
      PeerFactory.validateAndOpenJournal(system, name, machine.get(), values);
    }
    return new Machine(machine, values);
  }

  static void requireNotReserved(String name) {
    PeerFactory.GROUP_NAME.require(name);
    if (PlacementTable.isOfEventStore(name) || name.startsWith(RESERVED_PREFIX)) {
      throw new IllegalArgumentException(
          "The name "
              + name
              + " is reserved: names such as events-0, and those that begin with "
              + RESERVED_PREFIX
              + ", belong to the library. Choose another one.");
    }
  }

  static IllegalArgumentException nameOfPlainGroup(String name) {
    return new IllegalArgumentException(
        "A plain group (one that is spawned with RaftGroup) on this node has the name "
            + name
            + ", or has left data under that name. Choose another name for the machine group, or"
            + " delete the plain group.");
  }

  static IllegalArgumentException inUse(String name, List<String> nodes) {
    return new IllegalArgumentException(
        "The machine group "
            + name
            + " is in use on "
            + String.join(", ", nodes)
            + ". Nothing was changed. Deploy a release that no longer initializes it, or add"
            + " --in-use (ClusterRaft.deleteInUse).");
  }

  static String deleted(String name) {
    return "The machine group " + name + " was deleted. ClusterRaft.init creates a new, empty one.";
  }
}
