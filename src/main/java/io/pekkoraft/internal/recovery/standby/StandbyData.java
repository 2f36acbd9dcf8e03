package io.pekkoraft.internal.recovery.standby;

import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.internal.core.common.values.BackupProgressValue;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.recovery.archive.ArchiveCut;
import io.pekkoraft.internal.recovery.archive.ArchiveTail;
import io.pekkoraft.internal.recovery.archive.RestoreSource;
import io.pekkoraft.internal.recovery.backup.GroupRewrite;
import io.pekkoraft.internal.recovery.backup.NewCluster;
import io.pekkoraft.internal.recovery.backup.StagedGroups;
import io.pekkoraft.internal.store.replica.NewStore;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.internal.store.rocksdb.StoreFiles;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The event groups of one node of a standby: a base backup, and the segments that were applied to
 * it, in a directory of their own.
 *
 * <p>A flush after each segment would fill the databases with tiny tables. So there is one each
 * minute, and a note says which cut it has made durable. After a crash, the databases may also have
 * any part of the later writes, which is no state that the cluster ever had. Therefore the note
 * also says how far the writes may have gone. They are puts and deletes, so repeating them in their
 * order mends that, and the data counts as consistent again when it has passed that point.
 *
 * <p>The methods block. Not thread-safe.
 */
final class StandbyData implements AutoCloseable {
  private static final String NOTE = "note";
  private static final String SCRATCH = "scratch";

  private final StoreFiles files;
  private final Path path;
  private final StagedGroups staged;
  private final GroupRewrite rewrite;

  /** As it is on the disk. */
  private Note note;

  private ArchiveCut cut;

  /** The databases have no write beyond this. */
  private ArchiveCut written;

  /**
   * The event groups that a node has.
   *
   * @param count of all groups of the new cluster
   */
  record Groups(int count, SortedSet<Integer> own) {}

  /**
   * @param base the folder of the base backup
   * @param filled how many groups of the base backup are loaded
   * @param cut the databases have all writes up to here
   * @param written they have no write beyond this
   * @param erasedAt the files have no data that the cluster had erased before it archived this
   *     segment. The base backup was taken after that segment, or the files were rewritten after it
   */
  private record Note(
      Groups groups, String base, int filled, ArchiveCut cut, ArchiveCut written, long erasedAt) {}

  private StandbyData(StoreFiles files, Path path, Note note) {
    this.files = files;
    this.path = path;
    this.note = note;
    this.cut = note.cut();
    this.written = note.written();
    var directories = new TreeMap<Integer, List<Path>>();
    note.groups().own().forEach(group -> directories.put(group, List.of(path)));
    this.staged = new StagedGroups(files, directories);
    // The backup of a cluster without the journal has no groups, and nothing to rewrite.
    var count = Math.max(1, groups().count());
    var formerCount = cut.groups() == 0 ? count : cut.groups();
    this.rewrite = new GroupRewrite(staged, files, formerCount, count, path.resolve(SCRATCH));
  }

  /** Opens what an earlier run has left; empty if that is nothing that can be used. */
  static Optional<StandbyData> open(StoreFiles files, Path path) {
    Optional<Note> note;
    try {
      note = files.readChecked(path.resolve(NOTE)).map(it -> RecordJson.read(it, Note.class));
    } catch (StorageEngine.Damaged e) {
      note = Optional.empty();
    }
    if (note.isEmpty()) {
      files.delete(path);
    }
    return note.map(it -> new StandbyData(files, path, it));
  }

  static StandbyData begin(StoreFiles files, Path path, Groups groups, ArchiveTail.Base base) {
    files.createDirectory(path);
    var note = new Note(groups, base.folder(), 0, base.cut(), base.cut(), base.cut().segment());
    var data = new StandbyData(files, path, note);
    try {
      if (base.cut().groups() == 0) { // A cluster without the journal may get an empty one.
        groups.own().forEach(data.staged::create);
      }
      data.save(0, base.cut(), base.cut());
    } catch (RuntimeException e) {
      data.close();
      throw e;
    }
    return data;
  }

  private void save(int filled, ArchiveCut stored, ArchiveCut bound) {
    save(new Note(note.groups(), note.base(), filled, stored, bound, note.erasedAt()));
  }

  private void saveErasedAt(long segment) {
    save(new Note(note.groups(), note.base(), note.filled(), note.cut(), note.written(), segment));
  }

