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
 * Reads and deletes the snapshots of the machine groups in the archive. Segments can't hold their
 * commands, because a restore has none of the application's classes to apply them. So the archiver
 * stores a <em>set</em> with a snapshot of each group, in the format of a backup. A restore takes
 * the newest set that is not after its time, or else the snapshots in its base backup.
 *
 * <p>The catalog does not list the sets, because a week has two thousand. They are numbered in the
 * folder of their generation, and expire with it. For an unchanged group, a set refers to an
 * earlier set of the same generation, so a snapshot never expires before the sets that need it. The
 * methods block, and throw a {@link BackupException}.
 */
record ArchivedMachines(Archive archive) {
  /** The file with the number of the newest segment when the set was taken. It needs no clock. */
  static final String SEGMENT = "segment.json";

  /** The number of the newest set that has a manifest; 0 if there is none. */
  long lastBegun(ArchiveGeneration generation) {
    return NewestSegment.lastExisting(
        number -> archive.has(generation.machines(number) + BackupDirectory.MANIFEST), 0);
  }

  /** The folders of a generation's sets, also of unfinished ones, the newest first. */
  List<String> foldersOf(ArchiveGeneration generation) {
    return LongStream.iterate(lastBegun(generation), number -> number > 0, number -> number - 1)
        .mapToObj(generation::machines)
        .toList();
  }

  /** The folder of a generation's newest complete set. This downloads nothing. */
  Optional<String> newestComplete(ArchiveGeneration generation) {
    return foldersOf(generation).stream()
        .filter(folder -> archive.has(folder + BackupDirectory.CHECKSUMS))
        .findFirst();
  }

  /**
   * The snapshots for a restore from a base backup.
   *
   * @param end where the restore ends. At the end of the archive, it takes the newest set, even if
   *     that is some seconds newer than the last segment
   * @param time of {@code end}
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
      offer(generations, precedesBase, saved); // A group was unavailable during the base backup.
    }
    return saved;
  }

  /** Offers the suitable sets, the newest first, and returns whether no group is missing then. */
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

  /** Empty if the set is unfinished or damaged. */
  private Optional<StoredSet> open(String folder) {
    var found = new ArrayList<StoredSet>();
    Archive.damageOf(
        () -> {
          var files = new BackupDirectory(archive.store(), folder);
          found.add(
              new StoredSet(
                  files, RecordJson.read(files.readAll(SEGMENT), Long.class), files.info().time()));
        });
    return found.stream().findFirst();
  }

  /** Whether a set is complete, and has an intact manifest. This does not read its snapshots. */
  boolean isReadable(String folder) {
    return open(folder).isPresent();
  }

  /** Whether a restore can take the snapshot of a group from this set. It reads that snapshot. */
  boolean hasIntactSnapshot(String folder, String group) {
    return open(folder).filter(set -> set.files().hasIntactSnapshotOf(group)).isPresent();
  }

  /** Compares the files of all complete sets of a generation with their checksums. */
  void verify(ArchiveGeneration generation) {
    var referenced = new HashSet<String>();
    for (var folder : foldersOf(generation)) {
      // A set to which a later one refers was complete, so its checksums must not be missing.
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
