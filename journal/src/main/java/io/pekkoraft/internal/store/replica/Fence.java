package io.pekkoraft.internal.store.replica;

import io.pekkoraft.internal.core.raft.rules.snapshot.Checksum;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Decides which batches an event group (a Raft group that stores a share of the entities) accepts.
 * This record is the in-memory state of the group's state machine.
 *
 * <p>The group's writer (an actor on the leader's node) validates requests against the stored data
 * and proposes the resulting puts and deletes as numbered batches. A batch is correct only for the
 * data from which it was derived. Each new writer therefore starts a new <em>epoch</em> with a
 * {@code BeginEpoch} command, and the group accepts a batch only if it has the current epoch and
 * the next batch number. For example, if a batch from the writer of epoch 4 reaches the log after
 * epoch 5 has started, every replica ignores that batch.
 *
 * @param epoch the current epoch, which each {@code BeginEpoch} command increments
 * @param lastBatch the number of batches accepted in all epochs, which is also the number of the
 *     last accepted batch
 * @param digest a running hash of the accepted batches
 * @param ended the value of {@code lastBatch} at the end of each of the previous epochs, newest
 *     first, for at most 8 epochs
 */
public record Fence(long epoch, long lastBatch, long digest, List<Long> ended) {
  public static final Fence INITIAL = new Fence(0, 0, 0, List.of());

  private static final int REMEMBERED_EPOCHS = 8;
  private static final long SKIPPED_EPOCHS = 1_000_000;

  /**
   * The multiplier of the running hash. It is odd, so that two different digests remain different
   * after the same later batches have been added to both.
   */
  private static final long DIGEST_MULTIPLIER = 0x9E3779B97F4A7C15L;

  /**
   * Returns the number of the last batch that was accepted in or before the given epoch. The result
   * is final unless that epoch is the current one. Returns empty if the epoch has not started yet
   * or is no longer remembered, for example because more than 8 later epochs have started.
   */
  public OptionalLong lastBatchOf(long writerEpoch) {
    var age = epoch - writerEpoch;
    return age < 0 || age > ended.size()
        ? OptionalLong.empty()
        : OptionalLong.of(age == 0 ? lastBatch : ended.get((int) age - 1));
  }

  /**
   * Returns true if the batch that the writer of {@code writerEpoch} sent with this number is known
   * to have been accepted.
   */
  public boolean contains(long writerEpoch, long number) {
    return number <= lastBatchOf(writerEpoch).orElse(0);
  }

  Fence claimed() {
    var ends = Stream.concat(Stream.of(lastBatch), ended.stream()).limit(REMEMBERED_EPOCHS);
    return new Fence(epoch + 1, lastBatch, digest, ends.toList());
  }

  /**
   * Returns the initial fence of a new Raft group that takes over the data of a group that lost its
   * quorum. Writers of the lost group may have used later epochs than this fence knows of, so the
   * new fence skips a generous number of epochs. {@link #lastBatchOf} is therefore empty for the
   * epochs of those writers, so such a writer cannot mistake a batch of the new group for one of
   * its own.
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

  /** Decodes a fence from all remaining bytes of {@code buffer}. */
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
