package io.pekkoraft.tool.cli;

import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.files.DirectoryLock;
import io.pekkoraft.internal.recovery.backup.ScratchArea;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import picocli.CommandLine.Option;

/**
 * Gives a command a temporary directory for restored data, and has the option that says where.
 *
 * <p>No erasure reaches that data. So only the user can read the directory, and it is deleted when
 * the command ends, fails or is interrupted. If the process is killed, the next command of the same
 * user that has the same parent directory deletes it.
 */
final class ScratchDirectory {
  static final String PREFIX = "pekko-raft-scratch-";

  private static final long MEMORY_BYTES = 128 << 20;

  /** Stays free for RocksDB's compactions, and for the other users of the disk. */
  private static final long RESERVE_BYTES = 64 << 20;

  /**
   * After Ctrl-C, a command that is blocked on its output or the network gets this long to stop.
   * The deletion must be the last thing that the process waits for. Otherwise a command that is
   * still running could write new files after it.
   */
  private static final Duration STOP_TIMEOUT = ProgressBar.CLEANUP_TIMEOUT.plusSeconds(1);

  /** A younger directory may belong to a command that has not locked it yet. */
  private static final Duration MIN_ABANDONED_AGE = Duration.ofMinutes(1);

  @Option(
      names = "--scratch-dir",
      paramLabel = "DIR",
      defaultValue = "${env:PEKKO_RAFT_SCRATCH_DIR:-${sys:java.io.tmpdir}}",
      description =
          "Where the restored data is kept while the command runs. Default: PEKKO_RAFT_SCRATCH_DIR,"
              + " or the system's temporary directory.")
  private Path parent;

  ScratchDirectory() {}

  ScratchDirectory(Path parent) {
    this.parent = parent;
  }

  /** Runs an operation in a new directory, and deletes the directory afterwards. */
  <T> T use(Function<ScratchArea, T> operation) {
    try {
      var directory = Files.createTempDirectory(parent, PREFIX); // Only its owner has access.
      var ended = new CompletableFuture<Void>();
      var hook = new Thread(() -> deleteAtExit(directory, ended));
      try {
        Runtime.getRuntime().addShutdownHook(hook);
        return useLocked(directory, operation);
      } finally {
        ended.complete(null);
        delete(directory);
        removeHook(hook);
      }
    } catch (IOException e) {
      throw new CommandException(
          ExitCode.FAILED,
          "The scratch directory in ["
              + parent
              + "] can't be used: "
              + e
              + ". Name a writable directory with --scratch-dir.");
    }
  }

  @SuppressWarnings("try") // The lock only tells other commands that the directory is in use.
  private <T> T useLocked(Path directory, Function<ScratchArea, T> operation) throws IOException {
    try (var lock = DirectoryLock.take(directory).orElseThrow();
        var files = new LocalFiles(MEMORY_BYTES)) {
      deleteAbandoned(directory);
      return operation.apply(new ScratchArea(files, directory, this::requireRoom));
    }
  }

  private void deleteAbandoned(Path own) throws IOException {
    var user = Files.getOwner(own);
    try (var all = Files.newDirectoryStream(parent, PREFIX + "*")) {
      for (var other : all) {
        try {
          if (Files.isDirectory(other, LinkOption.NOFOLLOW_LINKS)
              && Files.getOwner(other, LinkOption.NOFOLLOW_LINKS).equals(user)
              && Files.getLastModifiedTime(other)
                  .toInstant()
                  .plus(MIN_ABANDONED_AGE)
                  .isBefore(Instant.now())) {
            deleteUnlessLocked(other);
          }
        } catch (NoSuchFileException e) {
          // Another command has just deleted it.
        }
      }
    }
  }

  private void deleteUnlessLocked(Path directory) throws IOException {
    var lock = DirectoryLock.take(directory);
    if (lock.isPresent()) {
      lock.get().close();
      delete(directory);
    }
  }

  private void requireRoom(long bytes) {
    var disk = parent.toFile();
    var missing = bytes + RESERVE_BYTES - disk.getUsableSpace();
    if (missing > 0 && disk.getTotalSpace() > 0) { // Some file systems report no sizes.
      throw new CommandException(
          ExitCode.FAILED,
          "The scratch directory in ["
              + parent
              + "] needs "
              + ClusterCommands.bytes(missing)
              + " more of free space. Name a directory on a larger disk with --scratch-dir.");
    }
  }

  /** Synchronized, because the command and its shutdown hook may both get here. */
  private synchronized void delete(Path directory) throws IOException {
    DataDirectory.deleteTree(directory);
  }

  private void deleteAtExit(Path directory, CompletableFuture<Void> ended) {
    ended.completeOnTimeout(null, STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
    try {
      delete(directory);
    } catch (IOException e) {
      throw new UncheckedIOException("Delete [" + directory + "], which has restored data.", e);
    }
  }

  private static void removeHook(Thread hook) {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException exiting) {
      // The hook is already running.
    }
  }
}
