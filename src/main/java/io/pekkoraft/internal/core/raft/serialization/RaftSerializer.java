package io.pekkoraft.internal.core.raft.serialization;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.pekko.ZeroCopySerializer;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import java.io.IOException;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * The Pekko serializer for the messages that Raft peers exchange ({@link PeerMessage}) and for the
 * events that a peer writes to its journal ({@link PeerEvent}). Both are serialized as CBOR. The
 * manifests in this class are stored on disk and sent between nodes, so they must never change. A
 * changed record needs a new manifest, and the old manifest must remain readable (see {@link
 * RaftCbor}).
 *
 * <p>{@link EntriesAppended}, by far the most frequent and largest event, has its own binary
 * format, from which the log entries can be read without copying them. All numbers are big-endian:
 *
 * <pre>
 *   index of the first entry (8 bytes)   number of entries (4 bytes)   entries ({@link EntryBatch})
 * </pre>
 */
public final class RaftSerializer extends ManifestSerializer implements ZeroCopySerializer {
  private static final Map<String, Class<?>> TYPES =
      Map.ofEntries(
          Map.entry("event/peer-created/1", PeerEvent.PeerCreated.class),
          Map.entry("event/incarnation-mismatch/1", PeerEvent.IncarnationMismatch.class),
          Map.entry("event/group-joined/1", PeerEvent.GroupJoined.class),
          Map.entry("event/group-forced/1", PeerEvent.GroupForced.class),
          Map.entry("event/new-start-due/1", PeerEvent.NewStartDue.class),
          Map.entry("event/term-started/1", PeerEvent.TermStarted.class),
          Map.entry("event/vote-cast/1", PeerEvent.VoteCast.class),
          Map.entry("event/lease-promised/1", PeerEvent.LeasePromised.class),
          Map.entry("event/entries-appended/1", PeerEvent.EntriesAppended.class),
          Map.entry("event/log-truncated/1", PeerEvent.LogTruncated.class),
          Map.entry("event/compacted/1", PeerEvent.Compacted.class),
          Map.entry("event/completeness/1", PeerEvent.Completeness.class),
          Map.entry("discover-group/2", PeerMessage.DiscoverGroup.class),
          Map.entry("group-discovered/1", PeerMessage.GroupDiscovered.class),
          Map.entry("other-group/1", PeerMessage.OtherGroup.class),
          Map.entry("incarnation-mismatch/1", PeerMessage.IncarnationMismatch.class),
          Map.entry("pre-vote/1", PeerMessage.PreVote.class),
          Map.entry("pre-vote-reply/1", PeerMessage.PreVoteReply.class),
          Map.entry("request-vote/1", PeerMessage.RequestVote.class),
          Map.entry("vote-reply/1", PeerMessage.VoteReply.class),
          Map.entry("timeout-now/1", PeerMessage.TimeoutNow.class),
          Map.entry("read-index-request/1", PeerMessage.ReadIndexRequest.class),
          Map.entry("read-index-reply/1", PeerMessage.ReadIndexReply.class),
          Map.entry("append-entries/1", PeerMessage.AppendEntries.class),
          Map.entry("entry-missing/1", PeerMessage.EntryMissing.class),
          Map.entry("repair-request/1", PeerMessage.RepairRequest.class),
          Map.entry("repair-reply/1", PeerMessage.RepairReply.class),
          Map.entry("snapshot-request/1", PeerMessage.SnapshotRequest.class),
          Map.entry("release-log/1", PeerMessage.ReleaseLog.class),
          Map.entry("state-digest-reply/1", PeerMessage.StateDigestReply.class),
          Map.entry("state-report/1", PeerMessage.StateReport.class),
          Map.entry("leadership-request/1", PeerMessage.LeadershipRequest.class),
          Map.entry("readability-request/1", PeerMessage.ReadabilityRequest.class),
          Map.entry("readability-reply/1", PeerMessage.ReadabilityReply.class),
          Map.entry("avoid-as-leader/1", PeerMessage.AvoidAsLeader.class),
          Map.entry("disk-nearly-full/1", PeerMessage.DiskNearlyFull.class),
          Map.entry("install-snapshot/1", PeerMessage.InstallSnapshot.class),
          Map.entry("install-snapshot-reply/1", PeerMessage.InstallSnapshotReply.class),
          Map.entry("append-accepted/1", PeerMessage.AppendAccepted.class),
          Map.entry("append-rejected/1", PeerMessage.AppendRejected.class));

