package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Decides which batches a group accepts: only those of its latest writer, without gaps. A batch
 * therefore meets exactly the data from which its writer has derived it.
 *
 * @param epoch the number of claims so far
 * @param lastBatch the number of accepted batches, over all epochs
 * @param digest a running hash of the accepted batches
 * @param ended the value of {@code lastBatch} at the end of the latest epochs, the newest first
 */
public record Fence(long epoch, long lastBatch, long digest, List<Long> ended) {
  public static final Fence INITIAL = new Fence(0, 0, 0, List.of());

  private static final int REMEMBERED_EPOCHS = 8;
  private static final long SKIPPED_EPOCHS = 1_000_000;

  /** Odd, so that a difference between two digests survives all later batches. */
  private static final long DIGEST_MULTIPLIER = 0x9E3779B97F4A7C15L;

  /**
   * The last batch that was accepted in or before an epoch. It is final if that epoch is not the
   * current one. Empty if the epoch has not begun, or more than 8 have begun after it.
   */
  public OptionalLong lastBatchOf(long writerEpoch) {
    var age = epoch - writerEpoch;
    return age < 0 || age > ended.size()
        ? OptionalLong.empty()
        : OptionalLong.of(age == 0 ? lastBatch : ended.get((int) age - 1));
  }

  /** Whether a batch that the writer of an epoch has sent is known to be accepted. */
  public boolean contains(long writerEpoch, long number) {
    return number <= lastBatchOf(writerEpoch).orElse(0);
  }

  Fence claimed() {
    var ends = Stream.concat(Stream.of(lastBatch), ended.stream()).limit(REMEMBERED_EPOCHS);
    return new Fence(epoch + 1, lastBatch, digest, ends.toList());
  }

  /**
   * Skips all epochs that writers of a lost group may have had, so that their outcomes stay
   * unknown.
   */
  Fence inNewGroup() {
    return new Fence(epoch + SKIPPED_EPOCHS, lastBatch, digest, List.of());
  }

  boolean accepts(Batch batch) {
    return batch.epoch() == epoch && batch.number() == lastBatch + 1;
  }

  Fence after(Batch batch) {
    return after(batch.mutations());
  }

  Fence after(Mutations batch) {
    return new Fence(epoch, lastBatch + 1, digestAfter(digest, batch), ended);
  }

  static long digestAfter(long digest, Mutations batch) {
    return (digest + 1) * DIGEST_MULTIPLIER + Checksum.of(batch.bytes());
  }

  byte[] encode() {
    var buffer = ByteBuffer.allocate((3 + ended.size()) * Long.BYTES);
    buffer.putLong(epoch).putLong(lastBatch).putLong(digest);
    ended.forEach(buffer::putLong);
    return buffer.array();
  }

  /** Reads the rest of {@code buffer}. */
  static Fence decode(ByteBuffer buffer) {
    var epoch = buffer.getLong();
    var lastBatch = buffer.getLong();
    var digest = buffer.getLong();
    var ended = new ArrayList<Long>();
    while (buffer.hasRemaining()) {
      ended.add(buffer.getLong());
    }
    return new Fence(epoch, lastBatch, digest, List.copyOf(ended));
  }
}
