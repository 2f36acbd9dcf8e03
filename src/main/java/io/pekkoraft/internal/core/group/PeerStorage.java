package io.pekkoraft.internal.core.group;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.settings.TestPlugins;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.raft.persistence.JournalEraser;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.protocol.NodeUpgrade;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.FileSnapshotStorage;
import io.pekkoraft.internal.core.raft.snapshotfile.WriteThrottle;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Locates, checks and deletes the snapshot files and the journal of a peer. The journal is the
 * Pekko Persistence event stream that holds the peer's term, vote and Raft log.
 *
 * <p>Some checks are possible only with the <em>embedded journal</em>, the built-in journal plugin
 * that writes to the write-ahead log in the node's data directory ({@code pekko-raft.data-dir},
 * which holds the node's stored data).
 */
public final class PeerStorage {
  /**
   * The number of bytes after which a snapshot file that is being written is synced to disk. The
   * amount is small, so that these syncs hardly delay a journal on the same disk.
   */
  private static final int SNAPSHOT_SYNC_BYTES = 1 << 20;

  /**
   * The ratio of pause time to write time while a peer writes a snapshot of its own state. With a
   * ratio of 1, half of the disk's time is normally left for the journal.
   */
  private static final int SNAPSHOT_PAUSE_FACTOR = 1;

  private static final AtomicLong ERASER_COUNT = new AtomicLong();

  private PeerStorage() {}

  public static boolean usesEmbeddedJournal(PeerSettings settings) {
    return settings.wal().journalPluginId().equals(PeerSettings.Wal.EMBEDDED);
  }

  static boolean usesJournalInMemory(PeerSettings settings) {
    return TestPlugins.JOURNALS_IN_MEMORY.contains(settings.wal().journalPluginId());
  }

  static PeerPersistence persistenceOf(String group, PeerId id, PeerSettings settings) {
    return new PeerPersistence(
        PeerPersistence.persistenceId(group, id),
        settings.wal().journalPluginId(),
        settings.snapshots().policy().keepBytes());
  }

  /**
   * Returns a supplier that identifies the last loss of acknowledged writes that the journal has
   * detected; see {@link PeerPersistence#factory}. Only the embedded journal detects such losses,
   * so for any other journal the supplier returns 0.
   */
  static LongSupplier journalLoss(ActorSystem<?> system, PeerSettings settings) {
    return usesEmbeddedJournal(settings) ? () -> WalExtension.lastLoss(system) : () -> 0;
  }

  static Path snapshotDirectory(String group, PeerId id, PeerSettings settings) {
    return snapshotDirectory(group, settings).resolve(id.value());
  }

  /**
   * Returns the directory that contains the snapshot directories of a group's peers. Peers with a
   * journal in memory start empty each time, and delete the snapshots that they find. They use a
   * separate tree, so that they never find the snapshots of a durable group.
   */
  private static Path snapshotDirectory(String group, PeerSettings settings) {
    return Path.of(
        settings.snapshots().directory(), usesJournalInMemory(settings) ? "@in-memory" : "", group);
  }

  /**
   * Returns a supplier of the peer's snapshot storage. The storage is opened on first use, because
   * opening it blocks.
   */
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
   * Checks that {@code founders}, the founding members on this node, will not bootstrap an empty
   * group beside data that the node holds under other peer ids. Only the embedded journal is
   * checked.
   *
   * @throws IllegalArgumentException if only other peers of the group have a log here
   */
  public static void requireNoRenamedPeers(
      ActorSystem<?> system, String group, SortedSet<PeerId> founders, PeerSettings settings) {
    if (!usesEmbeddedJournal(settings)
        || founders.stream().anyMatch(founder -> hasEventsOf(system, group, founder))) {
      return;
    }
    var stored = new TreeSet<>(peersInEmbeddedJournal(system, group, settings));
    if (!stored.isEmpty()) {
      throw new IllegalArgumentException(
          "The data directory ["
              + DataDirectory.of(system)
              + "] holds group "
              + group
              + " with the peers "
              + stored
              + ", but the group was spawned with "
              + founders
              + ". Spawn the stored peers, and change the members if they need other ids. To"
              + " discard the data, call RaftGroup.of(system, name, peers).delete().");
    }
  }

