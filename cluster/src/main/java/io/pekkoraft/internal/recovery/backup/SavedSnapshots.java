package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Identifies the saved snapshot from which each machine group and each plain group of a restored
 * cluster starts. Both kinds of groups run an application's state machine: the library places the
 * peers of a machine group, whereas the application spawns the peers of a plain group itself.
 *
 * <p>All replicas of a group must start from the same snapshot, even if each node restores its own
 * directory. The choice is therefore recorded in this value, which the nodes share. The methods
 * that take an {@code ObjectStore} (a storage location for backups) block, and throw a {@link
 * BackupException} on failure.
 *
 * @param machines the location of each machine group's snapshot, keyed by group name
 * @param plainGroups the location of each plain group's snapshot, keyed by group name
 * @param missing the names of the machine groups that existed but have no snapshot
 */
public record SavedSnapshots(
    SortedMap<String, Source> machines,
    SortedMap<String, Source> plainGroups,
    List<String> missing) {
  public static final SavedSnapshots NONE =
      new SavedSnapshots(new TreeMap<>(), new TreeMap<>(), List.of());

  /**
   * The amount by which the clock that timestamped the backup may have been ahead of the local
   * clock.
   */
  static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(1);

  /**
   * The location of a snapshot.
   *
   * @param folder the folder of the backup that contains the snapshot, within the store that holds
   *     the backups
   * @param time the time of the saved state
   */
  public record Source(String folder, Instant time) {

    private static Source of(BackupDirectory backup) {
      return new Source(backup.folder(), Instant.parse(backup.manifest().time()));
    }
  }

  /**
   * Combines the snapshots that were chosen for the machine groups with the snapshots of the plain
   * groups.
   *
   * @param backup the backup that contains the snapshots of the plain groups
   */
  public static SavedSnapshots of(SavedMachines saved, BackupDirectory backup) {
    var machines = new TreeMap<String, Source>();
    saved
        .found()
        .forEach(
            it -> machines.put(it.group().name(), new Source(it.backup().folder(), it.time())));
    var plainGroups = new TreeMap<String, Source>();
    backup.manifest().plainGroups().forEach(it -> plainGroups.put(it.name(), Source.of(backup)));
    return new SavedSnapshots(machines, plainGroups, saved.missing());
  }

  private Map<String, Source> all() {
    var all = new TreeMap<>(machines);
    all.putAll(plainGroups);
    return all;
  }

  private Map<String, Set<String>> groupsByFolder() {
    var groups = new TreeMap<String, Set<String>>();
    all()
        .forEach((group, source) ->
            groups.computeIfAbsent(source.folder(), folder -> new TreeSet<>()).add(group));
    return groups;
  }

  /**
   * Rejects the restore if {@code now} is more than {@link #CLOCK_TOLERANCE} before the time of the
   * saved data, which means that either the local clock or the clock of the backup is wrong.
   * Applications use a group's terms and log indexes as fencing tokens. A restored group derives
   * its first term and index from the clock, so with a clock that is behind, it could repeat the
   * tokens of the group that was backed up. The check always passes if there are no snapshots.
   *
   * @param restored the time up to which the event store's data is restored. The time of the saved
   *     data is the latest of this time and the times of the snapshots
   */
  public void requireClock(Instant now, Instant restored) {
    var saved =
        all().values().stream().map(Source::time).reduce(restored, (a, b) -> a.isAfter(b) ? a : b);
    RestorePlan.require(
        all().isEmpty() || !now.isBefore(saved.minus(CLOCK_TOLERANCE)),
        "The clock of this machine shows "
            + now
            + ", which is before the time of the backup, "
            + saved
            + ". Restored groups take their terms and indexes from this clock, so fencing tokens"
            + " could repeat. Correct the clock. If the time of the backup is wrong, wait until"
            + " that time has passed, or set the clock ahead for the restore.");
  }

  /**
   * Copies the snapshots to folders with the same names in another store. Each folder becomes a
   * valid backup that contains only the selected snapshots.
   */
  public void copy(ObjectStore from, ObjectStore to) {
    groupsByFolder()
        .forEach((folder, groups) -> copy(new BackupDirectory(from, folder), groups, to));
  }

  private static void copy(BackupDirectory backup, Set<String> groups, ObjectStore to) {
    var manifest = backup.manifest().withOnly(groups);
    try (var upload = new BackupUpload(to, backup.folder())) {
      upload.put(BackupManifest.FILE, RecordJson.write(manifest));
      for (var file : manifest.files()) {
        backup.readChunks(file, chunk -> upload.append(file, Bytes.wrap(chunk)));
        upload.endFile(file);
      }
      upload.finish();
    }
  }

  /**
   * Verifies the checksums of the snapshots in {@code store}, and returns the snapshots keyed by
   * group name.
   */
  public Map<String, RestoredSnapshot> open(ObjectStore store) {
    var opened = new TreeMap<String, RestoredSnapshot>();
    groupsByFolder()
        .forEach((folder, groups) -> {
          var backup = new BackupDirectory(store, folder);
          var manifest = backup.manifest().withOnly(groups);
          manifest
              .plainGroups()
              .forEach(it -> opened.put(it.name(), RestoredSnapshot.of(backup, it)));
          manifest
              .machineGroups()
              .forEach(it -> opened.put(it.name(), RestoredSnapshot.of(backup, it)));
        });
    return opened;
  }
}
