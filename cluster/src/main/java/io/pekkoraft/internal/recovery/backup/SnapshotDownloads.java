package io.pekkoraft.internal.recovery.backup;

import static io.pekkoraft.internal.recovery.backup.MachineSnapshots.CHUNK_BYTES;

import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.LocalSnapshots;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots.Chunk;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots.Copy;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots.Read;
import java.io.IOException;
import java.io.UncheckedIOException;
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
    var position = first.snapshot().position();
    var group =
        new BackupManifest.MachineGroup(
            first.group(),
            position.term().value(),
            position.index().value(),
            first.snapshot().length());
    var copy = new Copy(group, temporaryFile());
    var previous = CompletableFuture.<Void>completedFuture(null);
    for (var offset = 0L; offset < group.bytes(); offset += CHUNK_BYTES) {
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
    return previous.handle((_, failure) -> {
      if (failure != null) {
        copy.close();
        throw new SnapshotException(ExceptionCauses.reasonOf(failure), failure);
      }
      return copy;
    });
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
