package io.pekkoraft.internal.core.transport.outside;

import io.pekkoraft.internal.core.common.util.MessageBatcher;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Sends the frames that are waiting for a connection together, in order. No frame waits for others:
 * a batch grows only while the connection's thread is busy. Thread-safe.
 */
final class FrameWriter {
  /** Larger batches are written in chunks, so that a slow connection still shows progress. */
  private static final int CHUNK_BYTES = 64 << 10;

  private final Wire wire;
  private final AtomicInteger unwrittenChunks = new AtomicInteger();
  private final AtomicInteger ticksWithoutProgress = new AtomicInteger();
  private final MessageBatcher<Frame> waiting;

  private record Frame(ByteBuffer bytes, ByteBudget.Share memory) {}

  FrameWriter(Wire wire) {
    this.wire = wire;
    this.waiting = new MessageBatcher<>(batch -> wire.execute(() -> flush(batch.take())));
  }

  /**
   * Queues a frame, which counts against {@code memory} until it has left the process.
   *
   * @return false if there is no room, and the frame was dropped
   */
  boolean offer(ByteBuffer frame, ByteBudget.Share memory) {
    if (!memory.tryAcquire(frame.capacity())) {
      return false;
    }
    waiting.tell(new Frame(frame, memory));
    return true;
  }

  private void flush(List<Frame> batch) {
    var left = 0L;
    for (var frame : batch) {
      left += frame.bytes().remaining();
    }
    for (var next = 0; left > 0; ) {
      var chunk = new byte[(int) Math.min(left, CHUNK_BYTES)];
      var first = next;
      for (var filled = 0; filled < chunk.length; ) {
        var bytes = batch.get(next).bytes();
        var count = Math.min(bytes.remaining(), chunk.length - filled);
        bytes.get(chunk, filled, count);
        filled += count;
        next += bytes.hasRemaining() ? 0 : 1;
      }
      left -= chunk.length;
      write(chunk, List.copyOf(batch.subList(first, next)));
    }
  }

  private void write(byte[] chunk, List<Frame> completed) {
    unwrittenChunks.incrementAndGet();
    wire.write(
        chunk,
        () -> {
          unwrittenChunks.decrementAndGet();
          ticksWithoutProgress.set(0);
          completed.forEach(frame -> frame.memory().release(frame.bytes().capacity()));
        });
  }

  /** Returns for how many calls in a row the other side has accepted none of the waiting bytes. */
  int tick() {
    return unwrittenChunks.get() == 0 ? 0 : ticksWithoutProgress.incrementAndGet();
  }
}
