package io.pekkoraft.internal.store.transfer;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.replica.UnfinishedCopy;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import io.pekkoraft.internal.store.transfer.CheckpointService.RemoteCheckpoint;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Fetches the files of a remote checkpoint that are still missing from an unfinished replica copy,
 * and writes them to the local disk. A checkpoint is a consistent snapshot of the database files of
 * a replica on another node. {@link CheckpointDownload} uses this class to fetch one file at a
 * time, in pieces. A fetcher cannot be used again after a failure.
 */
final class FileFetcher {
  private final RemoteCheckpoint source;
  private final UnfinishedCopy target;

  /**
   * The files that have not been stored completely yet. The first file is the one being fetched.
   */
  private final Deque<StoredFile> missing;

  private long missingBytes;
  private UnfinishedCopy.FileSink sink;
  private FileReader reader;

  /** The next piece of the current file, which may still be in flight. Empty between two files. */
  private Optional<CompletableFuture<Bytes>> piece = Optional.empty();

  FileFetcher(RemoteCheckpoint source, UnfinishedCopy target) {
    this.source = source;
    this.target = target;
    this.missing = new ArrayDeque<>(target.missing());
    this.missingBytes = missing.stream().mapToLong(StoredFile::size).sum();
  }

  boolean isComplete() {
    return missing.isEmpty();
  }

  long missingBytes() {
    return missingBytes;
  }

  boolean awaitsPiece() {
    return piece.filter(it -> !it.isDone()).isPresent();
  }

  /**
   * Returns the next piece, and starts to fetch the next file if necessary. Repeated calls return
   * the same piece until {@link #storePiece} has stored it.
   */
  CompletableFuture<Bytes> nextPiece() {
    if (piece.isEmpty()) {
      sink = target.receive(missing.element());
      reader = source.reader(missing.element().name());
      piece = Optional.of(reader.next());
    }
    return piece.get();
  }

  /**
   * Stores the piece that has arrived, and returns its size in bytes.
   *
   * @throws RuntimeException if the request for the piece has failed, or the file has a wrong
   *     checksum
   */
  int storePiece() {
    var content = piece.orElseThrow().join();
    missingBytes -= content.size();
    if (append(content)) {
      missing.remove();
      piece = Optional.empty();
    } else {
      piece = Optional.of(reader.next());
    }
    return content.size();
  }

  private boolean append(Bytes content) {
    try {
      return sink.append(content);
    } catch (IllegalArgumentException wrongChecksum) {
      var name = missing.element().name();
      source.reportMismatch(name);
      throw new IllegalStateException(
          "the file "
              + name
              + " from peer "
              + source.manifest().peer()
              + " has a wrong checksum. If this repeats, check the disks and the memory of both"
              + " nodes");
    }
  }
}
