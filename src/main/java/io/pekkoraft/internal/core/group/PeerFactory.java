package io.pekkoraft.internal.core.group;

import io.pekkoraft.DiskStateMachine;
import io.pekkoraft.PeerId;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.internal.core.common.disk.DiskFormat;
import io.pekkoraft.internal.core.common.files.DurableStorage;
import io.pekkoraft.internal.core.common.handler.HandlerMode;
import io.pekkoraft.internal.core.common.pekko.JournalTimeouts;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.NameRule;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.DeletionMarker.DeletedGroup;
import io.pekkoraft.internal.core.raft.peer.PeerSetup;
import io.pekkoraft.internal.core.raft.peer.PeerSetup.PeerEnvironment;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.raft.persistence.OnDiskStateMachine;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.persistence.StoredState;
import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.internal.core.raft.role.Recovering;
import io.pekkoraft.internal.core.raft.rules.apply.NonBlockingStateMachine;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.core.raft.wal.WalException;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.RaftMessage;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Creates the actor behavior of a peer, which is one member of a Raft group. The factory validates
 * the group's name and the settings, and connects the peer to the services of its actor system: the
 * network, the clock, the journal, the snapshot files and the metrics. Overloads for tests accept
 * replacements for these services.
 */
public final class PeerFactory {
  private static final int MAX_GROUP_NAME_LENGTH = 128;
  public static final NameRule GROUP_NAME = new NameRule("A group name", MAX_GROUP_NAME_LENGTH);

  /**
   * Generates the seeds for the peers' random number generators. The seeds differ even between
   * nodes that start at the same moment. This matters because the peers generate group ids and
   * incarnations, which must be unique. An incarnation is an id that a peer chooses whenever it
   * starts with an empty disk.
   */
  private static final SecureRandom SEEDS = new SecureRandom();

  private PeerFactory() {}

  /**
   * Creates a peer that uses the network and the clock of its actor system. The public entry point
   * is {@code io.pekkoraft.javadsl.Raft}.
   *
   * @param founders the initial configuration of the group; {@link Configuration#NONE} for a peer
   *     that joins an existing group
   * @param machine creates the state machine; called again when a supervisor restarts the peer
   */
  public static Behavior<ClientMessage> create(
      String group,
      PeerId id,
      Configuration founders,
      Supplier<? extends StateMachine<?>> machine,
      PeerSettings settings) {
    return Behaviors.<RaftMessage>setup(
            context -> {
              warnIfOnWrongDispatcher(context, group, id);
              return createPeer(
                  context.getSystem(),
                  group,
                  id,
                  founders,
                  ApplicationCode.call(machine::get),
                  settings);
            })
        .narrow();
  }

  private static void warnIfOnWrongDispatcher(ActorContext<?> context, String group, PeerId id) {
    var configured = RaftDispatchers.peers(context.getSystem());
    if (!context.getExecutionContext().equals(configured)) {
      context
          .getLog()
          .warn(
              "Peer {}/{} does not run on the dispatcher {}. Blocking calls of other actors on its"
                  + " current dispatcher can delay its heartbeats and cause elections. Spawn the"
                  + " peer with DispatcherSelector.fromConfig(\"{}\").",
              group,
              id,
              RaftDispatchers.PEERS_ID,
              RaftDispatchers.PEERS_ID);
    }
  }

