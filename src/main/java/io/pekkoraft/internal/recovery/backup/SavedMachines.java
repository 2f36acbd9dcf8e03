package io.pekkoraft.internal.recovery.backup;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Chooses the snapshot from which a restore founds each machine group. It is offered backups, the
 * newest first. The first one says which groups existed. An older one only stands in for a group
 * that the newer ones lack, or have in a damaged file. Not thread-safe.
 */
public final class SavedMachines {
  private final SortedMap<String, Saved> found = new TreeMap<>();
  private final SortedSet<String> missing = new TreeSet<>();
  private boolean knowsGroups;

  /** The snapshot of a group in a backup. */
  record Saved(BackupDirectory backup, BackupManifest.MachineGroup group) {
    Instant time() {
      return Instant.parse(backup.manifest().time());
    }
  }

  /**
   * Takes what is still needed from a backup that may be damaged. Blocks.
   *
   * @return whether each group has a snapshot now
   */
  public boolean offerIfIntact(BackupDirectory backup) {
    return offer(backup, group -> backup.isIntact(group.file()));
  }

  /** Like {@link #offerIfIntact}, for the backup whose damage fails the restore anyway. */
  public boolean offerUnchecked(BackupDirectory backup) {
    return offer(backup, group -> true);
  }

  /** The groups of a single backup. */
  static SavedMachines of(BackupDirectory backup) {
    var saved = new SavedMachines();
    saved.offerUnchecked(backup);
    return saved;
  }

  private boolean offer(BackupDirectory backup, Predicate<BackupManifest.MachineGroup> isUsable) {
    var manifest = backup.manifest();
    if (!knowsGroups) {
      knowsGroups = true;
      manifest.machineGroups().forEach(group -> missing.add(group.name()));
      missing.addAll(manifest.missingMachineGroups());
    }
    for (var group : manifest.machineGroups()) {
      if (missing.contains(group.name()) && isUsable.test(group)) {
        missing.remove(group.name());
        found.put(group.name(), new Saved(backup, group));
      }
    }
    return missing.isEmpty();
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
