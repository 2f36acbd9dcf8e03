package io.pekkoraft.internal.recovery.backup;

import static io.pekkoraft.internal.recovery.backup.MachineSnapshots.CHUNK_BYTES;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.LocalSnapshots;
import io.pekkoraft.internal.core.raft.persistence.SnapshotForBackup;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage.OpenSnapshot;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots.Chunk;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots.Copy;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots.Read;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Copies a snapshot from any node into a local temporary file, and serves such requests of other
 * nodes. This class is thread-safe.
 */
final class SnapshotDownloads {
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(20);

  private final Supplier<Path> temporaryFiles;
  private final Executor mayBlock;
  private final TypedService<Read, Chunk> reads;

  SnapshotDownloads(
      ActorSystem<?> system,
      Optional<RaftNode> node,
      String service,
      Supplier<Path> temporaryFiles) {
    var local = new LocalSnapshots(system);
    this.temporaryFiles = temporaryFiles;
    this.mayBlock = RaftDispatchers.clients(system);
    this.reads =
        new TypedService<>(
            node,
            service,
            Read.class,
            Chunk.class,
            read -> CompletableFuture.supplyAsync(() -> answer(local, read), mayBlock));
  }

  private static Chunk answer(LocalSnapshots local, Read read) {
    return new Chunk(
        local.read(read.group(), read.peer(), read.snapshot().id(), read.offset(), CHUNK_BYTES));
  }

  /** Starts the download. This method blocks while it creates the file. */
  CompletableFuture<Copy> download(
      Optional<Address> node, Read first, BooleanSupplier isCancelled) {
    var copy = new TemporaryFile(temporaryFile(), first.snapshot().length());
    var previous = CompletableFuture.<Void>completedFuture(null);
    for (var offset = 0L; offset < copy.length(); offset += CHUNK_BYTES) {
      var read = new Read(first.group(), first.peer(), first.snapshot(), offset);
      previous =
          previous
              .thenCompose(_ -> {
                if (isCancelled.getAsBoolean()) {
                  throw new CancellationException("The backup was cancelled.");
                }
                return reads.call(node, read, READ_TIMEOUT);
              })
              .thenAcceptAsync(chunk -> copy.append(chunk.content()), mayBlock);
    }
    return previous.handleAsync(
        (_, failure) -> {
          if (failure != null) {
            copy.close();
            throw new SnapshotException(ExceptionCauses.reasonOf(failure), failure);
          }
          var content = SnapshotForBackup.of(copy, copy.length());
          var position = first.snapshot().position();
          return new Copy(
              new BackupManifest.MachineGroup(
                  first.group(),
                  position.term().value(),
                  position.index().value(),
                  content.length()),
              content);
        },
        mayBlock);
  }

  private record TemporaryFile(FileChannel file, long length) implements OpenSnapshot {
    void append(Bytes chunk) {
      try {
        for (var rest = chunk.buffer(); rest.hasRemaining(); ) {
          file.write(rest);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public Bytes read(long offset, int maxBytes) {
      var buffer = ByteBuffer.allocate(Math.clamp(length - offset, 0, maxBytes));
      try {
        while (buffer.hasRemaining()) {
          if (file.read(buffer, offset + buffer.position()) < 0) {
            throw new EOFException("The copy of a snapshot is incomplete.");
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return Bytes.wrap(buffer.array());
    }

    @Override
    public void close() {
      try {
        file.close();
      } catch (IOException _) {
        // Ignore the failure, because the temporary file is no longer needed.
      }
    }
  }

  /**
   * Creates a temporary file that only its owner can read. On Unix, the file is unlinked as soon as
   * it is opened, so a crash does not leave the copy behind.
   */
  private FileChannel temporaryFile() {
    try {
      return FileChannel.open(
          Files.createTempFile(temporaryFiles.get(), "machine-", ".tmp"),
          StandardOpenOption.READ,
          StandardOpenOption.WRITE,
          StandardOpenOption.DELETE_ON_CLOSE);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "No temporary file can be written in [" + temporaryFiles.get() + "]: " + e, e);
    }
  }
}
