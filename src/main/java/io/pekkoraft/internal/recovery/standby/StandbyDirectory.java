package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.DirectoryLock;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.group.FounderStorage;
import io.pekkoraft.internal.recovery.archive.ArchivedStops;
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
 *   unfinished-restore/rehearsal/     see {@link #rehearse}
 *   unfinished-restore/coordination/  only in the first directory of a {@link LocalRestore}
 *   promoted-by                       tells a later run whether the promotion was abandoned
 *   restored-with                     see {@link Restored}
 *   restored-from                     the archive, or the run of a local restore; written last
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
  private static final String REHEARSAL = "rehearsal";
  private static final String COORDINATION = "coordination";
  private static final String RESTORED_FROM = "restored-from";

  private static final String HAS_DATA = "has data. Choose a new or empty directory.";
  private static final String IN_USE = "is in use by another restore.";
  private static final String RESTORED =
      "has data, because a restore into it is complete. Start its node, or choose a new or empty"
          + " directory.";
  private static final String OTHER_RESTORE =
      "has another unfinished restore, or a standby. Repeat that command with the same"
          + " directories. Or, if no node has run on any of them, empty them all, also the finished"
          + " ones.";
  private static final String NOT_RESUMABLE =
      "has an unfinished restore that this release can't resume. Version 0.3.0 has begun it, or"
          + " its deletion was interrupted. Empty all directories of that restore, and repeat"
          + " this command.";

  private final Path path;
  private final Path staged;
  private final Path result;
  private final ObjectStore archive;
  private final Function<Path, FounderStorage> founders;
  private final NodeFile<Note> noteFile;
  private final boolean isFinished;
  private @Nullable DirectoryLock lock;
  private Note note;

  /**
   * @param id of the data directory. An emptied directory draws another one
   * @param snapshotsIn the subdirectory that has the snapshots
   * @param token see {@link StandbyCoordination#mayFound}
   * @param isPrepared whether the result only lacks renames
   * @param run see {@link Standby.Options#run}
   * @param cluster the id of the cluster for which the result is prepared; empty in version 0.3.0
   */
  private record Note(
      String id,
      Optional<SavedSnapshots> snapshots,
      String snapshotsIn,
      Optional<String> token,
      boolean isPrepared,
      Optional<String> run,
      Optional<String> cluster) {
    static Note first(Optional<String> run) {
      return new Note(
          randomId(), Optional.empty(), "", Optional.empty(), false, run, Optional.empty());
    }

    Note withSnapshots(SavedSnapshots saved, String folder) {
      return new Note(id, Optional.of(saved), folder, token, false, run, Optional.empty());
    }

    Note withToken() {
      var drawn = Optional.of(randomId());
      return new Note(id, snapshots, snapshotsIn, drawn, false, run, Optional.empty());
    }

    Note preparedFor(NewCluster founded) {
      return new Note(id, snapshots, snapshotsIn, token, true, run, Optional.of(founded.id()));
    }
  }

  /**
   * Describes the restore that has finished a directory, if its node ran its own command.
   *
   * @param source see {@link StandbyCoordination.Plan#source}
   * @param options see {@link StandbyCoordination.Plan#options}
   * @param time of the restored data
   */
  record Restored(long source, String options, Instant time) {}

  /** How far one restore or standby has got with a directory. */
  enum State {
    EMPTY,
    UNFINISHED,
    FINISHED
  }

  private interface DiskWork {
    void run() throws IOException;
  }

  /**
   * Locks the directory, unless it is finished.
   *
   * @param run see {@link Standby.Options#run}
   * @throws BackupException if the directory has other data, or another process uses it
   */
  StandbyDirectory(
      Path directory,
      ObjectStore archive,
      Optional<String> run,
      Function<Path, FounderStorage> founders) {
    this.path = directory.toAbsolutePath().normalize();
    this.staged = path.resolve(DataDirectory.UNFINISHED_RESTORE);
    this.result = staged.resolve(RESULT);
    this.archive = archive;
    this.founders = founders;
    this.noteFile = noteIn(path);
    this.note = Note.first(run);
    this.isFinished = inspect(path, archive, run) == State.FINISHED;
    try {
      if (isFinished) {
        deleteStaged(path);
      } else {
        DataDirectory.create(staged);
        lock = DirectoryLock.take(staged).orElseThrow(() -> refusal(path, IN_USE));
        // Another process may have used the directory before this one got the lock.
        inspect(path, archive, run);
        save(noteFile.read().orElse(note));
      }
    } catch (IOException e) {
      close();
      throw failure(e);
    } catch (BackupException e) {
      close();
      throw e;
    }
  }

  private static NodeFile<Note> noteIn(Path path) {
    return NodeFile.in(path.resolve(DataDirectory.UNFINISHED_RESTORE).toString(), NOTE, Note.class);
  }

  private static ChecksummedFile markIn(Path path) {
    return new ChecksummedFile(path.resolve(RESTORED_FROM));
  }

  /** The place for the coordination of a {@link LocalRestore}. {@link #publish} deletes it. */
  static Path coordinationIn(Path path) {
    return path.resolve(DataDirectory.UNFINISHED_RESTORE).resolve(COORDINATION);
  }

  /**
   * The unfinished run of a {@link LocalRestore} that has this as its first directory.
   *
   * @param coordination the one in {@link #coordinationIn} this directory
   * @throws BackupException if a restore has finished the directory
   */
  static Optional<String> runIn(Path path, StandbyCoordination coordination) {
    try {
      if (!Files.isDirectory(path)) {
        return Optional.empty();
      }
      var mark = markIn(path).read();
      if (mark.isEmpty()) {
        return noteIn(path).read().flatMap(Note::run);
      } else if (Files.isDirectory(coordinationIn(path)) && coordination.plan().isPresent()) {
        return mark; // A crash has interrupted the last cleanup, which the same command repeats.
      }
      // Without the plan, no command can resume. The remaining files would only block the node.
      deleteStaged(path);
      throw new BackupException(BackupException.Reason.REFUSED, "[" + path + "] " + RESTORED);
    } catch (IOException e) {
      throw unreadable(path, e);
    }
  }

  /**
   * Checks that a restore or a standby may use a directory. Changes nothing.
   *
   * @throws BackupException if the directory has other data
   */
  static State inspect(Path path, ObjectStore archive, Optional<String> run) {
    try {
      if (Files.exists(path) && !Files.isDirectory(path)) {
        throw refusal(path, HAS_DATA);
      } else if (markIn(path).read().equals(Optional.of(originOf(archive, run)))) {
        return State.FINISHED;
      }
      var found = noteIn(path).read();
      if (found.isEmpty()) {
        requireEmpty(path, archive);
        return State.EMPTY;
      } else if (!found.get().run().equals(run)) {
        throw refusal(path, OTHER_RESTORE);
      }
      return State.UNFINISHED;
    } catch (IOException e) {
      throw unreadable(path, e);
    }
  }

  private static String originOf(ObjectStore archive, Optional<String> run) {
    return run.orElseGet(archive::absoluteLocation);
  }

  /** A crash may have come just before the first note. */
  private static void requireEmpty(Path path, ObjectStore archive) throws IOException {
    if (archive instanceof DirectoryStore store && store.overlaps(path.toString())) {
      throw refusal(path, "and the archive must be separate directories.");
    }
    var staged = path.resolve(DataDirectory.UNFINISHED_RESTORE);
    if (!entriesOf(staged).stream().allMatch(it -> isOwnFile(it.getFileName().toString()))) {
      throw refusal(path, NOT_RESUMABLE);
    } else if (!entriesOf(path).stream().allMatch(staged::equals)) {
      throw refusal(path, HAS_DATA);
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

  /**
   * Whether an earlier run has finished it. Then only {@link #takeover} and {@link #restored} may
   * be called.
   */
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
            save(note.withSnapshots(snapshots, name));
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
      onDisk(
          () ->
              save(
                  new Note(
                      note.id(),
                      Optional.empty(),
                      "",
                      note.token(),
                      false,
                      note.run(),
                      Optional.empty())));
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
   * load the classes of Pekko, which {@link #prepare} is then spared. It may run on another thread
   * than the other methods, but must end before {@link #publish} and {@link #discard}.
   */
  void rehearse(Instant now) {
    var id = randomId();
    var rehearsal = staged.resolve(REHEARSAL);
    var format = FormatVersions.SUPPORTED.newest();
    var self = List.of(new NewCluster.Directory(id, "", ""));
    var shape = new NewCluster.Shape(1, 1, /* isCluster= */ true, Map.of());
    var cluster = NewCluster.draw(shape, format, now, self, self, SavedSnapshots.NONE);
    onDisk(
        () -> {
          DataDirectory.deleteTree(rehearsal);
          RestoredPeers.write(cluster, id, rehearsal, Map.of(), founders);
          DataDirectory.deleteTree(rehearsal);
        });
  }

  private void writePeers(NewCluster cluster, String id, Map<String, RestoredSnapshot> snapshots)
      throws IOException {
    DataDirectory.deleteTree(result);
    RestoredPeers.write(cluster, id, result, snapshots, founders);
  }

  String token() {
    if (note.token().isEmpty()) {
      onDisk(() -> save(note.withToken()));
    }
    return note.token().orElseThrow();
  }

  boolean isPrepared() {
    return note.isPrepared();
  }

  /**
   * Keeps a directory out of a cluster other than the one whose ids it has already got.
   *
   * @throws IllegalStateException if the directory is prepared for another cluster
   */
  void requirePreparedOnlyFor(NewCluster cluster) {
    if (note.cluster().filter(id -> !id.equals(cluster.id())).isPresent()) {
      throw new IllegalStateException(
          "["
              + path
              + "] was prepared for the cluster of an earlier promotion or restore. Empty the"
              + " directory, and repeat the command.");
    }
  }

  /** Does all that is needed before the renames. The data must be at the cut of the decision. */
  void prepare(StandbyCoordination.Decision decision, StandbyData data) {
    data.finish(decision.highestOffset(), decision.cluster().time());
    var copies =
        note.run().isPresent() ? archive : new DirectoryStore(staged.resolve(note.snapshotsIn()));
    onDisk(
        () -> {
          writePeers(decision.cluster(), id(), decision.state().snapshots().open(copies));
          save(note.preparedFor(decision.cluster()));
        });
  }

  /**
   * Moves the databases into the prepared result.
   *
   * @param data empty if it was found damaged after a restart
   * @throws IllegalStateException if the result would lack its event groups
   */
  void adopt(NewCluster cluster, Optional<StandbyData> data) {
    if (data.isPresent()) {
      data.get().adopt(cluster, id(), result);
    } else if (!cluster.eventGroupsIn(id()).isEmpty()) {
      throw new IllegalStateException(
          "["
              + path
              + "] has lost its event groups since it was prepared. Check the disk. Then empty the"
              + " directory, and repeat the command.");
    }
  }

  /**
   * Prepares a directory that is not part of the new cluster. It gets that cluster's placement
   * table, so that its node can only join, and never founds an empty store beside it.
   */
  void prepareWithoutData(NewCluster cluster) {
    var other = Note.first(note.run());
    onDisk(
        () -> {
          writePeers(cluster, other.id(), Map.of());
          save(other.preparedFor(cluster));
        });
  }

  /** Whether a decision has begun to change the data, which then can't follow the archive. */
  boolean hasBegunToFinish() {
    return note.token().isPresent() || note.isPrepared();
  }

  private NodeFile<ArchivedStops.Takeover> takeoverFile() {
    return NodeFile.in(path.toString(), "promoted-by", ArchivedStops.Takeover.class);
  }

  /** Call it before {@link #publish}. */
  void saveTakeover(ArchivedStops.Takeover takeover) {
    onDisk(() -> takeoverFile().write(takeover));
  }

  /** The promotion that has finished this directory; empty if it is unknown. */
  Optional<ArchivedStops.Takeover> takeover() {
    try {
      return takeoverFile().read();
    } catch (IOException e) {
      return Optional.empty(); // This file must not keep a promoted node from starting.
    }
  }

  private NodeFile<Restored> restoredFile() {
    return NodeFile.in(path.toString(), "restored-with", Restored.class);
  }

  /** Call it before {@link #publish}. */
  void saveRestored(Restored restored) {
    onDisk(() -> restoredFile().write(restored));
  }

  /** Empty if a promotion, a {@link LocalRestore} or version 0.3.0 has finished this directory. */
  Optional<Restored> restored() {
    try {
      return restoredFile().read();
    } catch (IOException e) {
      throw unreadable(path, e);
    }
  }

  /** Moves the result into the data directory. The databases must be closed. */
  void publish() {
    onDisk(
        () -> {
          for (var entry : entriesOf(result)) {
            Files.move(entry, path.resolve(entry.getFileName()));
          }
          DataDirectory.sync(path);
          markIn(path).write(originOf(archive, note.run()));
          close();
          deleteStaged(path);
        });
  }

  /** Deletes all that is not published. The databases must be closed. */
  void discard() {
    onDisk(
        () -> {
          // The note goes first, so that no later run resumes from a part of the files.
          Files.deleteIfExists(noteFile.file().path());
          DataDirectory.sync(staged);
          close();
          deleteStaged(path);
        });
  }

  private static void deleteStaged(Path path) throws IOException {
    var staged = path.resolve(DataDirectory.UNFINISHED_RESTORE);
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

  private static BackupException unreadable(Path path, IOException cause) {
    return new BackupException(
        BackupException.Reason.FAILED,
        "[" + path + "] can't be read: " + cause + ". Check its permissions and the disk.",
        cause);
  }

  private static BackupException refusal(Path path, String problem) {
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
