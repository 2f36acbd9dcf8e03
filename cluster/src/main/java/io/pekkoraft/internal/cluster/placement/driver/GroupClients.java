package io.pekkoraft.internal.cluster.placement.driver;

import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.settings.LogSize;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.group.DeletedGroups;
import io.pekkoraft.internal.core.group.GroupNames;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.transport.PeerLocator;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/**
 * Creates and caches this node's clients for the groups in the placement table: the placement
 * group, the event groups and the machine groups. Creating a client normally also registers the
 * {@link PeerLocator} with which the transport finds the group's peers. Thread-safe.
 *
 * <p>The placement table records which nodes hold the replicas of each Raft group, and the
 * placement group is the Raft group that stores this table. An event group is a Raft group that
 * stores a share of the event store's entities, and a machine group is a Raft group that runs a
 * state machine of the application.
 */
public final class GroupClients {
  private final ActorSystem<?> system;
  private final PeerLocator locator;
  private final int eventGroups;
  private final PeerSettings eventGroupSettings;
  private final ConcurrentMap<Integer, PeerSettings> settingsByCount = new ConcurrentHashMap<>();
  private final PeerSettings placementSettings;
  private final ConcurrentMap<String, RaftGroup> groups = new ConcurrentHashMap<>();

  public GroupClients(
      ActorSystem<?> system,
      PeerLocator locator,
      int eventGroups,
      PeerSettings eventGroupSettings) {
    this.eventGroups = eventGroups;
    this.system = system;
    this.locator = locator;
    this.eventGroupSettings = eventGroupSettings;
    this.placementSettings = PeerSettings.create(DataDirectory.settingsOf(system));
  }

  /**
   * Returns the settings for the peers and clients of the given group. The peers of a machine group
   * instead run with the settings that the application has passed to {@code ClusterRaft.init}.
   */
  public PeerSettings settingsOf(String group) {
    if (group.equals(PlacementTable.GROUP)) {
      return placementSettings;
    }
    return settingsByCount.computeIfAbsent(
        PlacementTable.numberOf(group).isPresent() ? eventGroups : 1,
        count -> PeerSettings.create(LogSize.sharedAmong(count, eventGroupSettings.config())));
  }

  public RaftGroup of(String group) {
    var client = groups.computeIfAbsent(group, this::newClient);
    if (client != null) {
      return client;
    }
    // The application uses the same name for a Raft group of its own on this node, or such a
    // group has left data here. Return a client that finds no peers, so that the library
    // does not mistake that group for the machine group. The client is not cached, because the
    // application may delete its group.
    return InternalGroups.placed(
        system,
        group,
        RaftSettings.create(settingsOf(group).config()),
        () -> Optional.of("A plain group has the name " + group + " on this node."));
  }

  private @Nullable RaftGroup newClient(String group) {
    if (!PlacementTable.isOfEventStore(group)
        && !GroupNames.get(system).takeForMachineGroup(group)) {
      return null;
    }
    PeerRegistry.get(system).useLocator(group, locator);
    return InternalGroups.located(system, group, RaftSettings.create(settingsOf(group).config()));
  }

  /** Removes the clients, addresses and names of the machine groups that are no longer in use. */
  public void forgetMachineGroupsUnless(Predicate<String> isInUse) {
    for (var group : GroupNames.get(system).ofMachineGroups()) {
      groups.compute(
          group,
          (name, client) -> {
            if (isInUse.test(name)) {
              return client;
            }
            DeletedGroups.forget(system, name);
            return null;
          });
    }
  }

  /**
   * Returns the current membership configuration of a group if it is committed. An uncommitted
   * configuration is not returned, because it may still be undone if the leader fails.
   *
   * @return the configuration, or empty if no peer reports that it is the leader, or if the
   *     leader's configuration is uncommitted or joint (§6)
   */
  public CompletionStage<Optional<VersionedConfiguration>> committedConfiguration(String group) {
    return of(group).admin().status().thenApply(all -> committedConfiguration(all.values()));
  }

  /**
   * Like {@link #committedConfiguration(String)}, but uses peer statuses that the caller has
   * already collected.
   */
  public static Optional<VersionedConfiguration> committedConfiguration(
      Collection<RaftStatus> statuses) {
    return GroupPeers.leaderAmong(statuses)
        .filter(leader -> leader.commitIndex().isAtLeast(leader.configuration().version()))
        .map(RaftStatus::configuration)
        .filter(versioned -> !versioned.configuration().isJoint());
  }
}