  private static Behavior<RaftMessage> createPeer(
      ActorSystem<?> system,
      String group,
      PeerId id,
      Configuration founders,
      StateMachine<?> machine,
      PeerSettings settings) {
    DurableStorage.require(system, settings.snapshots().directory());
    if (founders.peers().size() == 1) {
      PeerStorage.requireNoLostGroup(system, group, founders.peers(), settings);
    }
    var simulated = SimulatedRuntime.of(system);
    var deletedGroup =
        simulated.isPresent()
            ? Optional.<DeletedGroup>empty()
            : deletedGroup(group, founders, settings);
    var isMachineGroup = GroupNames.get(system).isOfMachineGroup(group);
    var isArchived = isMachineGroup || machine instanceof MovableStateMachine;
    var gate = isArchived ? PeerRegistry.get(system).gate() : new WriteGate();
    var network =
        PeerRegistry.get(system)
            .networkOf(group, id, deletedGroup)
            .filtered((to, message) -> gate.maySendTo(to));
    SnapshotDirectories.get(system)
        .register(group, id, settings, machine instanceof DiskStateMachine);
    if (simulated.isEmpty()) {
      PeerStorage.makeDiscoverable(group, id, settings);
    }
    var clock = SystemClock.of(system);
    var manualTime = LocalManualTimePeers.of(system, group, id);
    if (clock.isManual()) {
      JournalTimeouts.startWithout(system, settings.wal().journalPluginId());
    }
    var environment =
        new PeerEnvironment(
            MessageListeners.get(system).observeNetwork(group, id, network),
            LocalAsk.in(system)::nanoTime,
            () -> clock.wallMicros() / 1000,
            new SplittableRandom(
                simulated.map(SimulatedRuntime::nextSeed).orElseGet(SEEDS::nextLong)),
            /* secrets= */ simulated.isPresent() ? () -> 0 : SEEDS::nextLong,
            PeerStorage.snapshotsOf(system, group, id, settings),
            event -> {
              manualTime.ifPresent(peers -> peers.onEvent(event));
              system.eventStream().tell(new EventStream.Publish<>(event));
            },
            MetricsExtension.createMetrics(system, group, id),
            PeerRegistry.get(system).deathWatch().failureDetectorOf(group),
            MemoryBudget.get(system),
            // A node can be closed for writes, so that a standby (a copy of this cluster for
            // disaster recovery) can take over (see WriteGate). The leader of a machine group (a
            // group that ClusterRaft manages) then rejects all commands. A group of the event store
            // (the replicated Pekko Persistence journal) must still accept internal commands, so
            // its leader rejects nothing here. In the event store, the actor that proposes a
            // group's commands rejects the writes of clients instead.
            isMachineGroup ? gate::refusal : Optional::empty,
            isMachineGroup ? gate::readRefusal : Optional::empty,
            manualTime.map(ManualTimePeers.class::cast),
            simulated.map(SimulatedRuntime::handlers).orElse(HandlerMode.ACTORS));
    return createPeer(
        system,
        group,
        id,
        founders,
        machine,
        settings,
        environment,
        simulated
            .map(SimulatedRuntime::journalLoss)
            .orElseGet(() -> PeerStorage.journalLoss(system, settings)),
        PeerDataCheck.of(system, group, id, settings));
  }

  /**
   * Returns the earlier group of this name that was deleted on this node, or empty if there is no
   * such group. A founding member (one of the group's initial peers) uses the result to ignore the
   * remaining peers of the deleted group; see {@link GroupDeletion}.
   *
   * <p>The result is always empty for a peer that is not a founding member. The earlier group may
   * still be running on other nodes, and such a peer is allowed to join it again.
   *
   * @throws IllegalStateException if this node has recorded a deletion of the group that has
   *     started but not finished
   */
  private static Optional<DeletedGroup> deletedGroup(
      String group, Configuration founders, PeerSettings settings) {
    GROUP_NAME.require(group);
    var marker = DeletionMarker.of(group, settings);
    marker.requireNoUnfinishedDeletion();
    return founders.equals(Configuration.NONE) ? Optional.empty() : marker.deletedGroup();
  }

  /**
   * Creates a peer that uses the network, the clock and the random numbers of the given
   * environment, for simulations.
   *
   * @param founders the initial configuration of the group; {@link Configuration#NONE} for a peer
   *     that joins an existing group
   * @param journalLoss supplies a number that identifies the last loss of acknowledged writes that
   *     the journal has detected, or 0 if it has detected none; see {@link PeerPersistence#factory}
   */
  public static Behavior<RaftMessage> create(
      String group,
      PeerId id,
      Configuration founders,
      StateMachine<?> machine,
      PeerSettings settings,
      PeerEnvironment environment,
      LongSupplier journalLoss) {
    return Behaviors.setup(context ->
        createPeer(
            context.getSystem(),
            group,
            id,
            founders,
            machine,
            settings,
            environment,
            journalLoss,
            PeerPersistence.Guard.NONE));
  }

  private static Behavior<RaftMessage> createPeer(
      ActorSystem<?> system,
      String group,
      PeerId id,
      Configuration founders,
      StateMachine<?> machine,
      PeerSettings settings,
      PeerEnvironment environment,
      LongSupplier journalLoss,
      PeerPersistence.Guard guard) {
    requireValidNameAndJournalConfig(system, group, settings);
    var persistence =
        PeerStorage.persistenceOf(group, id, settings)
            .factory(journalLoss, environment.network().upgrade(), guard);
    return create(system, group, id, founders, machine, settings, environment, persistence);
  }