  /**
   * Checks that bootstrapping a group will not silently replace a lost group with an empty group.
   * After the embedded journal has lost writes, a group that has lost all its events looks exactly
   * like a new group. Call this method only if all founding members (the group's initial peers) run
   * on this node. Only the embedded journal is checked.
   *
   * @throws IllegalStateException if no founding member has events, and the embedded journal has
   *     detected a loss of writes that no operator has accepted with {@code pekko-raft recover}
   */
  public static void requireNoLostGroup(
      ActorSystem<?> system, String group, SortedSet<PeerId> founders, PeerSettings settings) {
    if (usesEmbeddedJournal(settings)
        && WalExtension.hasUnacceptedLoss(system)
        && founders.stream().noneMatch(founder -> hasEventsOf(system, group, founder))) {
      throw new IllegalStateException(
          "Group "
              + group
              + " is not bootstrapped, because the embedded journal (this node's write-ahead log)"
              + " has lost acknowledged writes, which may include all data of the group. Restore a"
              + " backup. To start with an empty group, stop the node and run `pekko-raft recover"
              + " --data DIR --actors`.");
    }
  }

  /**
   * Returns true if the embedded journal contains events of the peer. Returns false for a peer that
   * was deleted, although the journal still remembers the highest sequence number of the deleted
   * events.
   */
  private static boolean hasEventsOf(ActorSystem<?> system, String group, PeerId id) {
    return WalExtension.hasEvents(system, PeerPersistence.persistenceId(group, id));
  }

  /**
   * Returns the peers of the group that currently have events in the embedded journal. Returns an
   * empty list if the group uses another journal plugin, whose persistence ids cannot be listed.
   * This method may block.
   */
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

  /** Returns the peers of the group that have durable data on this node. This method blocks. */
  public static List<PeerId> storedPeers(
      ActorSystem<?> system, String group, PeerSettings settings) {
    if (usesJournalInMemory(settings)) {
      return List.of();
    }
    return usesEmbeddedJournal(settings)
        ? peersInEmbeddedJournal(system, group, settings)
        : peersWithSnapshots(group, settings);
  }

  /**
   * Creates the snapshot directory of a peer that uses a journal plugin other than the embedded
   * journal. The persistence ids in such a journal cannot be listed, so {@link GroupDeletion} finds
   * the peer by this directory, even if the peer never takes a snapshot.
   */
  static void makeDiscoverable(String group, PeerId id, PeerSettings settings) {
    if (usesEmbeddedJournal(settings)) {
      return;
    }
    try {
      DataDirectory.create(snapshotDirectory(group, id, settings));
    } catch (IOException e) {
      // The peer can run without the directory, and reports the problem when it needs a snapshot.
      // A deletion reports it too, because it must write its marker into the same tree.
    }
  }

  /**
   * Returns the peers of the group that have a snapshot directory on this node. This method blocks.
   */
  static List<PeerId> peersWithSnapshots(String group, PeerSettings settings) {
    var directories = snapshotDirectory(group, settings).toFile().listFiles(File::isDirectory);
    return Stream.ofNullable(directories)
        .flatMap(Stream::of)
        .map(directory -> PeerId.of(directory.getName()))
        .toList();
  }

  /**
   * Returns true if the embedded journal has ever stored events of the peer, even if they have
   * since been deleted.
   */
  public static boolean hasJournalOf(ActorSystem<?> system, String group, PeerId id) {
    return WalExtension.hasEverStored(system, PeerPersistence.persistenceId(group, id));
  }

