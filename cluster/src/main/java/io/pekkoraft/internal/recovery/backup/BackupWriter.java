package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.Throttle;
import io.pekkoraft.internal.core.common.values.BackupProgressValue;
import io.pekkoraft.internal.recovery.backup.BackupFrame.Kind;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Reads a stream of {@link BackupFrame}s from a node, and stores the backup in a local directory,
 * from which a {@link BackupDirectory} can read it. The writer limits the rate at which it reads
 * the stream. An instance can be used only once.
 */
public final class BackupWriter {
  public static final long MIN_BYTES_PER_SECOND = 1 << 20;

  private final Path directory;
  private final Throttle throttle;
  private final Consumer<BackupProgress> progress;
  private final BooleanSupplier isCancelled;
  private final List<Path> written = new ArrayList<>();
  private long bytes;

  /**
   * Signals that the node has restarted the backup, so that everything received so far must be
   * discarded.
   */
  private static final class Restart extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /**
   * Creates a writer for one backup into {@code directory}.
   *
   * @throws IllegalArgumentException if {@code bytesPerSecond} is less than {@link
   *     #MIN_BYTES_PER_SECOND}
   */
  public BackupWriter(
      Path directory,
      long bytesPerSecond,
      Consumer<BackupProgress> progress,
      BooleanSupplier isCancelled) {
    if (bytesPerSecond < MIN_BYTES_PER_SECOND) {
      throw new IllegalArgumentException(
          "The rate of a backup must be at least 1 MiB/s, but was " + bytesPerSecond + " bytes/s.");
    }
    this.directory = directory;
    this.throttle = new Throttle(bytesPerSecond, System::nanoTime, LockSupport::parkNanos);
    this.progress = progress;
    this.isCancelled = isCancelled;
  }

  /**
   * Writes the backup, and blocks until it is durable. After a failure or a cancellation, the files
   * that were written are deleted.
   *
   * @param source opens the stream of frames. It is called only after the directory has been found
   *     to be usable
   * @throws BackupException if the directory already contains data, or if reading the frames or
   *     writing the files fails
   * @throws CancellationException if the backup is canceled
   */
  public BackupInfo write(Supplier<InputStream> source) {
    var target = new NewDirectory(directory);
    try {
      DataDirectory.create(directory);
      try (var in = new DataInputStream(source.get())) {
        while (true) {
          try {
            return copy(in);
          } catch (Restart e) {
            discard();
          }
        }
      }
    } catch (IOException e) {
      target.undo(written, e);
      throw new BackupException(
          BackupException.Reason.FAILED,
          "The backup can't be written to ["
              + target.path()
              + "]: "
              + e
              + ". Check the free space and the permissions.",
          e);
    } catch (RuntimeException e) {
      target.undo(written, e);
      throw e;
    }
  }

  private void discard() throws IOException {
    for (var file : written) {
      DataDirectory.deleteTree(file);
    }
    written.clear();

    bytes = 0;
  }

  private BackupInfo copy(DataInputStream in) throws IOException {
    var json = next(in, Kind.MANIFEST).content();
    var manifest = BackupManifest.parse(json.array());
    var store = new DirectoryStore(directory);
    // Create the manifest (the file that describes the backup's contents) only if it does not
    // exist, and before noting any file for cleanup. If two backups are written to the same
    // directory, the second must neither replace nor delete a file of the first.
    if (!store.create(BackupManifest.FILE, json.array())) {
      throw new FileAlreadyExistsException(BackupManifest.FILE);
    }
    written.add(directory.resolve(BackupDirectory.CHECKSUMS));
    written.add(directory.resolve(BackupManifest.FILE));
    manifest.files().stream()
        .map(file -> directory.resolve(Path.of(file).getName(0)))
        .distinct()
        .forEach(written::add);
    var expectedBytes = Math.max(1, manifest.expectedBytes());
    try (var upload = new BackupUpload(store, "")) {
      upload.put(BackupManifest.FILE, json.array());
      for (var file : manifest.files()) {
        copyFile(in, upload, file, expectedBytes);
      }
      upload.finish();
    }
    progress.accept(new BackupProgressValue(bytes, 1));
    return manifest.describe(directory, bytes);
  }

  private void copyFile(DataInputStream in, BackupUpload upload, String file, long expectedBytes) {
    var frame = next(in, Kind.DATA, Kind.END_OF_FILE);
    for (; frame.kind() == Kind.DATA; frame = next(in, Kind.DATA, Kind.END_OF_FILE)) {
      upload.append(file, frame.content());
      bytes += frame.content().size();
      progress.accept(
          new BackupProgressValue(bytes, Math.min(0.99, (double) bytes / expectedBytes)));
      throttle.accept(frame.content().size());
    }
    upload.endFile(file);
  }

  private BackupFrame next(DataInputStream in, Kind... expected) {
    while (!isCancelled.getAsBoolean()) {
      var frame = BackupFrame.read(in);
      if (List.of(expected).contains(frame.kind())) {
        return frame;
      } else if (frame.kind() == Kind.RESTART) {
        throw new Restart();
      } else if (frame.kind() != Kind.WAITING) {
        throw new BackupException(
            BackupException.Reason.FAILED, "The node has sent an unexpected " + frame.kind() + ".");
      }
    }
    throw new CancellationException("The backup was cancelled.");
  }
}
