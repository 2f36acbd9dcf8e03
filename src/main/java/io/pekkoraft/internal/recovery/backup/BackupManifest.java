package io.pekkoraft.internal.recovery.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.NameRule;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.core.common.values.BackupInfoValue;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Says what a backup contains. It is the file {@code manifest.json}.
 *
 * @param format the format version of the data
 * @param time when the backup began, in ISO 8601. For a set of machine snapshots in the archive, it
 *     is when the last snapshot had been copied, so that no snapshot has a later command
 * @param checkpoints one for each event group; none without an event store
 * @param replicas of each group of the placement; 0 if the node ran only plain groups
 * @param cluster whether the placement ran on Pekko Cluster
 * @param missingMachineGroups the machine groups that gave no snapshot; only the archive accepts
 *     that. The list also names the unchanged groups, so that version 0.3.0, which does not know
 *     them, takes their snapshots from older backups instead of regarding them as deleted
 * @param unchangedMachineGroups the machine groups whose current snapshot is in an earlier backup
 *     of the same archive, with the folder of that backup
 * @param machinesAsOf only for such a set: when it began. Its snapshots have all earlier commands
 */
record BackupManifest(
    int format,
    String id,
    String time,
    List<EventGroup> checkpoints,
    int replicas,
    boolean cluster,
    List<PlainGroup> plainGroups,
    @JsonSetter(nulls = Nulls.AS_EMPTY) List<MachineGroup> machineGroups,
    @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> missingMachineGroups,
    @JsonSetter(nulls = Nulls.AS_EMPTY) @JsonInclude(JsonInclude.Include.NON_EMPTY)
        Map<String, String> unchangedMachineGroups,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Instant> machinesAsOf) {

  static final String FILE = "manifest.json";

  private static final NameRule GROUP_NAME = new NameRule("A group name", 128);

  /**
   * An event group. Its folder has the files of a checkpoint, and the file {@code batches} with the
   * batches from there to the instant of the backup.
   *
   * @param position the last of these batches
   * @param lastScrub when the scrub last compared the source with the other replicas
   * @param erasureMark the time of the oldest deletion that the source had not erased from its
   *     files
   */
  record EventGroup(
      BatchPosition position,
      List<StoredFile> files,
      Optional<Instant> lastScrub,
      Optional<Instant> erasureMark) {

    static EventGroup of(Checkpoint checkpoint, BatchPosition position) {
      var source = checkpoint.replica();
      return new EventGroup(position, checkpoint.files(), source.lastScrub(), source.erasureMark());
    }

    long bytes() {
      return files.stream().mapToLong(StoredFile::size).sum();
    }
  }

  /**
   * A group whose file is the content of a snapshot.
   *
   * @param term of the last entry that the snapshot includes
   * @param index of that entry
   * @param local whether all voters ran in one actor system
   */
  record PlainGroup(
      String name, long term, long index, long bytes, List<String> voters, boolean local) {

    PlainGroup {
      GROUP_NAME.require(name);
    }

    String file() {
      return name + ".snapshot";
    }
  }

  /** A machine group, whose file is like that of a {@link PlainGroup}. */
  record MachineGroup(String name, long term, long index, long bytes) {
    MachineGroup {
      GROUP_NAME.require(name);
    }

    String file() {
      return name + ".snapshot";
    }
  }

  BackupManifest {
    Instant.parse(time);
    Objects.checkIndex(checkpoints.size(), Slices.COUNT + 1);
    checkpoints = List.copyOf(checkpoints);
    plainGroups = List.copyOf(plainGroups);
    machineGroups = List.copyOf(machineGroups);
    missingMachineGroups = List.copyOf(missingMachineGroups);
    unchangedMachineGroups = Collections.unmodifiableMap(new TreeMap<>(unchangedMachineGroups));
  }

  int eventGroups() {
    return checkpoints.size();
  }

  static String fileOf(int group, StoredFile file) {
    return Placement.groupName(group) + "/" + file.name();
  }

  /** Whether the manifest has the checksum of a file, so that {@code checksums} needs none. */
  static boolean isOfCheckpoint(String file) {
    return file.contains("/") && !file.endsWith("/batches");
  }

  /** The file with the batches after a group's checkpoint, each after its length (4 bytes). */
  static String batchesOf(int group) {
    return Placement.groupName(group) + "/batches";
  }

  /** A part of the file {@link #batchesOf}. */
  static Bytes encodeBatches(List<Mutations> batches) {
    var size = batches.stream().mapToInt(batch -> Integer.BYTES + batch.size()).sum();
    var buffer = ByteBuffer.allocate(size);
    batches.forEach(batch -> batch.bytes().copyTo(buffer.putInt(batch.size())));
    return Bytes.wrap(buffer.array());
  }

  /** The names of the files of an event group, in the order of the stream. */
  List<String> filesOf(int group) {
    var checkpoint = checkpoints.get(group).files().stream().map(file -> fileOf(group, file));
    return Stream.concat(Stream.of(batchesOf(group)), checkpoint).toList();
  }

  /** The names of the data files, in the order of the stream. */
  List<String> files() {
    return Stream.of(
            IntStream.range(0, eventGroups()).boxed().flatMap(group -> filesOf(group).stream()),
            plainGroups.stream().map(PlainGroup::file),
            machineGroups.stream().map(MachineGroup::file))
        .flatMap(names -> names)
        .toList();
  }

  /** The size of the data files, without the few batches after the checkpoints. */
  long expectedBytes() {
    return checkpoints.stream().mapToLong(EventGroup::bytes).sum()
        + plainGroups.stream().mapToLong(PlainGroup::bytes).sum()
        + machineGroups.stream().mapToLong(MachineGroup::bytes).sum();
  }

  /** The manifest of a backup with nothing but the snapshots of these groups. */
  BackupManifest withOnly(Set<String> groups) {
    var plain = plainGroups.stream().filter(it -> groups.contains(it.name())).toList();
    var machines = machineGroups.stream().filter(it -> groups.contains(it.name())).toList();
    return new BackupManifest(
        format, id, time, List.of(), 0, false, plain, machines, List.of(), Map.of(), machinesAsOf);
  }

  BackupInfo describe(Path directory, long bytes) {
    return describe(hostName() + ":" + directory.toAbsolutePath().normalize(), bytes);
  }

  BackupInfo describe(String location, long bytes) {
    return new BackupInfoValue(
        id,
        Instant.parse(time),
        bytes,
        location,
        eventGroups(),
        plainGroups.stream().map(PlainGroup::name).toList(),
        machineGroups.stream().map(MachineGroup::name).toList());
  }

  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "localhost";
    }
  }

  /**
   * @throws BackupException if this build does not support the format version
   * @throws IllegalArgumentException if the bytes are not a manifest
   */
  static BackupManifest parse(byte[] json) {
    var format = RecordJson.read(json, JsonNode.class).required("format").asInt();
    var refusal = FormatVersions.SUPPORTED.refusal("The backup", format);
    if (refusal.isPresent()) {
      throw new BackupException(BackupException.Reason.REFUSED, refusal.get());
    }
    return RecordJson.read(json, BackupManifest.class);
  }
}