  /**
   * Creates a peer that uses the given environment and the given persistence, for tests in which
   * test probes play the other peers.
   */
  public static Behavior<RaftMessage> create(
      ActorSystem<?> system,
      String group,
      PeerId id,
      Configuration founders,
      StateMachine<?> machine,
      PeerSettings settings,
      PeerEnvironment environment,
      PeerPersistence.Factory persistence) {
    var diskState =
        diskFormatOf(system, machine)
            .<DiskState>map(format -> new StoredState(format, settings, environment.nanoTime()))
            .or(() ->
                machine instanceof OnDiskStateMachine it
                    ? it.attach(system, group, id)
                    : Optional.empty());
    return Recovering.create(
        new PeerSetup(
            group,
            id,
            founders,
            settings,
            machine,
            new PekkoCommandCodec(SerializationExtension.get(system)),
            formatOf(system, machine, environment),
            diskState,
            persistence,
            environment));
  }

  private static Optional<DiskFormat<?>> diskFormatOf(
      ActorSystem<?> system, StateMachine<?> machine) {
    var serialization = SerializationExtension.get(system);
    return switch (machine) {
      case DiskStateMachine disk -> Optional.of((DiskFormat<?>) disk.snapshotFormat(serialization));
      case OnDiskStateMachine wrapper -> wrapper.diskFormat(serialization);
      default -> Optional.empty();
    };
  }

  private static <S> SnapshotFormat<S> formatOf(
      ActorSystem<?> system, StateMachine<S> machine, PeerEnvironment environment) {
    return machine instanceof NonBlockingStateMachine || environment.handlers().isInPlace()
        ? GuardedSnapshotFormat.of(system, machine)
        : new DeferredSnapshotFormat<>(() -> GuardedSnapshotFormat.of(system, machine));
  }

  /**
   * Checks that a peer of this group can be started, and opens the embedded journal (the library's
   * built-in plugin for storing Raft logs on the local disk) if the peer uses it. Call this before
   * spawning the peer, so that errors reach the caller.
   *
   * @throws IllegalArgumentException if the name or a setting is invalid, or the state machine's
   *     empty state does not survive serialization
   * @throws WalException if the embedded journal cannot be opened
   */
  public static void validateAndOpenJournal(
      ActorSystem<?> system, String group, StateMachine<?> machine, PeerSettings settings) {
    requireValidNameAndJournalConfig(system, group, settings);
    DurableStorage.require(system, settings.snapshots().directory());
    if (!(machine instanceof MovableStateMachine)) {
      requireNotReserved(group);
    }
    if (SimulatedRuntime.of(system).isEmpty()) {
      DeletionMarker.of(group, settings).requireNoUnfinishedDeletion();
    }
    MetricsExtension.initialize(system);
    // Throws if the empty state cannot be restored from a snapshot.
    GuardedSnapshotFormat.of(system, machine);
    if (PeerStorage.usesEmbeddedJournal(settings)) {
      WalExtension.open(system);
    }
  }

  /**
   * Creates an actor that runs one peer under a {@link GroupGuardian}. The actor itself handles no
   * messages.
   *
   * @param founders the initial configuration of the group; {@link Configuration#NONE} if {@code
   *     self} joins an existing group
   */
  public static <T> Behavior<T> createHost(
      String group,
      PeerId self,
      Configuration founders,
      Supplier<? extends StateMachine<?>> machine,
      PeerSettings settings) {
    return Behaviors.setup(context -> {
      context.spawn(
          GroupGuardian.create(group, PeerId.sorted(Set.of(self)), founders, machine, settings),
          "guardian",
          RaftDispatchers.PEERS);
      return Behaviors.empty();
    });
  }

  /**
   * Checks that {@code group} is a valid name for a plain group (a group whose peers the
   * application spawns itself), so that the group may be deleted. Also reserves the name for a
   * plain group. This actor system then cannot give the name to a machine group (a group that
   * {@code ClusterRaft} places on the nodes), for example while the deletion is running.
   *
   * @throws IllegalArgumentException if the name is invalid, is reserved for the event store (this
   *     library's replicated Pekko Persistence journal), or is known in this actor system to belong
   *     to a machine group
   */
  static void requireDeletable(ActorSystem<?> system, String group) {
    GROUP_NAME.require(group);
    requireNotReserved(group);
    if (GroupNames.get(system).isOfMachineGroup(group)) {
      throw new IllegalArgumentException(
          "Group " + group + " is a machine group. Delete it with ClusterRaft.delete.");
    }
    GroupNames.get(system).takeForPlainGroup(group);
  }

  private static void requireNotReserved(String group) {
    if (GroupLayout.numberIn(group, GroupLayout.NAME_PREFIX).isPresent()) {
      throw new IllegalArgumentException(
          "The name " + group + " is reserved for a group of the event store. Choose another one.");
    }
  }

  private static void requireValidNameAndJournalConfig(
      ActorSystem<?> system, String group, PeerSettings settings) {
    GROUP_NAME.require(group);
    JournalConfigCheck.requireSafeConfig(system, settings);
  }
}
