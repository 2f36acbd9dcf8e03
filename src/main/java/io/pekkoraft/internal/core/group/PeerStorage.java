package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.persistence.JournalEraser;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.FileSnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.WriteThrottle;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;

/** Locates, checks and deletes the journal and the snapshots of a peer. */
public final class PeerStorage {
  /** Small enough that a journal on the same disk hardly waits for the sync of a snapshot. */
  private static final int SNAPSHOT_SYNC_BYTES = 1 << 20;

  /** A snapshot pauses as long as it writes, which leaves half of the disk to the journal. */
  private static final int SNAPSHOT_PAUSE_FACTOR = 1;

  private static final AtomicLong ERASER_COUNT = new AtomicLong();

  private PeerStorage() {}

  public static boolean usesEmbeddedJournal(PeerSettings settings) {
    return settings.wal().journalPluginId().equals(PeerSettings.Wal.EMBEDDED);
  }

  static PeerPersistence persistenceOf(String group, PeerId id, PeerSettings settings) {
    return new PeerPersistence(
        PeerPersistence.persistenceId(group, id),
        settings.wal().journalPluginId(),
        settings.snapshots().policy().keepBytes());
  }

  /**
   * See {@link PeerPersistence#factory}. Only the embedded journal detects that it has lost writes.
   */
  static LongSupplier journalLoss(ActorSystem<?> system, PeerSettings settings) {
    return usesEmbeddedJournal(settings) ? () -> WalExtension.lastLoss(system) : () -> 0;
  }

  static Path snapshotDirectory(String group, PeerId id, PeerSettings settings) {
    return Path.of(settings.snapshots().directory(), group, id.value());
  }

  /** Supplies the peer's snapshot storage. It is opened on first use, because opening it blocks. */
  public static Supplier<SnapshotStorage> snapshotsOf(
      ActorSystem<?> system, String group, PeerId id, PeerSettings settings) {
    return SimulatedRuntime.of(system)
        .map(runtime -> runtime.snapshotsOf(group, id))
        .orElseGet(() -> snapshotFilesOf(group, id, settings));
  }

  static Supplier<SnapshotStorage> snapshotFilesOf(String group, PeerId id, PeerSettings settings) {
    return new Supplier<>() {
      private SnapshotStorage opened;

      @Override
      public synchronized SnapshotStorage get() {
        if (opened == null) {
          var directory = snapshotDirectory(group, id, settings);
          var pause =
              new WriteThrottle.Pause(
                  SNAPSHOT_PAUSE_FACTOR, System::nanoTime, LockSupport::parkNanos);
          opened = FileSnapshotStorage.open(directory, SNAPSHOT_SYNC_BYTES, pause);
        }
        return opened;
      }
    };
  }

  /**
   * Checks that the data directory does not belong to another peer of the group. A peer that starts
   * with another peer's directory would not know its own votes. Only the embedded journal is
   * checked.
   *
   * @param peers the peers of the group, on all nodes
   * @throws IllegalArgumentException if the directory contains the journal of another peer of the
   *     group but no journal for {@code self}
   */
  public static void requireOwnDirectory(
      ActorSystem<?> system,
      String group,
      PeerId self,
      SortedSet<PeerId> peers,
      PeerSettings settings) {
    if (!usesEmbeddedJournal(settings) || hasEventsOf(system, group, self)) {
      return;
    }
    for (var other : peers) {
      if (!other.equals(self) && hasEventsOf(system, group, other)) {
        throw new IllegalArgumentException(
            "The data directory ["
                + DataDirectory.of(system)
                + "] belongs to peer "
                + other
                + " of group "
                + group
                + ", but this node was started as "
                + self
                + ". Start the node with the directory of "
                + self
                + ", or with an empty directory if the node is new.");
      }
    }
  }

