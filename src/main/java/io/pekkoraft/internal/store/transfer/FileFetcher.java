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
 * Fetches the files that an unfinished copy lacks, one after the other. Useless after a failure.
 */
final class FileFetcher {
  private final RemoteCheckpoint source;
  private final UnfinishedCopy target;

  /** The first one is being fetched. */
  private final Deque<StoredFile> missing;

  private long missingBytes;
  private UnfinishedCopy.FileSink sink;
  private FileReader reader;

  /** Empty between two files. */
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

  /** The same piece until it is stored. */
  CompletableFuture<Bytes> nextPiece() {
    if (piece.isEmpty()) {
      sink = target.receive(missing.element());
      reader = source.reader(missing.element().name());
      piece = Optional.of(reader.next());
    }
    return piece.get();
  }

  /**
   * Stores the piece that has arrived, and returns its size.
   *
   * @throws RuntimeException if the request has failed, or the file has turned out to be damaged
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
