package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Configuration;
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
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.raft.persistence.OnDiskStateMachine;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.internal.core.raft.role.Recovering;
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

/** Creates peers, together with everything they need from the actor system. */
public final class PeerFactory {
  private static final int MAX_GROUP_NAME_LENGTH = 128;
  public static final NameRule GROUP_NAME = new NameRule("A group name", MAX_GROUP_NAME_LENGTH);

  /**
   * Creates the seeds for the peers' random number generators. The seeds differ even between nodes
   * that start at the same moment, so that the ids of groups and incarnations are unique.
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
    SnapshotDirectories.get(system).register(group, id, settings);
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
            PeerStorage.snapshotsOf(system, group, id, settings),
            event -> {
              manualTime.ifPresent(peers -> peers.onEvent(event));
              system.eventStream().tell(new EventStream.Publish<>(event));
            },
            MetricsExtension.createMetrics(system, group, id),
            PeerRegistry.get(system).deathWatch().failureDetectorOf(group),
            MemoryBudget.get(system),
            // The writer of an event group refuses by itself, because reads need its bookkeeping.
            isMachineGroup ? gate::refusal : Optional::empty,
            manualTime.map(ManualTimePeers.class::cast));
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
            .orElseGet(() -> PeerStorage.journalLoss(system, settings)));
  }

  /** A peer that is no founder may join the deleted group again, if other nodes continue it. */
  private static Optional<DeletedGroup> deletedGroup(
      String group, Configuration founders, PeerSettings settings) {
    GROUP_NAME.require(group);
    var marker = DeletionMarker.of(group, settings);
    marker.requireNoUnfinishedDeletion();
    return founders.equals(Configuration.NONE) ? Optional.empty() : marker.deletedGroup();
  }

  /**
   * Creates a peer with its own network, clock and random numbers, for simulations.
   *
   * @param founders the initial configuration of the group; {@link Configuration#NONE} for a peer
   *     that joins an existing group
   * @param journalLoss see {@link PeerPersistence#factory}
   */
  public static Behavior<RaftMessage> create(
      String group,
      PeerId id,
      Configuration founders,
      StateMachine<?> machine,
      PeerSettings settings,
      PeerEnvironment environment,
      LongSupplier journalLoss) {
    return Behaviors.setup(
        context ->
            createPeer(
                context.getSystem(),
                group,
                id,
                founders,
                machine,
                settings,
                environment,
                journalLoss));
  }

  private static Behavior<RaftMessage> createPeer(
      ActorSystem<?> system,
      String group,
      PeerId id,
      Configuration founders,
      StateMachine<?> machine,
      PeerSettings settings,
      PeerEnvironment environment,
      LongSupplier journalLoss) {
    requireValidNameAndJournalConfig(system, group, settings);
    if (machine instanceof OnDiskStateMachine onDisk) {
      onDisk.attach(system, group, id);
    }
    var persistence = PeerStorage.persistenceOf(group, id, settings).factory(journalLoss);
    return create(system, group, id, founders, machine, settings, environment, persistence);
  }

  /** Creates a peer with its own environment and its own journal, for tests with probes. */
  public static Behavior<RaftMessage> create(
      ActorSystem<?> system,
      String group,
      PeerId id,
      Configuration founders,
      StateMachine<?> machine,
      PeerSettings settings,
      PeerEnvironment environment,
      PeerPersistence.Factory persistence) {
    return Recovering.create(
        new PeerSetup(
            group,
            id,
            founders,
            settings,
            machine,
            new PekkoCommandCodec(SerializationExtension.get(system)),
            GuardedSnapshotFormat.of(system, machine),
            persistence,
            environment));
  }

  /**
   * Checks that a peer of this group can be started, and opens the embedded journal if the peer
   * uses it. Call this before spawning the peer, so that errors reach the caller.
   *
   * @throws IllegalArgumentException if the name or a setting is invalid, or the state machine's
   *     empty state does not survive serialization
   * @throws WalException if the embedded journal cannot be opened
   */
  public static void validateAndOpenJournal(
      ActorSystem<?> system, String group, StateMachine<?> machine, PeerSettings settings) {
    requireValidNameAndJournalConfig(system, group, settings);
    if (!(machine instanceof MovableStateMachine)) {
      requireNotReserved(group);
    }
    if (SimulatedRuntime.of(system).isEmpty()) {
      DeletionMarker.of(group, settings).requireNoUnfinishedDeletion();
    }
    MetricsExtension.initialize(system);
    GuardedSnapshotFormat.of(system, machine); // Throws if the empty state does not survive.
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
    return Behaviors.setup(
        context -> {
          context.spawn(
              GroupGuardian.create(group, PeerId.sorted(Set.of(self)), founders, machine, settings),
              "guardian",
              RaftDispatchers.PEERS);
          return Behaviors.empty();
        });
  }

  /** Also takes the name, so that no machine group gets it meanwhile. */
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
