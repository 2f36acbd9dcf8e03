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
 * The databases of the event groups (the Raft groups that store the entities) on one node of a
 * standby. A standby is a set of nodes that continuously restore the archive (the continuous
 * backup) of a running cluster, the <em>former cluster</em>. When an operator promotes the standby,
 * its nodes become the <em>new cluster</em>, which replaces the former cluster and may have a
 * different number of event groups.
 *
 * <p>The databases contain a base backup (a full backup) and the archive segments (files with the
 * later writes) that have been applied to it, and are stored in a directory of their own. {@link
 * StandbyReplay} decides what to load next. A <em>cut</em> is the state of all event groups at one
 * position in the archive.
 *
 * <p>Flushing after every segment would create many tiny table files. The databases are therefore
 * flushed once a minute, and a small file, the <em>note</em>, records the cut that is durable.
 * After a crash, the databases may also contain any part of the later writes, which is a state that
 * the cluster never had. The note therefore also records how far the writes may have gone. All
 * writes are puts and deletes, so applying them again in order repairs the state.
 *
 * <p>For example, suppose that the note records segment 10 as durable and segment 15 as the limit
 * of the writes. After a crash, the replay resumes with segment 11, and the data counts as
 * consistent again once segment 15 has been applied.
 *
 * <p>The methods block. This class is not thread-safe.
 */
final class StandbyData implements AutoCloseable {
  private static final String NOTE = "note";
  private static final String SCRATCH = "scratch";

  private final StoreFiles files;
  private final Path path;
  private final StagedGroups staged;
  private final GroupRewrite rewrite;

  /** The note as it is currently stored on disk. */
  private Note note;

  private ArchiveCut cut;

  /**
   * An upper bound for the writes: the databases contain no write beyond this cut. After a crash,
   * this cut may be ahead of {@code cut}.
   */
  private ArchiveCut written;

  /**
   * The event groups that a node holds.
   *
   * @param count the total number of event groups of the new cluster
   * @param own the numbers of the groups that have a replica on this node
   */
  record Groups(int count, SortedSet<Integer> own) {}

