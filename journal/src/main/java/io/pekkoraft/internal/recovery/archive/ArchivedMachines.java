package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.recovery.backup.BackupDirectory;
import io.pekkoraft.internal.recovery.backup.SavedMachines;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * Reads and deletes the snapshots of machine groups in the archive (the continuous backup). A
 * machine group is a Raft group that runs one of the application's own state machines on nodes that
 * the library chooses.
 *
 * <p>Archive segments (the frequent uploads of the event store's writes) cannot hold the commands
 * of these groups, because a restore does not have the application's classes and so could not apply
 * the commands. Instead, the archiver (the node that writes the archive) periodically stores a
 * <em>set</em> with one snapshot of each group, in the format of a backup. A restore normally uses
 * the newest set that is not later than its target time. If there is no such set after its base
 * backup (the full backup from which it starts), the restore uses the snapshots in the base backup.
 *
 * <p>The {@link ArchiveCatalog} does not list the sets, because the default settings can produce
 * about two thousand per week. Instead, the sets are numbered within the folder of their {@link
 * ArchiveGeneration}. A generation is a period in which a single node writes the archive. The sets
 * expire together with their generation. For a group that has not changed, a set may refer to the
 * snapshot in an earlier set. That set is always in the same generation, so a snapshot never
 * expires before the sets that need it.
 *
 * <p>The methods block, and throw a {@link BackupException} on failure.
 */
record ArchivedMachines(Archive archive) {
  /**
   * The name of the file in which a set records the number of the archive's newest segment at the
   * time the set was taken. This number orders the set relative to the segments without relying on
   * a clock.
   */
  static final String SEGMENT = "segment.json";

  /**
   * Returns the number of the generation's newest set that has a manifest (the file that describes
   * a backup), or 0 if there is no such set. The set may be unfinished.
   */
  long lastBegun(ArchiveGeneration generation) {
    return NewestSegment.lastExisting(
        number -> archive.has(generation.machines(number) + BackupDirectory.MANIFEST), 0);
  }

  /**
   * Returns the folders of the sets in an archive generation, newest first, including unfinished
   * sets.
   */
  List<String> foldersOf(ArchiveGeneration generation) {
    return LongStream.iterate(lastBegun(generation), number -> number > 0, number -> number - 1)
        .mapToObj(generation::machines)
        .toList();
  }

  /**
   * Returns the folder of the newest complete set in an archive generation. This method only checks
   * which objects exist, and downloads nothing.
   */
  Optional<String> newestComplete(ArchiveGeneration generation) {
    return foldersOf(generation).stream()
        .filter(folder -> archive.has(folder + BackupDirectory.CHECKSUMS))
        .findFirst();
  }

  /**
   * Selects the snapshot of each machine group for a restore that starts from {@code base}.
   *
   * @param end the position at which the restore stops. If this is the end of the archive, the
   *     newest set is normally used, even if that set is newer than the last segment
   * @param time the time of {@code end}
   */
  SavedMachines upTo(ArchiveCatalog catalog, BaseBackup base, ArchivePosition end, Instant time) {
    var saved = new SavedMachines();
    var baseFiles = archive.base(base);
    Predicate<StoredSet> precedesBase =
        set -> set.isBefore(base.startSegment() - 1, baseFiles.info().time());
    Predicate<StoredSet> isInTime =
        set ->
            end.equals(catalog.end())
                || set.segment() <= end.segment() && !set.time().isAfter(time);
    var generations =
        catalog.generations().stream()
            .filter(it -> it.firstSegment() <= end.segment())
            .map(ArchiveCatalog.GenerationStart::generation)
            .toList();
    var sinceBase =
        generations.stream().filter(it -> it.number() >= base.generation().number()).toList();
    if (!offer(sinceBase, isInTime.and(precedesBase.negate()), saved)
        && !saved.offerUnchecked(baseFiles)) {
      // Fall back to sets from before the base backup, because some group has no usable snapshot in
      // the later sets or in the backup. That can happen if the group was unavailable during the
      // backup.
      offer(generations, precedesBase, saved);
    }
    return saved;
  }

  /**
   * Offers the sets that match {@code suits} to {@code saved}, newest first. From each set, {@code
   * saved} takes the intact snapshots of the groups that it is still missing. Returns true as soon
   * as no group is missing, or false if the sets run out first.
   */
  private boolean offer(
      List<ArchiveGeneration> generations, Predicate<StoredSet> suits, SavedMachines saved) {
    for (var index = generations.size() - 1; index >= 0; index--) {
      for (var folder : foldersOf(generations.get(index))) {
        var set = open(folder).filter(suits);
        if (set.isPresent() && saved.offerIfIntact(set.get().files())) {
          return true;
        }
      }
    }
    return false;
  }

  private record StoredSet(BackupDirectory files, long segment, Instant time) {
    boolean isBefore(long otherSegment, Instant otherTime) {
      return segment != otherSegment ? segment < otherSegment : time.isBefore(otherTime);
    }
  }

  /**
   * Opens the set in a folder, without reading its snapshots. Returns empty if the set is
   * unfinished or is found to be damaged.
   */
  private Optional<StoredSet> open(String folder) {
    var found = new ArrayList<StoredSet>();
    Archive.damageOf(() -> {
      var files = new BackupDirectory(archive.store(), folder);
      found.add(
          new StoredSet(
              files, RecordJson.read(files.readAll(SEGMENT), Long.class), files.info().time()));
    });
    return found.stream().findFirst();
  }

  /**
   * Returns true if the set in a folder is complete, and its manifest and its {@link #SEGMENT} file
   * are intact. This method does not read the set's snapshots.
   */
  boolean isReadable(String folder) {
    return open(folder).isPresent();
  }

  /**
   * Returns true if the set in a folder is readable and contains an intact snapshot of the given
   * group. A reference to a snapshot in an earlier set does not count. This method reads the
   * snapshot to verify it.
   */
  boolean hasIntactSnapshot(String folder, String group) {
    return open(folder).filter(set -> set.files().hasIntactSnapshotOf(group)).isPresent();
  }

  /** Verifies the checksums of the files of all complete sets in an archive generation. */
  void verify(ArchiveGeneration generation) {
    var referenced = new HashSet<String>();
    for (var folder : foldersOf(generation)) {
      // The checksum file is written last, so a set without that file is normally unfinished. But a
      // set to which a later set refers was complete, so verify it anyway, and report its missing
      // checksum file as damage.
      if (referenced.contains(folder) || archive.has(folder + BackupDirectory.CHECKSUMS)) {
        var set = new BackupDirectory(archive.store(), folder);
        set.verifyFiles(size -> {});
        referenced.addAll(set.referencedFolders());
      }
    }
  }

  void delete(String folder) {
    BackupDirectory.delete(archive.store(), folder, List.of(SEGMENT));
  }
}
