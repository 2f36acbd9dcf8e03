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

/** The snapshots of the machine groups that one backup has taken. Not thread-safe. */
public final class MachineCopies implements AutoCloseable {
  static final MachineCopies NONE = new MachineCopies(List.of(), new TreeMap<>());

  private final List<MachineSnapshots.Copy> copies;
  private final SortedMap<String, String> missing;

  /**
   * @param missing why a group has no copy, by its name
   */
  MachineCopies(List<MachineSnapshots.Copy> copies, SortedMap<String, String> missing) {
    this.copies = copies;
    this.missing = missing;
  }

  List<BackupManifest.MachineGroup> groups() {
    return copies.stream().map(MachineSnapshots.Copy::group).toList();
  }

  List<String> missing() {
    return List.copyOf(missing.keySet());
  }

  /** Why groups are missing, as sentences; empty if none is. */
  public Optional<String> problem() {
    return missing.isEmpty() ? Optional.empty() : Optional.of(String.join(" ", missing.values()));
  }

  /** The last index in each snapshot; empty for a group that is missing. */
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
   * The files of a backup that has nothing but these snapshots.
   *
   * @param began the snapshots have all commands before this time
   * @param ended the snapshots have no command after this time
   * @param unchanged the groups that were not copied, with the folders of their current snapshots
   */
  public BackupFiles files(
      int format, Instant began, Instant ended, Map<String, String> unchanged) {
    var files = new PendingFiles();
    files.add(
        new BackupManifest(
            format,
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
