package io.pekkoraft.internal.backup;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.adminapi.AdminJson;
import io.pekkoraft.internal.common.util.Bytes;
import java.time.Instant;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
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

  /**
   * @param index into {@link #groups}
   */
  Bytes read(int index, long offset) {
    return copies.get(index).read(offset);
  }

  /** The files of a backup that has nothing but these snapshots, by their names. */
  public Map<String, Iterator<Bytes>> files(int format, Instant time) {
    var manifest =
        new BackupManifest(
            format,
            UUID.randomUUID().toString(),
            time.toString(),
            0,
            0,
            false,
            List.of(),
            groups(),
            missing());
    var files = new LinkedHashMap<String, Iterator<Bytes>>();
    files.put(BackupManifest.FILE, List.of(Bytes.wrap(AdminJson.write(manifest))).iterator());
    for (var copy : copies) {
      var offset = new AtomicLong();
      files.put(
          copy.group().file(),
          Stream.generate(() -> copy.read(offset.get()))
              .takeWhile(chunk -> offset.getAndAdd(chunk.size()) < copy.group().bytes())
              .iterator());
    }
    return files;
  }

  @Override
  public void close() {
    copies.forEach(MachineSnapshots.Copy::close);
  }
}