  private static final int ENTRIES_HEADER_BYTES = Long.BYTES + Integer.BYTES;

  private static final Map<Class<?>, String> MANIFESTS = inverse(TYPES);

  /**
   * The CBOR mapper. All actor systems share one instance, because a mapper caches its analysis of
   * each record type.
   */
  private static final ObjectMapper CBOR = RaftCbor.mapper();

  public RaftSerializer(ExtendedActorSystem system) {
    super(system, MANIFESTS);
  }

  /** Returns the class that a manifest identifies, or null if the manifest is unknown. */
  public static Class<?> typeOf(String manifest) {
    return TYPES.get(manifest);
  }

  private static Map<Class<?>, String> inverse(Map<String, Class<?>> types) {
    var manifests = new LinkedHashMap<Class<?>, String>();
    types.forEach((manifest, type) -> manifests.put(type, manifest));
    return Map.copyOf(manifests);
  }

  @Override
  protected byte[] write(Object object) throws IOException {
    return object instanceof EntriesAppended appended
        ? write(appended)
        : CBOR.writeValueAsBytes(object);
  }

  private static byte[] write(EntriesAppended event) {
    var entries = event.entries().packed();
    var out = withHeader(event, entries.size());
    entries.copyTo(out);
    return out.array();
  }

  /** Returns a buffer that contains the event's header, and has room for {@code moreBytes}. */
  private static ByteBuffer withHeader(EntriesAppended event, int moreBytes) {
    return ByteBuffer.allocate(Math.addExact(ENTRIES_HEADER_BYTES, moreBytes))
        .putLong(event.first().value())
        .putInt(event.entries().size());
  }

  @Override
  public byte[] head(Object object) {
    return object instanceof EntriesAppended event
        ? withHeader(event, 0).array()
        : toBinary(object);
  }

  @Override
  public ByteBuffer tail(Object object) {
    var tail = object instanceof EntriesAppended event ? event.entries().packed() : Bytes.EMPTY;
    return ByteBuffer.wrap(tail.array(), tail.offset(), tail.size());
  }

  @Override
  protected Object read(byte[] bytes, String manifest) throws IOException {
    var type = TYPES.get(manifest);
    if (type == null) {
      throw new NotSerializableException(
          "Unknown manifest \""
              + PrintableText.line(manifest)
              + "\". A newer version of Pekko Raft may have written it: upgrade this node.");
    }
    return read(bytes, type);
  }

  /**
   * Deserializes a peer message or peer event of the class {@code type}. This method needs no actor
   * system.
   *
   * @throws IOException if the bytes are malformed. Some malformed input causes a {@link
   *     RuntimeException} instead
   */
  public static Object read(byte[] bytes, Class<?> type) throws IOException {
    return type == EntriesAppended.class ? readEntries(bytes) : CBOR.readValue(bytes, type);
  }

  private static EntriesAppended readEntries(byte[] bytes) {
    var in = ByteBuffer.wrap(bytes);
    var first = LogIndex.of(in.getLong());
    var count = in.getInt();
    var entries = EntryBatch.unpack(new Bytes(bytes, in.position(), in.remaining()));
    if (entries.size() != count) {
      throw new IllegalArgumentException(
          "The journal is damaged: the event that appends entries at index "
              + first
              + " should have "
              + count
              + " entries, but has "
              + entries.size()
              + ". Replace the peer.");
    }
    return new EntriesAppended(first, entries);
  }
}
