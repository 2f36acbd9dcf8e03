package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.DirectoryLock;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.group.FounderStorage;
import io.pekkoraft.internal.recovery.backup.NewCluster;
import io.pekkoraft.internal.recovery.backup.NewDirectory;
import io.pekkoraft.internal.recovery.backup.NodeFile;
import io.pekkoraft.internal.recovery.backup.RestoredPeers;
import io.pekkoraft.internal.recovery.backup.RestoredSnapshot;
import io.pekkoraft.internal.recovery.backup.SavedSnapshots;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of one node of a standby. Until it is finished, all lies in a subdirectory
 * whose existence keeps a node from starting.
 *
 * <pre>
 *   unfinished-restore/standby        the note of this class
 *   unfinished-restore/source         the id of the archived cluster
 *   unfinished-restore/current, next  see {@link StandbyReplay}
 *   unfinished-restore/snapshots-ID/  copies of the snapshots of plain groups and machine groups
 *   unfinished-restore/result/        the future content of the data directory
 *   restored-from                     the archive; written last
 * </pre>
 *
 * <p>Each method can be repeated after a crash. They block, and throw an {@link
 * UncheckedIOException} if the disk fails. Not thread-safe.
 */
final class StandbyDirectory implements AutoCloseable {
  private static final String NOTE = "standby";
  private static final String SOURCE = "source";
  private static final String SNAPSHOTS = "snapshots-";
  private static final String RESULT = "result";
  private static final String RESTORED_FROM = "restored-from";

  private final Path path;
  private final Path staged;
  private final Path result;
  private final ObjectStore archive;
  private final Function<Path, FounderStorage> founders;
  private final NodeFile<Note> noteFile;
  private final boolean isFinished;
  private @Nullable DirectoryLock lock;
  private Note note = new Note(randomId(), Optional.empty(), "", Optional.empty(), false);

  /**
   * @param id of the data directory. An emptied directory draws another one
   * @param snapshotsIn the subdirectory that has the snapshots
   * @param token see {@link Coordination#mayFound}
   * @param isPrepared whether the result only lacks renames
   */
  private record Note(
      String id,
      Optional<SavedSnapshots> snapshots,
      String snapshotsIn,
      Optional<String> token,
      boolean isPrepared) {}

  private interface DiskWork {
    void run() throws IOException;
  }

  /**
   * @throws BackupException if the directory has other data, or another process uses it
   */
  StandbyDirectory(Path directory, ObjectStore archive, Function<Path, FounderStorage> founders) {
    this.path = directory.toAbsolutePath().normalize();
    this.staged = path.resolve(DataDirectory.UNFINISHED_RESTORE);
    this.result = staged.resolve(RESULT);
    this.archive = archive;
    this.founders = founders;
    this.noteFile = NodeFile.in(staged.toString(), NOTE, Note.class);
    try {
      this.isFinished = mark().read().equals(Optional.of(archive.absoluteLocation()));
      if (isFinished) {
        deleteStaged();
      } else {
        open();
      }
    } catch (IOException e) {
      close();
      throw failure(e);
    }
  }

  private ChecksummedFile mark() {
    return new ChecksummedFile(path.resolve(RESTORED_FROM));
  }

  private void open() throws IOException {
    if (noteFile.read().isEmpty()) {
      requireEmpty();
    }
    DataDirectory.create(staged);
    lock = DirectoryLock.take(staged).orElseThrow(() -> refusal("is in use by another restore."));
    save(noteFile.read().orElse(note));
  }

  /** A crash may have come just before the first note. */
  private void requireEmpty() throws IOException {
    if (archive instanceof DirectoryStore store && store.overlaps(path.toString())) {
      throw refusal("and the archive must be separate directories.");
    }
    var entries = new ArrayList<>(entriesOf(path));
    entries.remove(staged);
    entries.addAll(entriesOf(staged));
    entries.removeIf(it -> it.startsWith(staged) && isOwnFile(it.getFileName().toString()));
    if (!entries.isEmpty()) {
      throw refusal("has data. Choose a new or empty directory.");
    }
  }

  private static boolean isOwnFile(String name) {
    return name.equals(DirectoryLock.FILE) || name.startsWith(NOTE + ".");
  }

  private static List<Path> entriesOf(Path directory) throws IOException {
    return Files.exists(directory) ? NewDirectory.entriesOf(directory) : List.of();
  }

  private void save(Note next) throws IOException {
    noteFile.write(next);
    note = next;
  }

  private static String randomId() {
    return UUID.randomUUID().toString();
  }

  /** Whether an earlier run has finished it. Then no other method may be called. */
  boolean isFinished() {
    return isFinished;
  }

  String id() {
    return note.id();
  }

  /**
   * Binds this directory to one archived cluster, so that no promotion takes the data of another.
   *
   * @throws IllegalStateException if it has followed another one
   */
  void requireSource(long cluster) {
    var file = NodeFile.in(staged.toString(), SOURCE, Long.class);
    onDisk(
        () -> {
          var saved = file.read();
          if (saved.isEmpty()) {
            file.write(cluster);
          } else if (saved.get() != cluster) {
            throw new IllegalStateException(
                "["
                    + path
                    + "] has the data of another cluster. Check the archive's location, or empty"
                    + " the directory.");
          }
        });
  }

