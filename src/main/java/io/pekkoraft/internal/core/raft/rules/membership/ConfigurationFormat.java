package io.pekkoraft.internal.core.raft.rules.membership;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonFormat.Shape;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.CborFormat;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Encodes and decodes a group's {@link Configuration} (its voters and learners) for log entries and
 * snapshots. The same CBOR format is used on disk and between nodes.
 */
public final class ConfigurationFormat {
  private static final CborFormat<Members> ENTRY =
      new CborFormat<>("configuration", 2, Members.class);
  private static final CborFormat<InSnapshot> SNAPSHOT =
      new CborFormat<>("snapshot's configuration", 2, InSnapshot.class);

  @JsonFormat(shape = Shape.ARRAY)
  private record Members(
      List<String> voters,
      List<String> outgoing,
      List<String> learners,
      SortedMap<String, Long> incarnations) {}

  @JsonFormat(shape = Shape.ARRAY)
  private record InSnapshot(long group, long index, Members members) {}

  private ConfigurationFormat() {}

  public static Bytes encode(Configuration configuration) {
    return Bytes.wrap(ENTRY.encode(members(configuration)));
  }

  /** Encodes a group's id and its configuration for a snapshot. */
  public static Bytes encode(GroupId group, VersionedConfiguration versioned) {
    var members = members(versioned.configuration());
    return Bytes.wrap(
        SNAPSHOT.encode(new InSnapshot(group.value(), versioned.version().value(), members)));
  }

  /**
   * Decodes the result of {@link #encode(Configuration)}.
   *
   * @throws IllegalArgumentException when the bytes are not a configuration
   */
  public static Configuration decode(Bytes encoded) {
    return configuration(ENTRY.decode(encoded.array(), encoded.offset(), encoded.size()));
  }

  /**
   * Decodes the result of {@link #encode(GroupId, VersionedConfiguration)}.
   *
   * @param group the group that the snapshot must belong to
   * @throws IllegalArgumentException when the snapshot belongs to another group, or the bytes are
   *     not a configuration
   */
  public static VersionedConfiguration decode(GroupId group, Bytes encoded) {
    var stored = SNAPSHOT.decode(encoded.array(), encoded.offset(), encoded.size());
    if (stored.group() != group.value()) {
      throw new IllegalArgumentException(
          "The snapshot belongs to group "
              + GroupId.of(stored.group())
              + ", but this peer belongs to group "
              + group
              + ".");
    }
    return new VersionedConfiguration(LogIndex.of(stored.index()), configuration(stored.members()));
  }

  /** Returns the group in a result of {@link #encode(GroupId, VersionedConfiguration)}. */
  public static GroupId groupOf(Bytes encoded) {
    return GroupId.of(SNAPSHOT.decode(encoded.array(), encoded.offset(), encoded.size()).group());
  }

  private static Members members(Configuration from) {
    var incarnations = new TreeMap<String, Long>();
    from.incarnations().forEach((peer, its) -> incarnations.put(peer.value(), its.value()));
    return new Members(
        ids(from.voters()), ids(from.outgoing()), ids(from.learners()), incarnations);
  }

  private static List<String> ids(SortedSet<PeerId> peers) {
    return peers.stream().map(PeerId::value).toList();
  }

  private static Configuration configuration(Members from) {
    var incarnations = new TreeMap<PeerId, Incarnation>();
    from.incarnations().forEach((id, its) -> incarnations.put(PeerId.of(id), Incarnation.of(its)));
    return new Configuration(
        peers(from.voters()), peers(from.outgoing()), peers(from.learners()), incarnations);
  }

  private static SortedSet<PeerId> peers(List<String> ids) {
    var peers = new TreeSet<PeerId>();
    for (var id : ids) {
      if (!peers.add(PeerId.of(id))) {
        throw ENTRY.malformed("contains peer " + id + " twice");
      }
    }
    return peers;
  }
}
