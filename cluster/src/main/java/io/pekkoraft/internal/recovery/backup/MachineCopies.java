package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.LogIndex;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The snapshots of the machine groups that {@link MachineSnapshots} has copied for one backup,
 * together with the names of the groups that could not be copied. A machine group is a Raft group
 * that runs an application's state machine and that the library places on the cluster nodes.
 *
 * <p>Each snapshot is held in a temporary file, which {@link #close} deletes. This class is not
 * thread-safe.
 */
public final class MachineCopies implements AutoCloseable {
  static final MachineCopies NONE = new MachineCopies(List.of(), new TreeMap<>());

  private final List<MachineSnapshots.Copy> copies;
  private final SortedMap<String, String> missing;

  /**
   * Creates the result of copying the snapshots.
   *
   * @param missing for each group that could not be copied, the reason, keyed by group name
   */
  MachineCopies(List<MachineSnapshots.Copy> copies, SortedMap<String, String> missing) {
    this.copies = copies;
    this.missing = missing;
  }

  List<BackupManifest.MachineGroup> groups() {
    return copies.stream().map(MachineSnapshots.Copy::group).toList();
  }

  /**
   * Returns the format version of a backup with these snapshots. The version can exceed {@code
   * ofCluster}, because the node of a snapshot may learn of a finalized upgrade before this node.
   */
  int formatVersion(int ofCluster) {
    return copies.stream()
        .mapToInt(MachineSnapshots.Copy::formatVersion)
        .reduce(ofCluster, Math::max);
  }

  List<String> missing() {
    return List.copyOf(missing.keySet());
  }

  /**
   * Returns sentences that explain why groups could not be copied, or empty if all groups were
   * copied.
   */
  public Optional<String> problem() {
    return missing.isEmpty() ? Optional.empty() : Optional.of(String.join(" ", missing.values()));
  }

  /**
   * Returns the last log index that each snapshot includes, keyed by group name. The value is empty
   * for a group that could not be copied.
   */
  public SortedMap<String, Optional<LogIndex>> lastIndexes() {
    var indexes = new TreeMap<String, Optional<LogIndex>>();
    groups().forEach(group -> indexes.put(group.name(), Optional.of(LogIndex.of(group.index()))));
    missing().forEach(name -> indexes.put(name, Optional.empty()));
    return indexes;
  }

  void addTo(PendingFiles files) {
    copies.forEach(copy -> files.addLocal(copy.group().file(), copy::read));
  }

  /**
   * Returns the files of a backup that contains only these snapshots and a manifest. The archive
   * (the continuous backup) stores such backups periodically.
   *
   * @param began a time before copying started. The snapshots include all commands that were
   *     committed before this time
   * @param ended the time at which copying finished. The snapshots include no command that was
   *     committed after this time
   * @param unchanged the groups that were not copied because they have not changed, each mapped to
   *     the archive folder that contains its current snapshot
   */
  public BackupFiles files(
      int format, Instant began, Instant ended, Map<String, String> unchanged) {
    var files = new PendingFiles();
    files.add(
        new BackupManifest(
            formatVersion(format),
            UUID.randomUUID().toString(),
            ended.toString(),
            List.of(),
            0,
            false,
            List.of(),
            groups(),
            Stream.concat(missing().stream(), unchanged.keySet().stream()).toList(),
            unchanged,
            Optional.of(began)));
    addTo(files);
    return files;
  }

  @Override
  public void close() {
    copies.forEach(MachineSnapshots.Copy::close);
  }
}
