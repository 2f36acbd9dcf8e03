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
 * A picocli mixin that provides a temporary directory for commands that restore data in order to
 * read it, such as {@code ctl export}. The option {@code --scratch-dir} selects the parent
 * directory.
 *
 * <p>The cluster erases deleted data from the files of its nodes, but cannot erase it from this
 * temporary copy. The directory is therefore readable only by the user, and is deleted when the
 * command completes, fails or is interrupted. If the process is killed with SIGKILL, the directory
 * is left behind. Once the directory is old enough to count as abandoned, a later command deletes
 * it, provided that the same user runs that command with the same parent directory.
 */
final class ScratchDirectory {
  static final String PREFIX = "pekko-raft-scratch-";

  private static final long MEMORY_BYTES = 128 << 20;

  /**
   * The disk space that must remain free for RocksDB's compactions and for other users of the disk.
   */
  private static final long RESERVE_BYTES = 64 << 20;

  /**
   * The maximum time that the shutdown hook waits after Ctrl-C for the command to stop, before the
   * hook deletes the directory. The command may be blocked on its output or on the network.
   *
   * <p>The JVM exits, and so stops the command, only when all shutdown hooks have ended. This hook
   * must end last, because the command could otherwise write new files after the deletion. The
   * timeout is therefore longer than that of the {@link ProgressBar}'s hook.
   */
  private static final Duration STOP_TIMEOUT = ProgressBar.CLEANUP_TIMEOUT.plusSeconds(1);

  /**
   * The minimum age at which an unlocked scratch directory counts as abandoned and is deleted. A
   * newer directory may belong to a command that has created it but has not locked it yet.
   */
  private static final Duration MIN_ABANDONED_AGE = Duration.ofMinutes(1);

  @Option(
      names = "--scratch-dir",
      paramLabel = "DIR",
      defaultValue = "${env:PEKKO_RAFT_SCRATCH_DIR:-${sys:java.io.tmpdir}}",
      description =
          "The directory in which restored data is stored temporarily while the command runs."
              + " Default: the environment variable PEKKO_RAFT_SCRATCH_DIR, or the system's"
              + " temporary directory.")
  private Path parent;

  ScratchDirectory() {}

  ScratchDirectory(Path parent) {
    this.parent = parent;
  }

  /** Runs an operation in a new temporary directory, and deletes the directory afterwards. */
  <T> T use(Function<ScratchArea, T> operation) {
    try {
      // On a POSIX file system, a temporary directory is accessible only to its owner.
      var directory = Files.createTempDirectory(parent, PREFIX);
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

  // The variable for the lock is unused, because the lock only signals to other commands that the
  // directory is in use.
  @SuppressWarnings("try")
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
          // Ignore the directory, because another command has just deleted it.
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
    // Skip the check on file systems that report no sizes.
    if (missing > 0 && disk.getTotalSpace() > 0) {
      throw new CommandException(
          ExitCode.FAILED,
          "The scratch directory in ["
              + parent
              + "] needs "
              + ClusterCommands.bytes(missing)
              + " more of free space. Name a directory on a larger disk with --scratch-dir.");
    }
  }

  /**
   * Deletes a scratch directory. The method is synchronized because the command and its shutdown
   * hook may call it at the same time.
   */
  private synchronized void delete(Path directory) throws IOException {
    DataDirectory.deleteTree(directory);
  }

  private void deleteAtExit(Path directory, CompletableFuture<Void> ended) {
    ended.completeOnTimeout(null, STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
    try {
      delete(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "The scratch directory ["
              + directory
              + "] could not be deleted. Delete it manually, because it may contain restored data.",
          e);
    }
  }

  private static void removeHook(Thread hook) {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException exiting) {
      // The JVM is already shutting down, so the hook can no longer be removed.
    }
  }
}