  /**
   * Checks that founders which all use this journal do not replace a lost group by an empty one.
   * After a loss of writes, a new group looks like one that has lost all its events.
   *
   * @throws IllegalStateException if no founder has events, and the journal has a loss that no
   *     operator has accepted
   */
  public static void requireNoLostGroup(
      ActorSystem<?> system, String group, SortedSet<PeerId> founders, PeerSettings settings) {
    if (usesEmbeddedJournal(settings)
        && WalExtension.hasUnacceptedLoss(system)
        && founders.stream().noneMatch(founder -> hasEventsOf(system, group, founder))) {
      throw new IllegalStateException(
          "Group "
              + group
              + " is not founded, because the journal has lost acknowledged writes, which may"
              + " include the whole group. Restore a backup. To start with an empty group, stop"
              + " the node and run `pekko-raft recover --data DIR --actors`.");
    }
  }

  /** The journal of a deleted peer counts as absent, although it keeps its sequence number. */
  private static boolean hasEventsOf(ActorSystem<?> system, String group, PeerId id) {
    return WalExtension.hasEvents(system, PeerPersistence.persistenceId(group, id));
  }

  /** None if the group uses another journal, whose persistence ids can't be listed. May block. */
  static List<PeerId> peersInEmbeddedJournal(
      ActorSystem<?> system, String group, PeerSettings settings) {
    if (!usesEmbeddedJournal(settings)) {
      return List.of();
    }
    WalExtension.open(system);
    var prefix = PeerPersistence.ID_PREFIX + group + "/";
    return WalExtension.stored(system).keySet().stream()
        .filter(id -> id.startsWith(prefix))
        .map(id -> PeerId.of(id.substring(prefix.length())))
        .toList();
  }

  /** Blocks. */
  static List<PeerId> peersWithSnapshots(String group, PeerSettings settings) {
    var directories =
        Path.of(settings.snapshots().directory(), group).toFile().listFiles(File::isDirectory);
    return Stream.ofNullable(directories)
        .flatMap(Stream::of)
        .map(directory -> PeerId.of(directory.getName()))
        .toList();
  }

  /** Whether the embedded journal has ever stored events of a peer. */
  public static boolean hasJournalOf(ActorSystem<?> system, String group, PeerId id) {
    return WalExtension.hasEverStored(system, PeerPersistence.persistenceId(group, id));
  }

  /**
   * Deletes the journal, the snapshots and the state machine's data of a peer that has stopped and
   * is no longer a member of its group.
   *
   * @return completes when the journal and the snapshots are deleted
   */
  public static CompletionStage<Done> erase(
      ActorSystem<?> system,
      String group,
      PeerId peer,
      PeerSettings settings,
      MovableStateMachine<?> machine) {
    return erase(system, group, peer, settings)
        .thenApplyAsync(
            done -> {
              machine.erase(system, group, peer);
              return done;
            },
            RaftDispatchers.blocking(system));
  }

  /** Deletes the journal and the snapshots of a stopped peer that has no other data. */
  public static CompletionStage<Done> erase(
      ActorSystem<?> system, String group, PeerId peer, PeerSettings settings) {
    var erased = new CompletableFuture<Done>();
    ((ExtendedActorSystem) system.classicSystem())
        .systemActorOf(
            new JournalEraser(persistenceOf(group, peer, settings))
                .props(
                    failure ->
                        failure.ifPresentOrElse(
                            erased::completeExceptionally, () -> erased.complete(Done.done()))),
            "raft-eraser-" + ERASER_COUNT.incrementAndGet());
    return erased.thenApplyAsync(
        done -> {
          SnapshotDirectories.get(system).unregister(group, peer);
          SimulatedRuntime.of(system)
              .ifPresentOrElse(
                  runtime -> runtime.deleteSnapshots(group, peer),
                  () -> deleteSnapshots(snapshotDirectory(group, peer, settings)));
          return done;
        },
        RaftDispatchers.blocking(system));
  }

  private static void deleteSnapshots(Path ofPeer) {
    FileSnapshotStorage.delete(ofPeer);
    ofPeer.getParent().toFile().delete(); // Only if the group has no other peer here.
  }

  /** See {@link JournalEditor#edit}. */
  public static CompletionStage<Recovered> edit(
      ActorSystem<?> system,
      String group,
      PeerId peer,
      PeerSettings settings,
      Function<Recovered, List<PeerEvent>> edit) {
    return JournalEditor.edit(
        system, persistenceOf(group, peer, settings).factory(journalLoss(system, settings)), edit);
  }
}