  /**
   * Deletes the journal, the snapshots and the state machine's data of a peer that has stopped and
   * is no longer a member of its group.
   *
   * @return a stage that completes when all of this data has been deleted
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

  /**
   * Deletes the journal and the snapshots of a stopped peer, but not any data that the peer's state
   * machine keeps on disk itself.
   */
  public static CompletionStage<Done> erase(
      ActorSystem<?> system, String group, PeerId peer, PeerSettings settings) {
    // The order makes an interrupted call repeatable. PeerDataCheck takes snapshots without a
    // journal for another group's data, and GroupDeletion finds an external journal's peers by
    // their directories.
    var directory = snapshotDirectory(group, peer, settings);
    var simulated = SimulatedRuntime.of(system);
    return CompletableFuture.runAsync(
            () -> {
              SnapshotDirectories.get(system).unregister(group, peer);
              MetricsExtension.removeMetrics(system, group, peer);
              simulated.ifPresentOrElse(
                  runtime -> runtime.deleteSnapshots(group, peer), () -> deleteFilesIn(directory));
            },
            RaftDispatchers.blocking(system))
        .thenCompose(deleted -> eraseJournal(system, group, peer, settings))
        .thenApplyAsync(
            done -> {
              if (simulated.isEmpty()) {
                deleteDirectory(directory);
              }
              return done;
            },
            RaftDispatchers.blocking(system));
  }

  static CompletionStage<Done> eraseJournal(
      ActorSystem<?> system, String group, PeerId peer, PeerSettings settings) {
    var erased = new CompletableFuture<Done>();
    ((ExtendedActorSystem) system.classicSystem())
        .systemActorOf(
            new JournalEraser(persistenceOf(group, peer, settings))
                .props(failure ->
                    failure.ifPresentOrElse(
                        erased::completeExceptionally, () -> erased.complete(Done.done()))),
            "raft-eraser-" + ERASER_COUNT.incrementAndGet());
    return erased;
  }

  private static void deleteFilesIn(Path ofPeer) {
    Stream.ofNullable(ofPeer.toFile().listFiles())
        .flatMap(Stream::of)
        .forEach(file -> FileSnapshotStorage.delete(file.toPath()));
  }

  private static void deleteDirectory(Path ofPeer) {
    FileSnapshotStorage.delete(ofPeer);
    ofPeer.getParent().toFile().delete(); // Deletes the group's directory only if it is now empty.
  }

  /**
   * Appends events to the journal of a peer that is not running; see {@link JournalEditor#edit}.
   * Fails if the journal does not pass the {@link PeerDataCheck}.
   */
  public static CompletionStage<Recovered> edit(
      ActorSystem<?> system,
      String group,
      PeerId peer,
      PeerSettings settings,
      Function<Recovered, List<PeerEvent>> edit) {
    var guard = PeerDataCheck.of(system, group, peer, settings);
    var journal = persistenceOf(group, peer, settings);
    var factory = journal.factory(journalLoss(system, settings), NodeUpgrade.OF_NEW_NODES, guard);
    return JournalEditor.edit(system, factory, edit);
  }

  /** Like {@link #edit}, for a caller that deliberately replaces or deletes the peer's data. */
  static CompletionStage<Recovered> editUnchecked(
      ActorSystem<?> system,
      String group,
      PeerId peer,
      PeerSettings settings,
      Function<Recovered, List<PeerEvent>> edit) {
    return JournalEditor.edit(
        system, persistenceOf(group, peer, settings).factory(journalLoss(system, settings)), edit);
  }

  /** Reads the journal of a peer that is not running. This method blocks. */
  static Recovered readJournal(
      ActorSystem<?> system, String group, PeerId peer, PeerSettings settings) {
    return await(editUnchecked(system, group, peer, settings, recovered -> List.of()));
  }

  static <T> T await(CompletionStage<T> journalAccess) {
    try {
      return journalAccess.toCompletableFuture().orTimeout(2, TimeUnit.MINUTES).join();
    } catch (CompletionException e) {
      throw new IllegalStateException(
          "The journal of a Raft peer can't be accessed. Check its disk or database, and start"
              + " again. Cause: "
              + e.getCause(),
          e.getCause());
    }
  }
}
