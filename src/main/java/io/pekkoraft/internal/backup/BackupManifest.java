package io.pekkoraft.internal.backup;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.adminapi.AdminJson;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.FormatVersions;
import io.pekkoraft.internal.common.util.NameRule;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.common.values.BackupInfoValue;
import io.pekkoraft.internal.eventstore.replica.CompressedPage;
import io.pekkoraft.internal.placement.Placement;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Says what a backup contains. It is the file {@code manifest.json}.
 *
 * @param format the format version of the data
 * @param time when the backup began, in ISO 8601
 * @param eventGroups 0 without an event store
 * @param cluster whether the event store ran on Pekko Cluster
 * @param missingMachineGroups the machine groups that gave no snapshot; only the archive accepts
 *     that
 */
record BackupManifest(
    int format,
    String id,
    String time,
    int eventGroups,
    int replicas,
    boolean cluster,
    List<PlainGroup> plainGroups,
    @JsonSetter(nulls = Nulls.AS_EMPTY) List<MachineGroup> machineGroups,
    @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> missingMachineGroups) {

  static final String FILE = "manifest.json";

  private static final NameRule GROUP_NAME = new NameRule("A group name", 128);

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
    Objects.checkIndex(eventGroups, Slices.COUNT + 1);
    plainGroups = List.copyOf(plainGroups);
    machineGroups = List.copyOf(machineGroups);
    missingMachineGroups = List.copyOf(missingMachineGroups);
  }

  /**
   * The file of an event group: compressed pages of keys and values, each after its length (4
   * bytes).
   */
  static String eventGroupFile(int group) {
    return Placement.groupName(group) + ".data";
  }

  /** A page with its length. */
  static Bytes encodePage(CompressedPage page) {
    var content = page.bytes();
    var buffer = ByteBuffer.allocate(Integer.BYTES + content.size()).putInt(content.size());
    content.copyTo(buffer);
    return Bytes.wrap(buffer.array());
  }

  /** The names of the data files, in the order of the stream. */
  List<String> files() {
    return Stream.of(
            IntStream.range(0, eventGroups).mapToObj(BackupManifest::eventGroupFile),
            plainGroups.stream().map(PlainGroup::file),
            machineGroups.stream().map(MachineGroup::file))
        .flatMap(names -> names)
        .toList();
  }

  /**
   * The size of a snapshot's file.
   *
   * @param index counts the files after those of the event groups
   */
  long snapshotBytes(int index) {
    return index < plainGroups.size()
        ? plainGroups.get(index).bytes()
        : machineGroups.get(index - plainGroups.size()).bytes();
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
        eventGroups,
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
    var format = AdminJson.read(json, JsonNode.class).required("format").asInt();
    var refusal = FormatVersions.SUPPORTED.refusal("The backup", format);
    if (refusal.isPresent()) {
      throw new BackupException(BackupException.Reason.REFUSED, refusal.get());
    }
    return AdminJson.read(json, BackupManifest.class);
  }
}
