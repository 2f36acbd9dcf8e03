package io.pekkoraft.internal.runtime;

import io.pekkoraft.ClientMessage;
import io.pekkoraft.Configuration;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftMessage;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.StateMachine;
import io.pekkoraft.internal.journal.JournalExtension;
import io.pekkoraft.internal.role.PeerSetup;
import io.pekkoraft.internal.role.PeerSetup.PeerEnvironment;
import io.pekkoraft.internal.role.Recovering;
import io.pekkoraft.internal.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.snapshot.SnapshotStore;
import io.pekkoraft.internal.snapshot.file.FileSnapshotStore;
import io.pekkoraft.internal.snapshot.file.WriteThrottle;
import io.pekkoraft.internal.storage.JournalEraser;
import io.pekkoraft.internal.storage.MemoryBudget;
import io.pekkoraft.internal.storage.RaftStore;
import io.pekkoraft.internal.util.ApplicationCode;
import io.pekkoraft.internal.util.NameRule;
import io.pekkoraft.internal.util.RaftDispatchers;
import io.pekkoraft.journal.JournalException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.SerializationExtension;

/** Creates peers, together with everything they need from the actor system. */
public final class PeerFactory {
  private static final NameRule GROUP_NAME = new NameRule("A group name", 128);
  private static final String EMBEDDED_JOURNAL = "pekko-raft.journal";

  /**
   * Creates the seeds for the peers' random number generators. The seeds differ even between
   * machines that start at the same moment, so that the ids of groups and incarnations are unique.
   */
  private static final SecureRandom SEEDS = new SecureRandom();

  private static final AtomicLong ERASERS = new AtomicLong();

  private PeerFactory() {}

  /**
   * Creates a peer. See {@code io.pekkoraft.javadsl.Raft}.
   *
   * @param founders the initial configuration of the group; {@link Configuration#NONE} for a peer
   *     that joins
   * @param machine creates the state machine; called again when a supervisor restarts the peer
   */
  public static Behavior<ClientMessage> create(
      String group,
      PeerId id,
      Configuration founders,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    return Behaviors.<RaftMessage>setup(
            context -> {
              checkDispatcher(context, group, id, settings);
              return peer(
                  context.getSystem(),
                  group,
                  id,
                  founders,
                  ApplicationCode.call(machine::get),
                  settings);
            })
        .narrow();
  }

  private static void checkDispatcher(
      ActorContext<?> context, String group, PeerId id, RaftSettings settings) {
    var own =
        context
            .getSystem()
            .dispatchers()
            .lookup(DispatcherSelector.fromConfig(settings.dispatcherId()));
    if (!context.getExecutionContext().equals(own)) {
      context
          .getLog()
          .warn(
              "Peer {}/{} runs on another dispatcher than {}. Blocking calls there delay its"
                  + " heartbeats and can cause elections. Spawn it with"
                  + " DispatcherSelector.fromConfig(\"{}\").",
              group,
              id,
              settings.dispatcherId(),
              settings.dispatcherId());
    }
  }

  private static Behavior<RaftMessage> peer(
      ActorSystem<?> system,
      String group,
      PeerId id,
      Configuration founders,
      StateMachine<?> machine,
      RaftSettings settings) {
    var network =
        FaultInjection.get(system).around(group, id, PeerRegistry.get(system).networkOf(group, id));
    var environment =
        new PeerEnvironment(
            MessageListeners.get(system).around(group, id, network),
            System::nanoTime,
            new SplittableRandom(SEEDS.nextLong()),
            snapshotsOf(group, id, settings),
            event -> system.eventStream().tell(new EventStream.Publish<>(event)),
            MetricsExtension.of(system, group, id),
            PeerRegistry.get(system).failureDetectorOf(group),
            MemoryBudget.get(system));
    return peer(system, group, id, founders, machine, settings, environment);
  }

  /**
   * Creates a peer with its own network, clock and random numbers, for simulations.
   *
   * @param founders the initial configuration of the group; {@link Configuration#NONE} for a peer
   *     that joins
   */
  public static Behavior<RaftMessage> create(
      String group,
      PeerId id,
      Configuration founders,
      StateMachine<?> machine,
      RaftSettings settings,
      PeerEnvironment environment) {
    return Behaviors.setup(
        context -> peer(context.getSystem(), group, id, founders, machine, settings, environment));
  }

  private static Behavior<RaftMessage> peer(
      ActorSystem<?> system,
      String group,
      PeerId id,
      Configuration founders,
      StateMachine<?> machine,
      RaftSettings settings,
      PeerEnvironment environment) {
    requireLegal(system, group, settings);
    RaftStore.Factory store = storeOf(group, id, settings)::spawn;
    return Recovering.create(
        new PeerSetup(
            group,
            id,
            founders,
            settings,
            machine,
            new PekkoCommandCodec(SerializationExtension.get(system)),
            GuardedSnapshotFormat.of(system, machine),
            store,
            environment));
  }

