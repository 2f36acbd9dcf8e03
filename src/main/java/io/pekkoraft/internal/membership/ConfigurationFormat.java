package io.pekkoraft.internal.membership;

import io.pekkoraft.Bytes;
import io.pekkoraft.Configuration;
import io.pekkoraft.GroupId;
import io.pekkoraft.Incarnation;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.VersionedConfiguration;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The binary format of a configuration in log entries and snapshots, on disk and on the wire. Every
 * change of the format needs a new format version. Below, {@code group:8} is a field of 8 bytes,
 * and {@code id*} is any number of ids.
 *
 * <pre>
 *   in a snapshot  group:8 versioned
 *   versioned      log-index:8 configuration
 *   configuration  format-version:1 voters outgoing learners incarnations
 *   voters         count:1 id*     (likewise outgoing and learners)
 *   incarnations   count:1 (id incarnation:8)*
 *   id             size:1 ASCII
 * </pre>
 */
public final class ConfigurationFormat {
  private static final byte VERSION = 1;

  private ConfigurationFormat() {}

  /** Encodes the group and its configuration for a snapshot. */
  public static Bytes encode(GroupId group, VersionedConfiguration versioned) {
    var configuration = encode(versioned);
    var out = ByteBuffer.allocate(Long.BYTES + configuration.size());
    return Bytes.wrap(out.putLong(group.value()).put(configuration.buffer()).array());
  }

  public static Bytes encode(VersionedConfiguration versioned) {
    var configuration = versioned.configuration();
    var out = ByteBuffer.allocate(Long.BYTES + size(configuration));
    write(configuration, out.putLong(versioned.version().value()));
    return Bytes.wrap(out.array());
  }

  public static Bytes encode(Configuration configuration) {
    var out = ByteBuffer.allocate(size(configuration));
    write(configuration, out);
    return Bytes.wrap(out.array());
  }

  private static int size(Configuration configuration) {
    return 1
        + size(configuration.voters())
        + size(configuration.outgoing())
        + size(configuration.learners())
        + size(PeerId.sorted(configuration.incarnations().keySet()))
        + configuration.incarnations().size() * Long.BYTES;
  }

  private static int size(SortedSet<PeerId> peers) {
    return 1 + peers.stream().mapToInt(peer -> 1 + peer.value().length()).sum();
  }

  private static void write(Configuration configuration, ByteBuffer out) {
    out.put(VERSION);
    write(configuration.voters(), out);
    write(configuration.outgoing(), out);
    write(configuration.learners(), out);
    out.put((byte) configuration.incarnations().size());
    configuration
        .incarnations()
        .forEach(
            (peer, incarnation) -> {
              write(peer, out);
              out.putLong(incarnation.value());
            });
  }

  private static void write(SortedSet<PeerId> peers, ByteBuffer out) {
    out.put((byte) peers.size());
    peers.forEach(peer -> write(peer, out));
  }

  private static void write(PeerId peer, ByteBuffer out) {
    var id = peer.value().getBytes(StandardCharsets.US_ASCII);
    out.put((byte) id.length).put(id);
  }

  /**
   * Decodes the result of {@link #encode(GroupId, VersionedConfiguration)}.
   *
   * @param group the group that the snapshot must belong to
   * @throws IllegalArgumentException when the snapshot belongs to another group, or the bytes are
   *     not a configuration
   */
  public static VersionedConfiguration decode(GroupId group, Bytes encoded) {
    if (encoded.size() < Long.BYTES) {
      throw new IllegalArgumentException(
          "The snapshot's configuration is truncated: it has only " + encoded.size() + " bytes.");
    }
    var snapshotGroup = GroupId.of(encoded.buffer().getLong());
    if (!snapshotGroup.equals(group)) {
      throw new IllegalArgumentException(
          "The snapshot belongs to group "
              + snapshotGroup
              + ", but this peer belongs to group "
              + group
              + ".");
    }
    return decodeVersioned(
        new Bytes(encoded.array(), encoded.offset() + Long.BYTES, encoded.size() - Long.BYTES));
  }

  /**
   * Decodes the result of {@link #encode(VersionedConfiguration)}.
   *
   * @throws IllegalArgumentException when the bytes are not a configuration with its version
   */
  public static VersionedConfiguration decodeVersioned(Bytes encoded) {
    try {
      var in = encoded.buffer();
      return new VersionedConfiguration(LogIndex.of(in.getLong()), read(in));
    } catch (BufferUnderflowException e) {
      throw truncated(encoded, e);
    }
  }

  /**
   * Decodes the result of {@link #encode(Configuration)}.
   *
   * @throws IllegalArgumentException when the bytes are not a configuration
   */
  public static Configuration decode(Bytes encoded) {
    try {
      return read(encoded.buffer());
    } catch (BufferUnderflowException e) {
      throw truncated(encoded, e);
    }
  }

  private static IllegalArgumentException truncated(Bytes encoded, BufferUnderflowException e) {
    return new IllegalArgumentException(
        "The configuration is truncated: it has only " + encoded.size() + " bytes.", e);
  }

  private static Configuration read(ByteBuffer in) {
    var version = in.get();
    if (version != VERSION) {
      throw new IllegalArgumentException(
          "The configuration has the format version "
              + version
              + ", but this peer supports only "
              + VERSION
              + ". If a newer version of Pekko Raft wrote it, run this peer with that version.");
    }
    var configuration =
        new Configuration(readPeers(in), readPeers(in), readPeers(in), readIncarnations(in));
    if (in.hasRemaining()) {
      throw new IllegalArgumentException(
          "The configuration is followed by " + in.remaining() + " unexpected bytes.");
    }
    return configuration;
  }

  private static SortedSet<PeerId> readPeers(ByteBuffer in) {
    var peers = new TreeSet<PeerId>();
    var count = in.get();
    for (var i = 0; i < count; i++) {
      var peer = readPeer(in);
      if (!peers.add(peer)) {
        throw duplicate(peer);
      }
    }
    return peers;
  }

  private static SortedMap<PeerId, Incarnation> readIncarnations(ByteBuffer in) {
    var incarnations = new TreeMap<PeerId, Incarnation>();
    var count = in.get();
    for (var i = 0; i < count; i++) {
      var peer = readPeer(in);
      if (incarnations.put(peer, Incarnation.of(in.getLong())) != null) {
        throw duplicate(peer);
      }
    }
    return incarnations;
  }

  private static IllegalArgumentException duplicate(PeerId peer) {
    return new IllegalArgumentException("The configuration contains peer " + peer + " twice.");
  }

  private static PeerId readPeer(ByteBuffer in) {
    var id = new byte[Byte.toUnsignedInt(in.get())];
    in.get(id);
    return PeerId.of(new String(id, StandardCharsets.US_ASCII));
  }
}
