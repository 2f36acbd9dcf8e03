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
 * Chooses the snapshot from which a restore bootstraps each machine group (a Raft group that runs
 * an application's state machine and that the library places on the cluster nodes).
 *
 * <p>The archive (the continuous backup) contains many backups with such snapshots, and a snapshot
 * may be missing or corrupt in any of them. The caller offers the backups to this class, newest
 * first, until every group has a snapshot. The first backup that is offered determines which groups
 * existed. An older backup is used only for a group whose snapshot is missing or corrupt in the
 * newer backups. For example, if group A had no leader when the newest backup was taken, A is
 * normally restored from the previous backup, and the other groups from the newest.
 *
 * <p>If a group has not changed, a backup in the archive may refer to the snapshot in an earlier
 * backup instead of containing a copy. This class follows such references. It is not thread-safe.
 */
public final class SavedMachines {
  private final SortedMap<String, Saved> found = new TreeMap<>();
  private final SortedSet<String> missing = new TreeSet<>();
  private boolean knowsGroups;

  /**
   * The snapshots that were found to be corrupt or missing. They are remembered to avoid checking
   * them again, because thousands of backups may refer to the same snapshot.
   */
  private final Set<Location> damaged = new HashSet<>();

  private record Location(String folder, String group) {}

  /**
   * The snapshot that was chosen for a group.
   *
   * @param backup the backup that contains the snapshot file
   * @param time the start time of the offered backup that contains the snapshot or refers to it.
   *     The snapshot includes all commands that were committed before that time, even if the file
   *     is older
   */
  record Saved(BackupDirectory backup, BackupManifest.MachineGroup group, Instant time) {}

  /**
   * Uses {@code backup} for the groups that have no snapshot yet. Each snapshot is verified first,
   * and is skipped if it is corrupt. This method blocks.
   *
   * @return true if every group now has a snapshot
   */
  public boolean offerIfIntact(BackupDirectory backup) {
    return offer(backup, (holder, group) -> holder.isIntact(group.file()));
  }

  /**
   * Works like {@link #offerIfIntact}, but does not verify the snapshot files. Use this method for
   * the full backup from which the restore starts. If a snapshot that is chosen from that backup is
   * corrupt, the restore fails when it reads the file.
   */
  public boolean offerUnchecked(BackupDirectory backup) {
    return offer(backup, (holder, group) -> true);
  }

  /** Returns the snapshots of the machine groups in a single backup, without verifying them. */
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
    folders.forEach((name, folder) -> {
      var location = new Location(folder, name);
      if (!missing.contains(name) || damaged.contains(location)) {
        return;
      }
      var saved = find(backup, location, time).filter(it -> isUsable.test(it.backup(), it.group()));
      if (saved.isPresent()) {
        missing.remove(name);
        found.put(name, saved.get());
      } else {
        damaged.add(location);
      }
    });
    return missing.isEmpty();
  }

  /**
   * Looks up the snapshot at {@code location}, which is either in the offered backup or in an
   * earlier backup to which it refers. Returns empty if the backup that should contain the snapshot
   * is found to be incomplete or corrupt when it is opened.
   */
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

  /**
   * Returns, by group name, the start time of the offered backup that provided the group's
   * snapshot.
   */
  public SortedMap<String, Instant> times() {
    var times = new TreeMap<String, Instant>();
    found.forEach((name, saved) -> times.put(name, saved.time()));
    return times;
  }

  /** Returns the names of the groups that existed but for which no snapshot has been found. */
  public List<String> missing() {
    return List.copyOf(missing);
  }
}