  private static RaftStore storeOf(String group, PeerId id, RaftSettings settings) {
    return new RaftStore(RaftStore.persistenceId(group, id), settings.store().journalPluginId());
  }

  private static Path snapshotDirectory(String group, PeerId id, RaftSettings settings) {
    return Path.of(settings.snapshots().directory(), group, id.value());
  }

  /** Opens the snapshot directory only when it is first needed, because opening it blocks. */
  private static Supplier<SnapshotStore> snapshotsOf(
      String group, PeerId id, RaftSettings settings) {
    return new Supplier<>() {
      private SnapshotStore opened;

      @Override
      public synchronized SnapshotStore get() {
        if (opened == null) {
          var directory = snapshotDirectory(group, id, settings);
          var pause =
              new WriteThrottle.Pause(
                  settings.snapshots().pauseFactor(), System::nanoTime, LockSupport::parkNanos);
          opened = FileSnapshotStore.open(directory, settings.snapshots().syncBytes(), pause);
        }
        return opened;
      }
    };
  }

  /**
   * Checks that a peer can be started, before anything is started.
   *
   * @throws IllegalArgumentException if the name or a setting is invalid, or the machine's state
   *     cannot be written to a snapshot
   * @throws JournalException if the embedded journal cannot be opened
   */
  public static void requireReady(
      ActorSystem<?> system, String group, StateMachine<?> machine, RaftSettings settings) {
    requireLegal(system, group, settings);
    MetricsExtension.require(system);
    GuardedSnapshotFormat.of(system, machine);
    if (settings.store().journalPluginId().equals(EMBEDDED_JOURNAL)) {
      JournalExtension.open(system);
    }
  }

  /**
   * Checks that the data directory does not belong to another peer of the group. A peer that starts
   * with the directory of another one would not know its own votes. Only the embedded journal is
   * checked.
   *
   * @param peers the peers of the group, on all nodes
   * @throws IllegalArgumentException if the directory has the journal of another peer of the group,
   *     and none of {@code self}
   */
  public static void requireOwnDirectory(
      ActorSystem<?> system,
      String group,
      PeerId self,
      SortedSet<PeerId> peers,
      RaftSettings settings) {
    if (!settings.store().journalPluginId().equals(EMBEDDED_JOURNAL)
        || hasJournalOf(system, group, self)) {
      return;
    }
    for (var other : peers) {
      if (!other.equals(self) && hasJournalOf(system, group, other)) {
        throw new IllegalArgumentException(
            "The data directory ["
                + system.settings().config().getString("pekko-raft.journal.dir")
                + "] belongs to peer "
                + other
                + " of group "
                + group
                + ", but this node was started as "
                + self
                + ". Start it with the directory of "
                + self
                + ", or with an empty directory if the node is new.");
      }
    }
  }

  private static boolean hasJournalOf(ActorSystem<?> system, String group, PeerId id) {
    return JournalExtension.knows(system, RaftStore.persistenceId(group, id));
  }

  /**
   * An actor that runs one peer under a {@link GroupGuardian}. It handles no messages.
   *
   * @param founders the initial configuration of the group; {@link Configuration#NONE} if {@code
   *     self} joins an existing group
   */
  public static <T> Behavior<T> host(
      String group,
      PeerId self,
      Configuration founders,
      Supplier<? extends StateMachine<?>> machine,
      RaftSettings settings) {
    return Behaviors.setup(
        context -> {
          context.spawn(
              GroupGuardian.create(group, PeerId.sorted(Set.of(self)), founders, machine, settings),
              "guardian",
              DispatcherSelector.fromConfig(settings.dispatcherId()));
          return Behaviors.empty();
        });
  }

  /**
   * Deletes the journal and the snapshots of a peer that has stopped and is no longer a member of
   * its group.
   *
   * @return completes when the journal and the snapshots are deleted
   */
  public static CompletionStage<Done> erase(
      ActorSystem<?> system, String group, PeerId peer, RaftSettings settings) {
    var erased = new CompletableFuture<Done>();
    ((ExtendedActorSystem) system.classicSystem())
        .systemActorOf(
            new JournalEraser(storeOf(group, peer, settings))
                .props(
                    failure ->
                        failure.ifPresentOrElse(
                            erased::completeExceptionally, () -> erased.complete(Done.done()))),
            "raft-eraser-" + ERASERS.incrementAndGet());
    return erased.thenApplyAsync(
        done -> {
          FileSnapshotStore.delete(snapshotDirectory(group, peer, settings));
          return done;
        },
        RaftDispatchers.blocking(system));
  }

  static void requireLegal(ActorSystem<?> system, String group, RaftSettings settings) {
    GROUP_NAME.require(group);
    JournalConfigCheck.require(system, settings.store().journalPluginId());
  }
}
