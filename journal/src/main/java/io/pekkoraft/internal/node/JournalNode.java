package io.pekkoraft.internal.node;

import com.typesafe.config.Config;
import io.pekkoraft.internal.cluster.node.ClusterNode;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.settings.IncludedConfigs;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.ops.erasure.NodeErasure;
import io.pekkoraft.internal.projection.admin.ProjectionMonitor;
import io.pekkoraft.internal.recovery.archive.ArchiveNode;
import io.pekkoraft.internal.recovery.backup.BackupContributor;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots;
import io.pekkoraft.internal.store.client.EventClient;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.jspecify.annotations.NullMarked;

/**
 * The journal's part of a {@link Node}: the {@link EventStore} and its {@link StoreMaintenance}.
 * Both are missing if the application includes {@code pekko-raft-cluster} without the journal.
 * Thread-safe.
 */
@NullMarked
public final class JournalNode implements Extension {
  private static final ExtensionKey<JournalNode> ID = new ExtensionKey<>(JournalNode::new);

  private final ActorSystem<?> system;

  // The start of the node sets these fields, one in each step.
  private volatile Optional<EventStore.Settings> settings = Optional.empty();
  private volatile Optional<EventStore> store = Optional.empty();
  private volatile Optional<StoreMaintenance> maintenance = Optional.empty();

  private JournalNode(ActorSystem<?> system) {
    this.system = system;
  }

  /** Starts the node if necessary, as {@link Node#get} does, and returns its journal. */
  public static JournalNode get(ActorSystem<?> system) {
    Node.get(system);
    return ID.apply(system);
  }

  /** Returns the journal, or empty if no attempt has been made to create the node. */
  public static Optional<JournalNode> find(ActorSystem<?> system) {
    return Node.find(system).map(_ -> ID.apply(system));
  }

  /** Returns the journal as far as it has started. Neither starts the node nor waits for it. */
  public static JournalNode current(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** The first step of the start: validates the settings, and defines the event groups. */
  public Placement.Setup configure(int replicas, PeerSettings raft) {
    Config config = system.settings().config();
    if (IncludedConfigs.isWithoutJournal(config)) {
      JournalSettingsCheck.run(config);
      return Placement.Setup.withoutEventGroups(replicas, raft);
    }
    EventStore.Settings own = EventStore.Settings.of(system, raft);
    settings = Optional.of(own);
    return own.placementSetup(replicas, JournalEnvironment.of(system));
  }

  public void startStore(Placement placement) {
    store = settings.map(it -> new EventStore(system, it, placement));
  }

  /** The last step of the start. Returns the event groups for backups. */
  public Optional<BackupContributor> startMaintenance(
      ClusterNode cluster, MachineSnapshots machines) {
    maintenance = store.map(it -> new StoreMaintenance(system, cluster, it, machines));
    return maintenance.map(StoreMaintenance::eventGroups);
  }

  /**
   * Returns the event store of this node.
   *
   * @throws IllegalStateException if this node runs without the journal
   */
  public EventStore store() {
    return store.orElseThrow(() -> new IllegalStateException(IncludedConfigs.NO_JOURNAL));
  }

  /** Returns the client of the {@link #store}. */
  public EventClient client() {
    return store().client();
  }

  /**
   * Returns the maintenance services of the event store.
   *
   * @throws IllegalStateException if this node runs without the journal
   */
  public StoreMaintenance maintenance() {
    return maintenance.orElseThrow(() -> new IllegalStateException(IncludedConfigs.NO_JOURNAL));
  }

  /** Returns this node's part of the archive, or empty if the archive or the journal is off. */
  public Optional<ArchiveNode> archive() {
    return maintenance.flatMap(StoreMaintenance::archive);
  }

  /** Returns the views that keep a requested erasure waiting on this node. */
  public List<String> viewsBlockingErasure() {
    return maintenance.isPresent() ? NodeErasure.get(system).awaitedViews() : List.of();
  }

  /** Describes the erased data that a restore has brought back to this node. */
  public Optional<String> returnedData() {
    return maintenance.flatMap(_ -> NodeErasure.get(system).returnedData());
  }

  /** Returns the monitor of projections, or empty unless the journal has started. */
  public Optional<ProjectionMonitor> projections() {
    return maintenance.map(StoreMaintenance::projections);
  }
}
