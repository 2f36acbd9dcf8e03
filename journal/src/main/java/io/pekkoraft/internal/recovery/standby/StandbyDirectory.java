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
import io.pekkoraft.internal.recovery.backup.SavedEventGroups;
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
 * Manages the files in one data directory into which a backup or the archive (a cluster's
 * continuous backup) is restored for a new cluster. An ordinary <em>restore</em> stops at a fixed
 * point. A <em>standby</em> keeps applying new writes from the archive, until a <em>promotion</em>
 * turns it into the new cluster. The class {@link Standby} performs both kinds of work. The
 * <em>decision</em> of a promotion or restore fixes the data and the ids with which the new cluster
 * starts.
 *
 * <p>A promotion normally also makes the archived cluster reject writes, because only one of the
 * two clusters may accept them. If an operator lets the archived cluster accept writes again, the
 * promotion is <em>void</em>, and the new cluster must not be used.
 *
 * <p>Two kinds of data are restored. Each event group (a Raft group that stores a share of the
 * event store's entities) has a <em>database</em>. Each Raft group that runs a state machine of the
 * application has a <em>snapshot</em>.
 *
 * <p>Either each node restores its own directory, or a {@link LocalRestore} restores all
 * directories of the new cluster in one process. A local restore keeps the state that its
 * directories share, such as the decision, in the first of them.
 *
 * <p>A node must not start on a partially restored directory. Until the directory is finished, the
 * restored data is therefore kept in the subdirectory {@code unfinished-restore}, whose existence
 * prevents a node from starting. Finishing has two stages. {@link #prepare} and {@link #adopt}
 * assemble the content of the future data directory in {@code result}. {@link #publish} then moves
 * that content into place and deletes the subdirectory.
 *
 * <pre>
 *   unfinished-restore/standby        the note, which records the state of this class
 *   unfinished-restore/source         the id of the archived cluster
 *   unfinished-restore/current, next  the databases, and newer ones that are being loaded to
 *                                     replace them; see {@link StandbyReplay}
 *   unfinished-restore/snapshots-ID/  copies of the snapshots
 *   unfinished-restore/result/        the future content of the data directory
 *   unfinished-restore/rehearsal/     temporary files of the JVM warm-up in {@link #rehearse}
 *   unfinished-restore/coordination/  the shared state of a local restore
 *   promoted-by                       lets a later process check whether the promotion is void
 *   erased-data-returned              see {@link ReturnedData}
 *   restored-with                     the source and options of a restore; see {@link Restored}
 *   restored-from                     the archive, or the id of a local restore; written last
 * </pre>
 *
 * <p>Each method can be repeated after a crash. The methods block, and report disk failures with
 * unchecked exceptions, such as {@link UncheckedIOException} or {@link BackupException}. This class
 * is not thread-safe.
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
      "belongs to another unfinished restore or to a standby. Repeat the command that started it,"
          + " with the same directories. Or, if no node has run on any of those directories, empty"
          + " them all, including any in which the restore has finished.";
  private static final String NOT_RESUMABLE =
      "has an unfinished restore that this release can't resume. Either version 0.3.0 started that"
          + " restore, or the deletion of its files was interrupted. Empty all directories of that"
          + " restore, and repeat this command.";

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
   * The durable state of an unfinished directory.
   *
   * @param id the id of the data directory. A directory that has been emptied generates a new id
   * @param snapshots the snapshots of the application's groups that have been copied to this
   *     directory, if any
   * @param snapshotsIn the name of the subdirectory that contains the local copies of the snapshots
   * @param token a random value that is generated just before the first call of {@link #prepare},
   *     and is empty until then. An earlier copy of the directory, such as a disk snapshot, has the
   *     same id but generates a different token. Only the directory that first presents its token
   *     to {@link StandbyCoordination#mayFound} may create its Raft peers, so that no peer exists
   *     twice
   * @param isPrepared true if {@link #prepare} or {@link #prepareWithoutData} has completed
   * @param run the id of the {@link LocalRestore} to which the directory belongs, if any; see
   *     {@link Standby.Options#run}
   * @param cluster the id of the cluster for which the subdirectory {@code result} has been
   *     prepared. Empty before it is prepared, and in a note written by version 0.3.0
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
   * Describes the restore that has finished a directory, so that a repeated command can check that
   * it requests the same data. It is not stored for a promotion or a {@link LocalRestore}.
   *
   * @param source the id of the restore's source; see {@link StandbyCoordination.Plan#source}
   * @param options the options of the command; see {@link StandbyCoordination.Plan#options}
   * @param time the time as of which the data was restored
   */
  record Restored(long source, String options, Instant time) {}

  /** The progress that a particular restore or standby has made in a directory. */
  enum State {
    EMPTY,
    UNFINISHED,
    FINISHED
  }

  private interface DiskWork {
    void run() throws IOException;
  }

  /**
   * Opens and locks the directory, and creates it if necessary. If an earlier process has finished
   * the directory, it is not locked, and only leftover temporary files are deleted.
   *
   * @param run the id of the {@link LocalRestore} that uses the directory, if any; see {@link
   *     Standby.Options#run}
   * @throws BackupException if the directory contains other data, or if it is unfinished and
   *     another process is using it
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
    var state = inspect(path, archive, run);
    try {
      if (state != State.FINISHED) {
        DataDirectory.create(staged);
        lock = DirectoryLock.take(staged).orElseThrow(() -> refusal(path, IN_USE));
        // Check again, because another process may have used the directory before this process
        // acquired the lock.
        state = inspect(path, archive, run);
      }
      this.isFinished = state == State.FINISHED;
      if (isFinished) {
        close();
        deleteStaged(path);
      } else {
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

  /**
   * Returns the subdirectory in which a {@link LocalRestore} stores the state that its directories
   * share (see {@link StandbyCoordination}). {@link #publish} deletes that subdirectory.
   *
   * @param path the first directory of the local restore
   */
  static Path coordinationIn(Path path) {
    return path.resolve(DataDirectory.UNFINISHED_RESTORE).resolve(COORDINATION);
  }

  /**
   * Returns the id of the unfinished {@link LocalRestore} to which the directory belongs, or empty
   * if there is no such restore.
   *
   * @param path the first directory of the local restore that is about to start or resume
   * @param coordination gives access to the shared state that is stored at {@link #coordinationIn}
   * @throws BackupException if the directory was finished by a restore that can no longer be
   *     resumed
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
        // The final cleanup was interrupted. Repeating the same command completes it.
        return mark;
      }
      // The directory is finished, and coordination/ has no plan (the description of what to
      // restore), so no command can resume that restore. Delete any leftover temporary files,
      // because they would prevent the node from starting.
      deleteStaged(path);
      throw new BackupException(BackupException.Reason.REFUSED, "[" + path + "] " + RESTORED);
    } catch (IOException e) {
      throw unreadable(path, e);
    }
  }

  /**
   * Checks that a restore or a standby may use a directory, and returns how far it has progressed
   * there. Does not change anything.
   *
   * @throws BackupException if the directory contains other data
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

  /**
   * Throws unless the directory is empty and separate from the archive. The lock file and a
   * partially written note are allowed, because an earlier process may have crashed just before it
   * stored its first note.
   */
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
   * Returns true if an earlier process has finished this directory. In that case, the directory
   * must not be changed, but {@link #takeover} and {@link #restored} may be called to read any
   * record of how it was finished.
   */
  boolean isFinished() {
    return isFinished;
  }

  String id() {
    return note.id();
  }

  /**
   * Binds this directory to one archived cluster, so that a promotion cannot use data that was
   * loaded from a different cluster.
   *
   * @throws IllegalStateException if the directory is already bound to another cluster
   */
  void requireSource(long cluster) {
    var file = NodeFile.in(staged.toString(), SOURCE, Long.class);
    onDisk(() -> {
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

  /** Returns the subdirectory in which the {@link StandbyReplay} keeps its databases. */
  Path staged() {
    return staged;
  }

  // Local copies of the snapshots of the groups that run an application's state machine.

  Optional<SavedSnapshots> snapshots() {
    return note.snapshots();
  }

  /**
   * Replaces the local snapshots with copies of {@code snapshots} from the archive, unless the
   * directory already has exactly these snapshots.
   */
  void keep(SavedSnapshots snapshots) {
    onDisk(() -> {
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
   * Verifies the local snapshots. If any snapshot is corrupt or missing, all local snapshots are
   * removed from the note, so that {@link #keep} copies them again.
   *
   * @return a description of the problem, or empty if the snapshots are intact
   */
  Optional<String> discardDamagedSnapshots() {
    try {
      note.snapshots()
          .ifPresent(it -> it.open(new DirectoryStore(staged.resolve(note.snapshotsIn()))));
      return Optional.empty();
    } catch (BackupException e) {
      onDisk(() ->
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

  // Preparing and publishing the data directory.

  /**
   * Warms up the JVM by writing the initial Raft state for the peers of a small dummy cluster, and
   * deleting it again. The first time that such state is written, loading Pekko's classes takes
   * several seconds, and this method spares {@link #prepare} that delay. It may run on a different
   * thread than the other methods, but must complete before {@link #publish} or {@link #discard} is
   * called.
   */
  void rehearse(Instant now) {
    var id = randomId();
    var rehearsal = staged.resolve(REHEARSAL);
    var format = FormatVersions.SUPPORTED.newest();
    var self = List.of(new NewCluster.Directory(id, "", ""));
    var shape = new NewCluster.Shape(1, 1, /* isCluster= */ true, Map.of());
    var cluster = NewCluster.draw(shape, format, now, self, self, SavedSnapshots.NONE);
    onDisk(() -> {
      DataDirectory.deleteTree(rehearsal);
      RestoredPeers.write(
          cluster, id, rehearsal, Map.of(), founders, SavedEventGroups::firstSnapshot);
      DataDirectory.deleteTree(rehearsal);
    });
  }

  private void writePeers(NewCluster cluster, String id, Map<String, RestoredSnapshot> snapshots)
      throws IOException {
    DataDirectory.deleteTree(result);
    RestoredPeers.write(cluster, id, result, snapshots, founders, SavedEventGroups::firstSnapshot);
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
   * Prevents a directory that has been prepared with the ids of one cluster from becoming part of a
   * different cluster.
   *
   * @throws IllegalStateException if the directory's note shows that it has been prepared for
   *     another cluster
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

  /**
   * Adapts the databases to the new cluster (see {@link StandbyData#finish}), and writes the
   * initial Raft state of this directory's peers in the new cluster into {@code result}. Afterward,
   * {@link #adopt} and {@link #publish} move the files into place. {@code data} must be at exactly
   * the archive position that the decision specifies.
   */
  void prepare(
      StandbyCoordination.Decision decision, StandbyData data, RepeatedErasures.Agreed agreed) {
    data.finish(decision, agreed.erasures());
    var returned = agreed.returnedData().get();
    var copies =
        note.run().isPresent() ? archive : new DirectoryStore(staged.resolve(note.snapshotsIn()));
    onDisk(() -> {
      writePeers(decision.cluster(), id(), decision.state().snapshots().open(copies));
      if (returned.isPresent()) {
        ReturnedData.fileIn(result).write(returned.get());
      }
      save(note.preparedFor(decision.cluster()));
    });
  }

  /**
   * Moves the databases into the prepared result.
   *
   * @param data the databases, or empty if they were found to be missing or corrupt after a restart
   * @throws IllegalStateException if {@code data} is empty although this directory must hold event
   *     groups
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
   * Prepares a directory whose node is not one of the first nodes of the new cluster, but joins it
   * later. The directory receives a new id and the cluster's placement table (which assigns
   * replicas to data directories), but no peers. Because the node has that table, it can only join
   * the new cluster. It cannot bootstrap a separate cluster with an empty event store.
   */
  void prepareWithoutData(NewCluster cluster) {
    var other = Note.first(note.run());
    onDisk(() -> {
      writePeers(cluster, other.id(), Map.of());
      save(other.preparedFor(cluster));
    });
  }

  /**
   * Returns true if the {@link #token} has been generated or this directory has been prepared. The
   * data may then have been changed for the new cluster, so a standby can no longer apply new
   * writes from the archive to it.
   */
  boolean hasBegunToFinish() {
    return note.token().isPresent() || note.isPrepared();
  }

  private NodeFile<ArchivedStops.Takeover> takeoverFile() {
    return NodeFile.in(path.toString(), "promoted-by", ArchivedStops.Takeover.class);
  }

  /**
   * Records the promotion that finishes this directory, so that a later process can check whether
   * the promotion has become void. Call this method before {@link #publish}.
   */
  void saveTakeover(ArchivedStops.Takeover takeover) {
    onDisk(() -> takeoverFile().write(takeover));
  }

  /**
   * Returns the promotion that has finished this directory, or empty if no promotion is recorded or
   * the record is unreadable.
   */
  Optional<ArchivedStops.Takeover> takeover() {
    try {
      return takeoverFile().read();
    } catch (IOException e) {
      return Optional.empty(); // An unreadable file must not prevent a promoted node from starting.
    }
  }

  private NodeFile<Restored> restoredFile() {
    return NodeFile.in(path.toString(), "restored-with", Restored.class);
  }

  /** Records the restore that finishes this directory. Call this method before {@link #publish}. */
  void saveRestored(Restored restored) {
    onDisk(() -> restoredFile().write(restored));
  }

  /**
   * Returns the description of the restore that has finished this directory. Returns empty if the
   * directory was finished by a promotion, by a {@link LocalRestore} or by version 0.3.0.
   */
  Optional<Restored> restored() {
    try {
      return restoredFile().read();
    } catch (IOException e) {
      throw unreadable(path, e);
    }
  }

  /**
   * Moves the prepared result into the data directory, releases the lock and deletes the temporary
   * files, so that a node can start. The databases must be closed.
   */
  void publish() {
    onDisk(() -> {
      for (var entry : entriesOf(result)) {
        Files.move(entry, path.resolve(entry.getFileName()));
      }
      DataDirectory.sync(path);
      markIn(path).write(originOf(archive, note.run()));
      close();
      deleteStaged(path);
    });
  }

  /**
   * Deletes the subdirectory {@code unfinished-restore}, and releases the lock. The databases must
   * be closed.
   */
  void discard() {
    onDisk(() -> {
      // Delete the note first, so that a later process cannot resume from partially deleted
      // files.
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
