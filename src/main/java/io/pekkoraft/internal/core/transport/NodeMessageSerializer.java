package io.pekkoraft.internal.core.transport;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.pekko.LibraryExtensions;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.serialization.ManifestSerializer;
import io.pekkoraft.internal.core.raft.serialization.RaftSerializer;
import io.pekkoraft.internal.core.transport.NodeMessage.ClientRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.CoalescedMessages;
import io.pekkoraft.internal.core.transport.NodeMessage.NodeLeaving;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerAnnouncement;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.core.transport.NodeMessage.Ping;
import io.pekkoraft.internal.core.transport.NodeMessage.Pong;
import io.pekkoraft.internal.core.transport.NodeMessage.Relayed;
import io.pekkoraft.internal.core.transport.NodeMessage.Reply;
import io.pekkoraft.internal.core.transport.NodeMessage.RequestId;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceRequest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.NotSerializableException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * Serializes the {@link NodeMessage}s that nodes exchange. The TCP transport uses this serializer
 * for all messages that have no specialized frame format.
 *
 * <p>The fields of a message are written in order with a {@link DataOutputStream}. If the message
 * encloses a Raft message from one peer (group member) to another, the enclosed message is written
 * by {@link RaftSerializer}. The format that belongs to a manifest never changes; a new format
 * requires a new manifest.
 */
public final class NodeMessageSerializer extends ManifestSerializer {
  private static final String PEER_DELIVERY = "peer-delivery/1";
  private static final String COALESCED_MESSAGES = "coalesced-messages/1";
  private static final String CLIENT_REQUEST = "client-request/1";
  private static final String SERVICE_REQUEST = "service-request/1";
  private static final String REPLY = "reply/1";
  private static final String PING = "ping/1";
  private static final String PONG = "pong/1";
  private static final String NODE_LEAVING = "node-leaving/1";
  private static final String PEER_ANNOUNCEMENT = "peer-announcement/1";
  private static final String RELAYED = "relayed/1";
  private static final String SERVICE_MESSAGE = "service-message/1";

  private static final Map<Class<?>, String> MANIFESTS =
      Map.ofEntries(
          Map.entry(PeerDelivery.class, PEER_DELIVERY),
          Map.entry(CoalescedMessages.class, COALESCED_MESSAGES),
          Map.entry(ClientRequest.class, CLIENT_REQUEST),
          Map.entry(ServiceRequest.class, SERVICE_REQUEST),
          Map.entry(Reply.class, REPLY),
          Map.entry(Ping.class, PING),
          Map.entry(Pong.class, PONG),
          Map.entry(NodeLeaving.class, NODE_LEAVING),
          Map.entry(PeerAnnouncement.class, PEER_ANNOUNCEMENT),
          Map.entry(Relayed.class, RELAYED),
          Map.entry(ServiceMessage.class, SERVICE_MESSAGE));

  /**
   * All manifests, in the order of their frame types in the TCP transport. The frame type of a
   * manifest is its position in this list, counted from 1, so new manifests must be added at the
   * end.
   */
  public static final List<String> MANIFESTS_BY_FRAME_TYPE =
      List.of(
          PEER_DELIVERY,
          COALESCED_MESSAGES,
          CLIENT_REQUEST,
          SERVICE_REQUEST,
          REPLY,
          PING,
          PONG,
          NODE_LEAVING,
          PEER_ANNOUNCEMENT,
          RELAYED,
          SERVICE_MESSAGE);

  private final RaftSerializer peerMessageSerializer;

  public NodeMessageSerializer(ExtendedActorSystem system) {
    super(system, MANIFESTS);
    peerMessageSerializer = new RaftSerializer(system);
    // Check that the application has not removed the library's entries from Pekko's
    // library-extensions settings. The library's logging filter normally runs this check when the
    // actor system starts, but an application may replace that filter. Repeat the check here,
    // because every node loads its serializers before it joins a cluster.
    LibraryExtensions.require(system.settings().config());
  }

