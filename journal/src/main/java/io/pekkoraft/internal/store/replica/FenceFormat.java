package io.pekkoraft.internal.store.replica;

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

/**
 * The Raft snapshot format of an event group (a Raft group that stores a share of the entities).
 * The group replicates its data as numbered batches of puts and deletes. A snapshot contains only
 * the {@link Fence}, which identifies the last applied batch, because the data itself is in the
 * replica's database. Reading a snapshot checks that the database contains all batches up to that
 * batch, and fails if the database is behind.
 */
public final class FenceFormat implements SnapshotFormat<Fence> {
  private static final byte[] MAGIC = "pekko-raft checkpoint 1".getBytes(UTF_8);

  private final Supplier<ReplicaBinding> data;

  FenceFormat(Supplier<ReplicaBinding> data) {
    this.data = data;
  }

  /**
   * Reads the fence from the state in a snapshot, without checking any database. Returns empty if
   * the snapshot does not have the format of an event group.
   */
  public static Optional<Fence> parse(InputStream in) throws IOException {
    return Arrays.equals(in.readNBytes(MAGIC.length), MAGIC)
        ? Optional.of(Fence.decode(ByteBuffer.wrap(in.readAllBytes())))
        : Optional.empty();
  }

  private static Fence require(InputStream in) throws IOException {
    return parse(in)
        .orElseThrow(
            () -> new IOException("The snapshot is not that of an event group of this version."));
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
