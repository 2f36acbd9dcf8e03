package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;

/**
 * Reads a checkpoint file from another node sequentially, in pieces. A checkpoint is a consistent
 * snapshot of a replica's database files. Several requests are kept in flight, so that the disks of
 * both nodes and the network work at the same time. This class is not thread-safe.
 */
public final class FileReader {
  /**
   * The maximum number of requests for pieces in flight. The pieces share a connection with Raft
   * replication, and must leave room for it in the connection's queue.
   */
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
   * Returns the next piece of the file, or zero bytes after the last piece. If the remote file has
   * been truncated, the pieces add up to less than the expected size. Call this method only after
   * the previous piece has arrived.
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