  @Override
  protected byte[] write(Object object) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var out = new DataOutputStream(bytes);
    var message = (NodeMessage) object;
    out.writeUTF(message.from());
    write(message, out);
    return bytes.toByteArray();
  }

  private void write(NodeMessage message, DataOutputStream out) throws IOException {
    switch (message) {
      case PeerDelivery delivery -> {
        writeHeader(delivery, out);
        out.write(peerMessageSerializer.toBinary(delivery.message()));
      }
      case CoalescedMessages coalescedMessages -> writeDeliveries(coalescedMessages, out);
      case ClientRequest clientRequest -> {
        writeId(clientRequest.id(), out);
        out.writeUTF(clientRequest.group());
        out.writeLong(clientRequest.groupId().value());
        out.writeLong(clientRequest.deletedGroupId().value());
        out.writeUTF(clientRequest.to().value());
        out.writeLong(clientRequest.timeoutMillis());
        out.write(clientRequest.request());
      }
      case ServiceRequest serviceRequest -> {
        writeId(serviceRequest.id(), out);
        out.writeUTF(serviceRequest.service());
        out.writeLong(serviceRequest.timeoutMillis());
        out.write(serviceRequest.content());
      }
      case ServiceMessage serviceMessage -> {
        out.writeUTF(serviceMessage.service());
        out.write(serviceMessage.content());
      }
      case Reply reply -> {
        writeId(reply.id(), out);
        out.write(reply.content());
      }
      case Ping ping -> {
        out.writeLong(ping.uid());
        out.writeLong(ping.sentAt());
      }
      case Pong pong -> {
        out.writeLong(pong.uid());
        out.writeLong(pong.sentAt());
      }
      case NodeLeaving nodeLeaving -> out.writeLong(nodeLeaving.uid());
      case PeerAnnouncement peerAnnouncement -> {
        out.writeUTF(peerAnnouncement.group());
        out.writeUTF(peerAnnouncement.peer().value());
      }
      case Relayed relayed -> {
        out.writeUTF(relayed.to());
        out.writeInt(relayed.bytes());
        out.writeUTF(manifest(relayed.message()));
        out.writeUTF(relayed.message().from());
        write(relayed.message(), out);
      }
    }
  }

  private static void writeId(RequestId id, DataOutputStream out) throws IOException {
    out.writeLong(id.requesterUid());
    out.writeLong(id.number());
  }

  private void writeHeader(PeerDelivery delivery, DataOutputStream out) throws IOException {
    out.writeUTF(delivery.group());
    out.writeUTF(delivery.sender().value());
    out.writeUTF(delivery.to().value());
    out.writeLong(delivery.envelope().group().value());
    out.writeUTF(peerMessageSerializer.manifest(delivery.message()));
  }

  private void writeDeliveries(CoalescedMessages coalescedMessages, DataOutputStream out)
      throws IOException {
    out.writeInt(coalescedMessages.deliveries().size());
    for (var delivery : coalescedMessages.deliveries()) {
      writeHeader(delivery, out);
      var message = peerMessageSerializer.toBinary(delivery.message());
      out.writeInt(message.length);
      out.write(message);
    }
  }

  @Override
  protected Object read(byte[] bytes, String manifest) throws IOException {
    var in = new DataInputStream(new ByteArrayInputStream(bytes));
    return read(manifest, in.readUTF(), in);
  }

  private NodeMessage read(String manifest, String from, DataInputStream in) throws IOException {
    return switch (manifest) {
      case PEER_DELIVERY ->
          new PeerDelivery(from, in.readUTF(), readPeerId(in), readPeerId(in), readEnvelope(in));
      case COALESCED_MESSAGES -> readDeliveries(from, in);
      case CLIENT_REQUEST ->
          new ClientRequest(
              from,
              readId(in),
              in.readUTF(),
              GroupId.of(in.readLong()),
              GroupId.of(in.readLong()),
              readPeerId(in),
              in.readLong(),
              readRest(in));
      case SERVICE_REQUEST ->
          new ServiceRequest(from, readId(in), in.readUTF(), in.readLong(), readRest(in));
      case SERVICE_MESSAGE -> new ServiceMessage(from, in.readUTF(), readRest(in));
      case REPLY -> new Reply(from, readId(in), readRest(in));
      case PING -> new Ping(from, in.readLong(), in.readLong());
      case PONG -> new Pong(from, in.readLong(), in.readLong());
      case NODE_LEAVING -> new NodeLeaving(from, in.readLong());
      case PEER_ANNOUNCEMENT -> new PeerAnnouncement(from, in.readUTF(), readPeerId(in));
      case RELAYED -> new Relayed(from, in.readUTF(), in.readInt(), readRelayedMessage(in));
      default ->
          throw new NotSerializableException(
              "Unknown manifest \""
                  + PrintableText.line(manifest)
                  + "\". If the other node has a newer version, upgrade this node too.");
    };
  }

  private NodeMessage readRelayedMessage(DataInputStream in) throws IOException {
    var manifest = in.readUTF();
    if (manifest.equals(RELAYED)) {
      throw new NotSerializableException("A message must not be relayed twice.");
    }
    return read(manifest, in.readUTF(), in);
  }

  private CoalescedMessages readDeliveries(String from, DataInputStream in) throws IOException {
    var deliveries = new ArrayList<PeerDelivery>();
    for (var remaining = in.readInt(); remaining > 0; remaining--) {
      deliveries.add(
          new PeerDelivery(
              from, in.readUTF(), readPeerId(in), readPeerId(in), readLengthPrefixedEnvelope(in)));
    }
    return new CoalescedMessages(from, deliveries);
  }

  private PeerEnvelope readLengthPrefixedEnvelope(DataInputStream in) throws IOException {
    var group = GroupId.of(in.readLong());
    var manifest = in.readUTF();
    var size = in.readInt();
    // readNBytes allocates memory as it reads, so a corrupt size cannot exhaust the heap.
    var bytes = in.readNBytes(size);
    if (bytes.length < size) {
      throw new EOFException(
          "A coalesced message should have " + size + " bytes, but has only " + bytes.length + ".");
    }
    return new PeerEnvelope(group, readPeerMessage(manifest, bytes));
  }

  /**
   * Reads the remaining bytes of a message. This method avoids {@code readAllBytes}, which would
   * allocate a buffer of at least 8 KiB for each message.
   */
  private static byte[] readRest(DataInputStream in) throws IOException {
    var rest = new byte[in.available()];
    in.readFully(rest);
    return rest;
  }

  private static RequestId readId(DataInputStream in) throws IOException {
    return new RequestId(in.readLong(), in.readLong());
  }

  private static PeerId readPeerId(DataInputStream in) throws IOException {
    return PeerId.of(in.readUTF());
  }

  private PeerEnvelope readEnvelope(DataInputStream in) throws IOException {
    var group = GroupId.of(in.readLong());
    var manifest = in.readUTF();
    return new PeerEnvelope(group, readPeerMessage(manifest, readRest(in)));
  }

  private PeerMessage readPeerMessage(String manifest, byte[] bytes) throws IOException {
    var message = (PeerMessage) peerMessageSerializer.fromBinary(bytes, manifest);
    if (message == null) { // The sender has encoded null, which is valid CBOR.
      throw new NotSerializableException("The content of " + manifest + " is null.");
    }
    return message;
  }
}
