package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;

/**
 * Reads a file of another node from piece to piece. Several requests are in flight, so that both
 * disks and the network work at the same time. Not thread-safe.
 */
public final class FileReader {
  /** They must leave room for replication in the queue of their connection. */
  private static final int MAX_IN_FLIGHT = 3;

  private final long size;
  private final Source source;
  private final Deque<CompletableFuture<Bytes>> inFlight = new ArrayDeque<>();
  private long nextOffset;

  interface Source {
    CompletableFuture<Bytes> read(long offset, int length);
  }

  FileReader(long size, Source source) {
    this.size = size;
    this.source = source;
  }

  /**
   * The next piece; empty after the last. A file that has lost its end yields too few bytes. Call
   * it when the previous piece has arrived.
   */
  public CompletableFuture<Bytes> next() {
    while (inFlight.size() < MAX_IN_FLIGHT && nextOffset < size) {
      var length = (int) Math.min(CheckpointService.READ_BYTES, size - nextOffset);
      inFlight.add(source.read(nextOffset, length));
      nextOffset += length;
    }
    return inFlight.isEmpty() ? CompletableFuture.completedFuture(Bytes.EMPTY) : inFlight.remove();
  }
}
