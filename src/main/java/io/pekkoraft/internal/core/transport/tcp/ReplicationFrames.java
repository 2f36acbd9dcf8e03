package io.pekkoraft.internal.core.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import java.nio.charset.StandardCharsets;

/**
 * Writes and reads the frame content of {@link AppendEntries} and {@link AppendAccepted} messages
 * for the TCP transport. These are the most frequent messages, so {@link FrameFormat} normally has
 * them written directly into the frame's buffer instead of using the general serializer. The format
 * that belongs to a frame type never changes; a new format requires a new frame type.
 */
final class ReplicationFrames {
  static final int APPEND_ENTRIES = 101;
  static final int APPEND_ACCEPTED = 102;

  /**
   * The maximum size of all fields together, except the entries and the names of the group and the
   * peers.
   */
  private static final int MAX_FIXED_FIELDS_BYTES = 128;

  private ReplicationFrames() {}

  /** The frame type for a message, or 0 if this class has no format for the message. */
  static int type(NodeMessage message) {
    if (message instanceof PeerDelivery delivery) {
      if (delivery.message() instanceof AppendEntries) {
        return APPEND_ENTRIES;
      }
      if (delivery.message() instanceof AppendAccepted) {
        return APPEND_ACCEPTED;
      }
    }
    return 0;
  }

  /** The approximate number of bytes that {@link #write} writes for a delivery. */
  static int estimatedSize(PeerDelivery delivery) {
    var entryBytes =
        delivery.message() instanceof AppendEntries append ? append.entries().packed().size() : 0;
    return MAX_FIXED_FIELDS_BYTES
        + entryBytes
        + delivery.group().length()
        + delivery.sender().value().length()
        + delivery.to().value().length();
  }

  static void write(PeerDelivery delivery, ByteBuf out) {
    writeName(delivery.group(), out);
    writeName(delivery.sender().value(), out);
    writeName(delivery.to().value(), out);
    out.writeLong(delivery.envelope().group().value());
    out.writeLong(delivery.message().term().value());
    if (delivery.message() instanceof AppendEntries append) {
      out.writeLong(append.previous().term().value());
      out.writeLong(append.previous().index().value());
      out.writeLong(append.commitIndex().value());
      out.writeLong(append.round());
      out.writeLong(append.leaseNanos());
      var entries = append.entries().packed();
      out.writeBytes(entries.array(), entries.offset(), entries.size());
    } else if (delivery.message() instanceof AppendAccepted accepted) {
      out.writeLong(accepted.matchIndex().value());
      out.writeLong(accepted.round());
      out.writeLong(accepted.incarnation().value());
      out.writeInt(accepted.machineVersion());
    }
  }

  /**
   * Reads the content of a frame.
   *
   * @param type {@link #APPEND_ENTRIES} or {@link #APPEND_ACCEPTED}
   * @param from the address of the node that sent the frame
   * @throws RuntimeException when the content is malformed
   */
  static PeerDelivery read(int type, String from, ByteBuf in) {
    var group = readName(in);
    var sender = PeerId.of(readName(in));
    var to = PeerId.of(readName(in));
    var groupId = GroupId.of(in.readLong());
    var term = Term.of(in.readLong());
    var message =
        type == APPEND_ENTRIES
            ? readAppendEntries(sender, term, in)
            : readAppendAccepted(sender, term, in);
    return new PeerDelivery(from, group, sender, to, new PeerEnvelope(groupId, message));
  }

  private static PeerMessage readAppendEntries(PeerId sender, Term term, ByteBuf in) {
    var previous = new LogPosition(Term.of(in.readLong()), LogIndex.of(in.readLong()));
    var commitIndex = LogIndex.of(in.readLong());
    var round = in.readLong();
    var leaseNanos = in.readLong();
    var entries = EntryBatch.unpack(Bytes.wrap(ByteBufUtil.getBytes(in)));
    return new AppendEntries(sender, term, previous, entries, commitIndex, round, leaseNanos);
  }

  private static PeerMessage readAppendAccepted(PeerId sender, Term term, ByteBuf in) {
    return new AppendAccepted(
        sender,
        term,
        LogIndex.of(in.readLong()),
        in.readLong(),
        Incarnation.of(in.readLong()),
        in.readInt());
  }

  private static void writeName(String name, ByteBuf out) {
    var bytes = name.getBytes(StandardCharsets.UTF_8);
    out.writeShort(bytes.length).writeBytes(bytes);
  }

  private static String readName(ByteBuf in) {
    return in.readCharSequence(in.readUnsignedShort(), StandardCharsets.UTF_8).toString();
  }
}
