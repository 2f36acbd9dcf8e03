package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.serialization.ManifestSerializer;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import io.pekkoraft.internal.store.replica.ReplicaCommand.BeginEpoch;
import io.pekkoraft.internal.store.replica.ReplicaCommand.ReadFence;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * The Pekko serializer for the {@link ReplicaCommand}s of an event group (a Raft group that stores
 * a share of the entities).
 *
 * <p>This class also serializes the {@link Fence}, which is the response to the commands. The fence
 * is the group's in-memory state. It records which writer (an actor on the leader's node) may
 * currently propose writes, and how many batches of writes the group has accepted.
 */
public final class ReplicaSerializer extends ManifestSerializer {
  /**
   * The serializer id, which must match the entry under {@code serialization-identifiers} in {@code
   * reference.conf}.
   */
  public static final int IDENTIFIER = 47004;

  private static final String CLAIM = "claim/1";
  private static final String BATCH = "batch/1";
  private static final String READ_FENCE = "read-fence/1";
  private static final String FENCE = "fence/1";
  private static final int BATCH_HEADER = 2 * Long.BYTES;

  public ReplicaSerializer(ExtendedActorSystem system) {
    super(
        system,
        Map.of(
            BeginEpoch.class,
            CLAIM,
            Batch.class,
            BATCH,
            ReadFence.class,
            READ_FENCE,
            Fence.class,
            FENCE));
  }

  @Override
  protected byte[] write(Object object) {
    if (object instanceof Batch batch) {
      var buffer = ByteBuffer.allocate(BATCH_HEADER + batch.mutations().size());
      batch.mutations().bytes().copyTo(buffer.putLong(batch.epoch()).putLong(batch.number()));
      return buffer.array();
    }
    return object instanceof Fence fence ? fence.encode() : new byte[0];
  }

  @Override
  protected Object read(byte[] bytes, String manifest) throws IOException {
    return decode(bytes, manifest);
  }

  /** Deserializes a command or a fence without requiring an actor system. */
  public static Object decode(byte[] bytes, String manifest) throws IOException {
    var buffer = ByteBuffer.wrap(bytes);
    return switch (manifest) {
      case CLAIM -> new BeginEpoch();
      case READ_FENCE -> new ReadFence();
      case FENCE -> Fence.decode(buffer);
      case BATCH ->
          new Batch(
              buffer.getLong(),
              buffer.getLong(),
              new Mutations(new Bytes(bytes, BATCH_HEADER, buffer.remaining()))
                  .requireWellFormed());
      default -> throw new IOException("unknown manifest");
    };
  }

  /**
   * Returns the batch that a Raft log entry contains, or empty for any other kind of entry. The
   * batch contains the puts and deletes that a writer proposed. A batch in the log has not
   * necessarily taken effect: the replicas ignore it if, for example, another writer had taken over
   * by then.
   */
  public static Optional<Batch> batchIn(LogEntry entry) {
    var payload = entry.payload();
    if (entry.kind() != LogEntry.Kind.COMMAND
        || payload.size() < Integer.BYTES
        || payload.buffer().getInt() != IDENTIFIER) {
      return Optional.empty();
    }
    var parts = PekkoCommandCodec.Parts.of(payload);
    try {
      return decode(parts.bytes(), parts.manifest()) instanceof Batch batch
          ? Optional.of(batch)
          : Optional.empty();
    } catch (IOException e) {
      throw new IllegalArgumentException("malformed " + parts.manifest() + ": " + e, e);
    }
  }
}
