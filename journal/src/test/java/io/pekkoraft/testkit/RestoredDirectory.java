package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.cluster.placement.node.PlacementFiles;
import io.pekkoraft.internal.cluster.placement.node.PlacementSettings;
import io.pekkoraft.internal.cluster.placement.node.PlacementStorage;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.group.FounderStorage;
import io.pekkoraft.internal.core.group.NewGroup;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * A simulated data directory that a standby or a restore writes, and on which a {@link Host} later
 * starts. It has three parts:
 *
 * <ul>
 *   <li>The databases are stored in {@link SimulatedFiles}, which can lose unsynced changes in a
 *       power failure.
 *   <li>The files that record the progress of the restore, the placement table and the copies of
 *       snapshots are real files under the same path.
 *   <li>The journal of the Raft peers is kept in memory, because a simulated {@link Disk} holds
 *       records rather than files. A real placeholder file represents the journal, so that the
 *       journal is moved and deleted together with the other files.
 * </ul>
 */
final class RestoredDirectory {
  private static final String JOURNAL_FILE = "simulated-journal";

  private final Path path;
  private final SimulatedFiles files;
  private final ActorSystem<?> serializers;

  /** Each journal that was begun here. The real file has an index into this list. */
  private final List<Journal> journals = new ArrayList<>();

  private Runnable beforeWrite = () -> {};

  /**
   * @param path a real directory that does not exist yet
   * @param serializers the actor system of any simulated host
   */
  RestoredDirectory(Path path, RandomGenerator random, ActorSystem<?> serializers) {
    this.path = path;
    this.serializers = serializers;
    this.files =
        new SimulatedFiles(
            random,
            () -> {
              beforeWrite.run();
              return false;
            },
            () -> false);
  }

  /** Another directory on the same disk, for a command that writes several. */
  RestoredDirectory(Path path, RestoredDirectory neighbor) {
    this.path = path;
    this.serializers = neighbor.serializers;
    this.files = neighbor.files;
  }

  /** A failed restore deletes only the real files, which would include the databases. */
  void dropDatabasesIfDeleted() {
    if (Files.notExists(path) && !files.list(path).isEmpty()) {
      files.reliably(() -> {
        files.delete(path);
        files.sync(path.getParent());
        return path;
      });
    }
  }

  Path path() {
    return path;
  }

  SimulatedFiles files() {
    return files;
  }

  /** Lets a command crash before each change of the databases or the journal. */
  void useBy(SimulatedCommand<?> command) {
    files.kill();
    beforeWrite = command::crashPoint;
  }

  FounderStorage openJournal(Path directory) {
    try {
      Files.writeString(directory.resolve(JOURNAL_FILE), Integer.toString(journals.size()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    journals.add(new Journal());
    return journals.get(journals.size() - 1);
  }

  private final class Journal implements FounderStorage {
    private final Map<PeerKey, SnapshotStorage> snapshots = new LinkedHashMap<>();
    private final Map<PeerKey, PeerEvent> firstEvents = new LinkedHashMap<>();

    @Override
    public ActorSystem<?> system() {
      return serializers;
    }

    @Override
    public void addFounder(
        NewGroup group, PeerId peer, LogPosition position, NewGroup.Content content)
        throws IOException {
      beforeWrite.run();
      var key = new PeerKey(group.name(), peer);
      snapshots.put(key, new SimulatedSnapshots(() -> false));
      firstEvents.put(key, group.fromSnapshot(peer, snapshots.get(key), position, content));
    }

    @Override
    public void close() {}
  }

  /** Flips a bit in a table of a database, if there is one. */
  void flipBit(RandomGenerator random) {
    var tables = files.allFiles();
    tables
        .entrySet()
        .removeIf(it -> !it.getKey().toString().endsWith(".sst") || it.getValue().length == 0);
    if (!tables.isEmpty()) {
      var table = List.copyOf(tables.keySet()).get(random.nextInt(tables.size()));
      files.flipBit(table, random.nextLong(8L * tables.get(table).length));
    }
  }

  // The finished directory.

  PlacementStorage placement() {
    return PlacementFiles.in(PlacementSettings.directoryIn(path.toString()));
  }

  /** Copies what survives a power loss to the empty disk of a host. */
  void copyTo(Disk disk, Map<PeerKey, SnapshotStorage> snapshots) {
    DataDirectory.requireNoRestore(path.toString(), IllegalStateException::new);
    files.losePower();
    copyDatabasesTo(SimulatedStore.on(disk).files());
    journal()
        .ifPresent(journal -> {
          snapshots.putAll(journal.snapshots);
          journal.firstEvents.forEach((key, event) ->
              disk.addJournal(
                  PeerPersistence.persistenceId(key.group(), key.peer()),
                  List.of(event, new PeerEvent.Completeness(true, 0)),
                  SerializationExtension.get(serializers)));
        });
  }

  /** False if the node joins its cluster without data. */
  boolean hasPeers() {
    return journal().isPresent();
  }

  private Optional<Journal> journal() {
    var file = path.resolve(JOURNAL_FILE);
    try {
      return Files.exists(file)
          ? Optional.of(journals.get(Integer.parseInt(Files.readString(file))))
          : Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * The last step of a restore moves only real files, so the store may still be in a subdirectory.
   */
  private void copyDatabasesTo(SimulatedFiles target) {
    target.reliably(() -> {
      files
          .allFiles()
          .forEach((file, content) -> {
            if (!file.startsWith(path)) {
              return;
            }
            var relative = path.relativize(file);
            for (var depth = 0; depth < relative.getNameCount() - 1; depth++) {
              if (relative.getName(depth).toString().equals(StorageEngine.DIRECTORY)) {
                var copy =
                    SimulatedStore.DIRECTORY.resolve(
                        relative.subpath(depth + 1, relative.getNameCount()));
                target.createDirectory(copy.getParent());
                target.append(copy, Bytes.wrap(content));
                target.sync(copy);
                target.sync(copy.getParent());
                return;
              }
            }
          });
      return target;
    });
  }
}