  private void save(Note next) {
    files.writeChecked(path.resolve(NOTE), RecordJson.write(next));
    note = next;
  }

  Groups groups() {
    return note.groups();
  }

  /** The folder of the base backup. */
  String base() {
    return note.base();
  }

  /** How far the segments are applied. */
  ArchiveCut cut() {
    return cut;
  }

  boolean isFilled() {
    return note.filled() == cut.groups();
  }

  /** Whether the databases have exactly the state of {@link #cut}. */
  boolean isConsistent() {
    return isFilled() && cut.includes(written);
  }

  /** Whether no further segment can give the databases the state of a cut. */
  boolean isBeyond(ArchiveCut goal) {
    return !goal.includes(written) || cut.endsLike(goal) && !cut.equals(goal);
  }

  /** Loads the next group of the base backup that this node needs. */
  void fillNext(RestoreSource source, Consumer<BackupProgress> progress) {
    var needed = IntStream.range(0, cut.groups()).filter(rewrite::needs).boxed().toList();
    var group = needed.stream().filter(it -> it >= note.filled()).findFirst();
    if (group.isPresent()) {
      var base = source.open(note.base());
      var total = Math.max(1.0, needed.stream().mapToLong(base::bytesOfGroup).sum());
      var before = needed.subList(0, needed.indexOf(group.get()));
      var done = new AtomicLong(before.stream().mapToLong(base::bytesOfGroup).sum());
      rewrite.fill(
          base,
          group.get(),
          size ->
              progress.accept(new BackupProgressValue(done.addAndGet(size), done.get() / total)));
    }
    save(group.map(it -> it + 1).orElse(cut.groups()), cut, written);
  }

  /**
   * @param goal the note lets the writes go up to here, so that not each segment needs a new one
   */
  void apply(ArchiveTail.Step step, ArchiveCut goal) {
    if (step.cut().segment() < note.erasedAt()) {
      saveErasedAt(0); // The archive uses the numbers of its segments again.
    }
    if (!note.written().includes(step.cut())) {
      save(note.filled(), note.cut(), written.with(step.cut()).with(goal));
    }
    written = written.with(step.cut());
    step.apply(rewrite::write);
    cut = step.cut();
  }

  /** Makes the segments so far durable. */
  void flush() {
    if (!note.cut().equals(cut) || !note.written().equals(written)) {
      staged.flush();
      save(note.filled(), cut, written);
    }
  }

  /** Whether the files lack the data of a {@code ctl erase} that ran at this segment. */
  boolean hasErased(long segment) {
    return segment < note.erasedAt();
  }

  /**
   * Records that the files were rewritten after a segment was applied. It flushes first, because a
   * restart would otherwise repeat earlier segments, and so write the erased data again.
   */
  void onRewritten(long segment) {
    flush();
    saveErasedAt(segment);
  }

  /** The databases; none while the base backup is being loaded. */
  List<NewStore> stores() {
    return groups().own().stream()
        .filter(group -> isFilled())
        .flatMap(group -> staged.replicasOf(group).stream())
        .toList();
  }

  /** See {@link GroupRewrite#offsetBound}. */
  long offsetBound(Instant time) {
    return rewrite.offsetBound(EpochMicros.of(time));
  }

  /** Durably gives the groups their last writes, which are equal on all nodes. Repeatable. */
  void finish(long highestOffset, Instant time) {
    rewrite.finish();
    groups().own().forEach(it -> staged.raiseCeiling(it, highestOffset, EpochMicros.of(time)));
    staged.flush();
    flush();
  }

  /** Makes the databases replicas of the new cluster, by renames. Repeatable. */
  void adopt(NewCluster cluster, String directoryId, Path dataDirectory) {
    for (var number : groups().own()) {
      var group = cluster.eventGroup(number);
      var peer = group.peersIn(directoryId).get(0);
      staged.adopt(number, path, dataDirectory, peer, GroupId.of(group.id()));
    }
  }

  /** The note goes first, so that a crash leaves nothing that looks complete. */
  void delete() {
    close();
    files.delete(path.resolve(NOTE));
    files.sync(path);
    files.delete(path);
  }

  /** Writes since the last {@link #flush} may be lost. */
  @Override
  public void close() {
    staged.close();
  }
}
