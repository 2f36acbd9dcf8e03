package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;

/**
 * Chooses the snapshot from which a restore founds each machine group. It is offered backups, the
 * newest first. The first one says which groups existed. An older one only stands in for a group
 * that the newer ones lack, or have in a damaged file. For a group that has not changed, a backup
 * in the archive may refer to the snapshot in an earlier one. Not thread-safe.
 */
public final class SavedMachines {
  private final SortedMap<String, Saved> found = new TreeMap<>();
  private final SortedSet<String> missing = new TreeSet<>();
  private boolean knowsGroups;

  /** The snapshots that were found to be damaged. Thousands of backups may refer to one of them. */
  private final Set<Location> damaged = new HashSet<>();

  private record Location(String folder, String group) {}

  /**
   * The snapshot of a group in a backup.
   *
   * @param time the time of the newest offered backup at which the group still had this state
   */
  record Saved(BackupDirectory backup, BackupManifest.MachineGroup group, Instant time) {}

  /**
   * Takes what is still needed from a backup that may be damaged. Blocks.
   *
   * @return whether each group has a snapshot now
   */
  public boolean offerIfIntact(BackupDirectory backup) {
    return offer(backup, (holder, group) -> holder.isIntact(group.file()));
  }

  /** Like {@link #offerIfIntact}, for the backup whose damage fails the restore anyway. */
  public boolean offerUnchecked(BackupDirectory backup) {
    return offer(backup, (holder, group) -> true);
  }

  /** The groups of a single backup. */
  public static SavedMachines of(BackupDirectory backup) {
    var saved = new SavedMachines();
    saved.offerUnchecked(backup);
    return saved;
  }

  private boolean offer(
      BackupDirectory backup, BiPredicate<BackupDirectory, BackupManifest.MachineGroup> isUsable) {
    var manifest = backup.manifest();
    if (!knowsGroups) {
      knowsGroups = true;
      manifest.machineGroups().forEach(group -> missing.add(group.name()));
      missing.addAll(manifest.missingMachineGroups());
    }
    var folders = new TreeMap<>(manifest.unchangedMachineGroups());
    manifest.machineGroups().forEach(group -> folders.put(group.name(), backup.folder()));
    var time = manifest.machinesAsOf().orElse(Instant.parse(manifest.time()));
    folders.forEach(
        (name, folder) -> {
          var location = new Location(folder, name);
          if (!missing.contains(name) || damaged.contains(location)) {
            return;
          }
          var saved =
              find(backup, location, time).filter(it -> isUsable.test(it.backup(), it.group()));
          if (saved.isPresent()) {
            missing.remove(name);
            found.put(name, saved.get());
          } else {
            damaged.add(location);
          }
        });
    return missing.isEmpty();
  }

  /** Returns empty if the backup that should have the snapshot is incomplete or damaged. */
  private static Optional<Saved> find(BackupDirectory offered, Location location, Instant time) {
    try {
      var holder =
          location.folder().equals(offered.folder())
              ? offered
              : new BackupDirectory(offered.store(), location.folder());
      return holder.manifest().machineGroups().stream()
          .filter(group -> group.name().equals(location.group()))
          .map(group -> new Saved(holder, group, time))
          .findFirst();
    } catch (BackupException e) {
      if (e.reason() != BackupException.Reason.DAMAGED) {
        throw e;
      }
      return Optional.empty();
    }
  }

  Collection<Saved> found() {
    return found.values();
  }

  /** The time of each group's snapshot, by its name. */
  public SortedMap<String, Instant> times() {
    var times = new TreeMap<String, Instant>();
    found.forEach((name, saved) -> times.put(name, saved.time()));
    return times;
  }

  /** The groups that existed, but have no snapshot. */
  public List<String> missing() {
    return List.copyOf(missing);
  }
}
