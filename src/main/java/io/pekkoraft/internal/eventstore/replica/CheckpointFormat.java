package io.pekkoraft.internal.eventstore.replica;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.SnapshotFormat;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** A checkpoint holds only the fence. Reading it checks that the store has the fence's batches. */
public final class CheckpointFormat implements SnapshotFormat<Fence> {
  private static final byte[] MAGIC = "pekko-raft checkpoint 1".getBytes(UTF_8);

  private final Supplier<ReplicaBinding> data;

  CheckpointFormat(Supplier<ReplicaBinding> data) {
    this.data = data;
  }

  /** The fence in the state of a snapshot; empty if the snapshot is not a checkpoint. */
  public static Optional<Fence> parse(InputStream in) throws IOException {
    return Arrays.equals(in.readNBytes(MAGIC.length), MAGIC)
        ? Optional.of(Fence.decode(ByteBuffer.wrap(in.readAllBytes())))
        : Optional.empty();
  }

  private static Fence require(InputStream in) throws IOException {
    return parse(in)
        .orElseThrow(
            () ->
                new IOException(
                    "The snapshot is not a checkpoint of this version of the event store."));
  }

  @Override
  public void write(Fence fence, OutputStream out) throws IOException {
    out.write(MAGIC);
    out.write(fence.encode());
  }

  @Override
  public Fence read(InputStream in) throws IOException {
    var fence = require(in);
    data.get().requireStored(fence);
    return fence;
  }

  @Override
  public void verify(Fence written, InputStream in) throws IOException {
    require(in);
  }

  @Override
  public OptionalLong digest(Fence fence, long maxSize) {
    return OptionalLong.of(fence.digest() + fence.epoch());
  }
}