  /** Where the {@link StandbyReplay} keeps its data. */
  Path staged() {
    return staged;
  }

  // Snapshots.

  Optional<SavedSnapshots> snapshots() {
    return note.snapshots();
  }

  /** Replaces the local snapshots by copies from the archive, unless they are these. */
  void keep(SavedSnapshots snapshots) {
    onDisk(
        () -> {
          deleteOtherSnapshots();
          if (!note.snapshots().equals(Optional.of(snapshots))) {
            var name = SNAPSHOTS + randomId();
            DataDirectory.create(staged.resolve(name));
            snapshots.copy(archive, new DirectoryStore(staged.resolve(name)));
            save(new Note(note.id(), Optional.of(snapshots), name, note.token(), false));
            deleteOtherSnapshots();
          }
        });
  }

  /**
   * Verifies the local snapshots. Corrupt ones are forgotten, so that {@link #keep} copies them
   * again.
   *
   * @return the damage; empty if the snapshots are intact
   */
  Optional<String> discardDamagedSnapshots() {
    try {
      note.snapshots()
          .ifPresent(it -> it.open(new DirectoryStore(staged.resolve(note.snapshotsIn()))));
      return Optional.empty();
    } catch (BackupException e) {
      onDisk(() -> save(new Note(note.id(), Optional.empty(), "", note.token(), false)));
      return Optional.of("A snapshot of a group in [" + staged + "] is corrupt or missing.");
    }
  }

  private void deleteOtherSnapshots() throws IOException {
    for (var entry : entriesOf(staged)) {
      var name = entry.getFileName().toString();
      if (name.startsWith(SNAPSHOTS) && !name.equals(note.snapshotsIn())) {
        DataDirectory.deleteTree(entry);
      }
    }
  }

  // Finishing.

  /**
   * Writes the peers of a small cluster, and deletes them. The first time, that takes seconds to
   * load the classes of Pekko, which a promotion is then spared.
   */
  void rehearse(Instant now) {
    var format = FormatVersions.SUPPORTED.newest();
    var self = List.of(new NewCluster.Directory(id(), "", ""));
    var shape = new NewCluster.Shape(1, 1, /* isCluster= */ true, Map.of());
    var cluster = NewCluster.draw(shape, format, now, self, self, SavedSnapshots.NONE);
    onDisk(
        () -> {
          writePeers(cluster, id(), Map.of());
          DataDirectory.deleteTree(result);
        });
  }

  private void writePeers(NewCluster cluster, String id, Map<String, RestoredSnapshot> snapshots)
      throws IOException {
    DataDirectory.deleteTree(result);
    RestoredPeers.write(cluster, id, result, snapshots, founders);
  }

  String token() {
    if (note.token().isEmpty()) {
      var token = Optional.of(randomId());
      onDisk(() -> save(new Note(note.id(), note.snapshots(), note.snapshotsIn(), token, false)));
    }
    return note.token().orElseThrow();
  }

  boolean isPrepared() {
    return note.isPrepared();
  }

  /** Does all that is needed before the renames. The data must be at the cut of the decision. */
  void prepare(Coordination.Decision decision, StandbyData data) {
    data.finish(decision.highestOffset(), decision.cluster().time());
    var copies = new DirectoryStore(staged.resolve(note.snapshotsIn()));
    onDisk(
        () -> {
          writePeers(decision.cluster(), id(), decision.state().snapshots().open(copies));
          save(new Note(note.id(), note.snapshots(), note.snapshotsIn(), note.token(), true));
        });
  }

  void adopt(NewCluster cluster, StandbyData data) {
    data.adopt(cluster, id(), result);
  }

  /**
   * Prepares a directory that is not part of the new cluster. It gets that cluster's placement
   * table, so that its node can only join, and never founds an empty store beside it.
   */
  void prepareWithoutData(NewCluster cluster) {
    var otherId = randomId();
    onDisk(
        () -> {
          writePeers(cluster, otherId, Map.of());
          save(new Note(otherId, Optional.empty(), "", Optional.empty(), true));
        });
  }

  /** Moves the result into the data directory. The databases must be closed. */
  void publish() {
    onDisk(
        () -> {
          for (var entry : entriesOf(result)) {
            Files.move(entry, path.resolve(entry.getFileName()));
          }
          DataDirectory.sync(path);
          mark().write(archive.absoluteLocation());
          close();
          deleteStaged();
        });
  }

  private void deleteStaged() throws IOException {
    if (Files.exists(staged)) {
      DataDirectory.deleteTree(staged);
      DataDirectory.sync(path);
    }
  }

  private void onDisk(DiskWork work) {
    try {
      work.run();
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private UncheckedIOException failure(IOException cause) {
    return new UncheckedIOException(
        "[" + path + "] can't be used: " + cause + ". Check its permissions and the disk.", cause);
  }

  private BackupException refusal(String problem) {
    return new BackupException(
        BackupException.Reason.REFUSED, "[" + path + "] " + problem + " Nothing was changed.");
  }

  @Override
  public void close() {
    if (lock != null) {
      lock.close();
    }
  }

  @Override
  public String toString() {
    return path.toString();
  }
}
