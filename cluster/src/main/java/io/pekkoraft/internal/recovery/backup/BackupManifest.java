package io.pekkoraft.internal.recovery.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.NameRule;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.core.common.values.BackupInfoValue;
import io.pekkoraft.internal.core.common.values.RecordJson;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Describes the contents of a backup. The manifest is stored as the file {@code manifest.json}.
 *
 * <p>A backup can contain three kinds of groups: event groups, which hold the data of the event
 * store (the replicated journal); machine groups, which run the state machines of {@code
 * ClusterRaft}; and plain groups, whose peers the application spawns itself. The archive (the
 * continuous backup) also uses this format for <em>snapshot sets</em>, which contain only snapshots
 * of machine groups.
 *
 * @param format the format version of the data
 * @param time the time at which the backup started, in ISO 8601. For a snapshot set, it is the time
 *     at which the last snapshot had been copied, so that no snapshot includes a later command
 * @param checkpoints one entry for each event group; empty if the backup does not contain the event
 *     store
 * @param replicas the number of replicas that each event group and machine group should have; 0 if
 *     the node ran only plain groups, and in a snapshot set
 * @param cluster whether the event groups and machine groups ran on Pekko Cluster; false in a
 *     snapshot set
 * @param missingMachineGroups the machine groups that exist but have no snapshot in this backup,
 *     which is tolerated only in the archive. A restore looks for their snapshots in older backups.
 *     The list contains the groups from which no snapshot could be obtained. It also repeats the
 *     groups in {@code unchangedMachineGroups}, because a restore regards a group as deleted if it
 *     is neither in this list nor in {@code machineGroups}
 * @param unchangedMachineGroups the machine groups whose current snapshot is in an earlier backup
 *     of the same archive, each mapped to the folder of that backup
 * @param machinesAsOf present only for a snapshot set: the time at which work on the set started.
 *     The snapshots include all commands from before this time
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
   * Describes the backup of one event group. The group's folder contains the files of a database
   * checkpoint of one replica (a point-in-time copy of the replica's RocksDB files), and the file
   * {@code batches} with the batches of writes from that checkpoint up to the instant of the
   * backup.
   *
   * @param position identifies the last batch that the backup includes, within the sequence of all
   *     batches that the group has applied
   * @param lastScrub the start time of the last scrub (the background check for corrupt data) that
   *     found all data of the copied replica correct
   * @param erasureMark the time of the oldest deletion whose data may still be in the checkpoint,
   *     or a time in the far future if the time of that deletion is unknown. A deletion at first
   *     only hides the data, and the replica erases the bytes from its files later
   */
  record EventGroup(
      SavedPosition position,
      List<CheckpointFile> files,
      Optional<Instant> lastScrub,
      Optional<Instant> erasureMark) {

    long bytes() {
      return files.stream().mapToLong(CheckpointFile::size).sum();
    }
  }

  /**
   * A file of an event group's checkpoint.
   *
   * @param checksum the CRC-32C of the whole file
   */
  record CheckpointFile(String name, long size, int checksum) {
    private static final Pattern NAME = Pattern.compile("CURRENT|MANIFEST-\\d+|\\d+\\.sst");

    CheckpointFile {
      // A name from a stored manifest must not refer to a path outside the group's folder.
      if (!NAME.matcher(name).matches() || size < 0) {
        throw new IllegalArgumentException(
            "The name or size of a database file is invalid: ["
                + name
                + "] of "
                + size
                + " bytes.");
      }
    }
  }

  /**
   * Describes the backup of a plain group, whose peers the application spawns itself. The group's
   * file contains the content of a snapshot.
   *
   * @param term the term of the last log entry that the snapshot includes
   * @param index the index of the last log entry that the snapshot includes
   * @param local whether all voters ran in the same actor system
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

  /**
   * Describes the backup of a machine group. As for a {@link PlainGroup}, the group's file contains
   * the content of a snapshot.
   */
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

  static String fileOf(int group, String file) {
    return Placement.groupName(group) + "/" + file;
  }

  /**
   * Returns true if the file belongs to a database checkpoint. The checksum of such a file is in
   * the manifest. The checksums of the other data files are in a separate file of the backup, named
   * {@code checksums}.
   */
  static boolean isOfCheckpoint(String file) {
    return file.contains("/") && !file.endsWith("/batches");
  }

  /**
   * Returns the name of the file that contains the batches after an event group's checkpoint. In
   * that file, each batch is preceded by its length (4 bytes).
   */
  static String batchesOf(int group) {
    return Placement.groupName(group) + "/batches";
  }

  /**
   * Returns the names of an event group's files, in the order in which a {@link BackupStream} sends
   * them.
   */
  List<String> filesOf(int group) {
    var checkpoint =
        checkpoints.get(group).files().stream().map(file -> fileOf(group, file.name()));
    return Stream.concat(Stream.of(batchesOf(group)), checkpoint).toList();
  }

  /**
   * Returns the names of all data files, in the order in which a {@link BackupStream} sends them.
   */
  List<String> files() {
    return Stream.of(
            IntStream.range(0, eventGroups()).boxed().flatMap(group -> filesOf(group).stream()),
            plainGroups.stream().map(PlainGroup::file),
            machineGroups.stream().map(MachineGroup::file))
        .flatMap(names -> names)
        .toList();
  }

  /**
   * Returns the total size of the data files, excluding the few batches that follow the
   * checkpoints.
   */
  long expectedBytes() {
    return checkpoints.stream().mapToLong(EventGroup::bytes).sum()
        + plainGroups.stream().mapToLong(PlainGroup::bytes).sum()
        + machineGroups.stream().mapToLong(MachineGroup::bytes).sum();
  }

  /**
   * Returns the manifest for a backup that contains only the snapshots of the given plain groups
   * and machine groups.
   */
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
   * Parses a manifest from its JSON form.
   *
   * @throws BackupException if this version of the library does not support the backup's format
   *     version
   * @throws IllegalArgumentException if the bytes are not a valid manifest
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