  /**
   * The durable record of how far the databases have been loaded.
   *
   * @param base the folder of the base backup
   * @param filled the number of groups of the base backup that have been loaded, or skipped because
   *     this node does not need them
   * @param cut the cut up to which the databases durably contain all writes
   * @param written the cut beyond which the databases contain no write
   * @param erasedAt a segment number. The databases' files contain no data that the former cluster
   *     erased (removed from its own files) before it archived that segment. The number starts as
   *     the segment after which the base backup was taken, and {@link StandbyData#onRewritten}
   *     advances it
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
    // GroupRewrite distributes the keys of the former cluster's groups to the new cluster's groups,
    // and needs at least one group on each side. The backup of a cluster without the event store
    // has no event groups. In that case, pass the new cluster's count (at least 1) as the former
    // count too, so that GroupRewrite does not redistribute anything.
    var count = Math.max(1, groups().count());
    var formerCount = cut.groups() == 0 ? count : cut.groups();
    this.rewrite = new GroupRewrite(staged, files, formerCount, count, path.resolve(SCRATCH));
  }

  /**
   * Opens the data that an earlier run has left in {@code path}. If the note is missing or corrupt,
   * deletes the directory and returns empty.
   */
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
      // The backup has no event groups if the former cluster had no event store. The new cluster
      // may still have event groups, so create empty databases for them.
      if (base.cut().groups() == 0) {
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

  /** Returns the folder of the base backup from which this data was loaded. */
  String base() {
    return note.base();
  }

  /**
   * Returns the cut up to which segments have been applied. The cut is not necessarily durable yet.
   */
  ArchiveCut cut() {
    return cut;
  }

  boolean isFilled() {
    return note.filled() == cut.groups();
  }

  /**
   * Returns true if the databases contain exactly the state at {@link #cut}. That is not the case
   * while the base backup is being loaded, or while the writes from before a crash are being
   * applied again.
   */
  boolean isConsistent() {
    return isFilled() && cut.includes(written);
  }

  /**
   * Checks for two cases in which applying further segments cannot bring the databases to exactly
   * the state at {@code goal}, and returns true in either case:
   *
   * <ul>
   *   <li>The databases may already contain writes that {@code goal} does not include.
   *   <li>The databases have reached the archive position of {@code goal}, so no segment is left to
   *       apply, but their cut differs from {@code goal}. For example, a base backup can contain
   *       internal writes of the event store that do not advance the archive position.
   * </ul>
   */
  boolean isBeyond(ArchiveCut goal) {
    return !goal.includes(written) || cut.endsLike(goal) && !cut.equals(goal);
  }

  /**
   * Loads the next of the former cluster's groups from the base backup. Skips the groups that
   * cannot contain data for this node's groups.
   */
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
   * Applies one archive segment to the databases. Before writing, this method ensures that the
   * limit of the writes in the note covers the segment.
   *
   * @param goal the cut toward which the replay is advancing. If the limit must be raised, it is
   *     raised to this cut, so that the note does not have to be rewritten for every segment
   */
  void apply(ArchiveTail.Step step, ArchiveCut goal) {
    if (step.cut().segment() < note.erasedAt()) {
      // The segment numbers have gone backward. This happens, for example, if a new archiver (the
      // node that writes the archive) has not seen the last segments of its predecessor. It then
      // reuses their numbers, and the replay continues with its first segment. erasedAt is one of
      // the old numbers and cannot be compared with the new ones. Reset it to 0, which means that
      // nothing is known to be erased.
      saveErasedAt(0);
    }
    if (!note.written().includes(step.cut())) {
      save(note.filled(), note.cut(), written.with(step.cut()).with(goal));
    }
    written = written.with(step.cut());
    step.apply(rewrite::write);
    cut = step.cut();
  }

  /** Makes the segments that have been applied so far durable. */
  void flush() {
    if (!note.cut().equals(cut) || !note.written().equals(written)) {
      staged.flush();
      save(note.filled(), cut, written);
    }
  }

  /**
   * Returns true if the files are known to no longer contain the data removed by a {@code ctl
   * erase} that ran when {@code segment} was the newest segment of the archive.
   */
  boolean hasErased(long segment) {
    return segment < note.erasedAt();
  }

  /**
   * Records that the files were rewritten, without deleted data, after {@code segment} had been
   * applied. The databases are flushed first, because a restart would otherwise apply earlier
   * segments again, which would write the erased data back.
   */
  void onRewritten(long segment) {
    flush();
    saveErasedAt(segment);
  }

  /**
   * Returns the databases of this node's groups, or an empty list while the base backup is being
   * loaded.
   */
  List<NewStore> stores() {
    return groups().own().stream()
        .filter(group -> isFilled())
        .flatMap(group -> staged.replicasOf(group).stream())
        .toList();
  }

  /**
   * Returns an upper bound for the offsets (positions in the order of all writes) that these
   * databases contain. Offsets are derived from the clock, but after a clock fault, a group's
   * offsets can run ahead of the clock. If the data shows such a group, the result also covers the
   * offsets that this group can have reached in the former cluster by {@code time}. See {@link
   * GroupRewrite#offsetBound}.
   */
  long offsetBound(Instant time) {
    return rewrite.offsetBound(EpochMicros.of(time));
  }

  /**
   * Durably prepares the databases for the new cluster, in two steps. First, if the number of event
   * groups has changed, the method merges the per-group records of the former groups, such as their
   * last offsets; see {@link GroupRewrite#finish}. Then it makes each group assign only offsets
   * (positions in the order of all writes) that are above both the decision's highest offset and
   * that group's own {@linkplain #offsetBound bound} for the decision's time. Otherwise, a
   * projection that resumes from an offset of the former cluster could skip new events.
   *
   * <p>Between the two steps, the method repeats the given erasures. All steps make the same
   * changes in every replica of a group. The method can be repeated after a crash.
   */
  void finish(StandbyCoordination.Decision decision, RepeatedErasures erasures) {
    var highestOffset = decision.highestOffset();
    var time = decision.cluster().time();
    // Otherwise a restart would apply segments again, on top of the repeated erasures.
    flush();
    rewrite.finish();
    stores().forEach(store -> erasures.applyTo(store, decision));
    if (erasures.rewriteAfter().filter(segment -> !hasErased(segment)).isPresent()) {
      stores().stream().filter(StandbyErasure::hasDeletions).forEach(NewStore::eraseDeleted);
    }
    groups().own().forEach(it -> staged.raiseCeiling(it, highestOffset, EpochMicros.of(time)));
    staged.flush();
  }

  /**
   * Turns the databases into replicas of the new cluster, and moves them into {@code dataDirectory}
   * by renaming them. The method can be repeated after a crash.
   */
  void adopt(NewCluster cluster, String directoryId, Path dataDirectory) {
    for (var number : groups().own()) {
      var group = cluster.eventGroup(number);
      var peer = group.peersIn(directoryId).get(0);
      staged.adopt(number, path, dataDirectory, peer, GroupId.of(group.id()));
    }
  }

  /**
   * Closes and deletes the data. The note is deleted first, so that a crash cannot leave partial
   * data that appears to be complete.
   */
  void delete() {
    close();
    files.delete(path.resolve(NOTE));
    files.sync(path);
    files.delete(path);
  }

  /** Closes the databases. Writes since the last {@link #flush} may be lost. */
  @Override
  public void close() {
    staged.close();
  }
}
