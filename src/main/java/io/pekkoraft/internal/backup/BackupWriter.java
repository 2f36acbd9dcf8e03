package io.pekkoraft.internal.backup;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.internal.backup.Frame.Kind;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.Throttle;
import io.pekkoraft.internal.common.values.BackupProgressValue;
import io.pekkoraft.internal.objectstore.DirectoryStore;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Stores a stream of {@link Frame}s as a {@link BackupDirectory}. For one use. */
public final class BackupWriter {
  public static final long MIN_BYTES_PER_SECOND = 1 << 20;

  private final Path directory;
  private final Throttle throttle;
  private final Consumer<BackupProgress> progress;
  private final BooleanSupplier isCancelled;
  private final List<Path> written = new ArrayList<>();
  private long bytes;

  /** The node has voided the stream so far. */
  private static final class Restart extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /**
   * @throws IllegalArgumentException if the rate is too low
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
   * Blocks until the backup is durable. After any failure, its files are deleted.
   *
   * @param source opens the stream, once the directory is known to be usable
   * @throws BackupException if the directory has data, or the backup fails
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
      Files.deleteIfExists(file);
    }
    written.clear();

    bytes = 0;
  }

  private BackupInfo copy(DataInputStream in) throws IOException {
    var json = next(in, Kind.MANIFEST).content();
    var manifest = BackupManifest.parse(json.array());
    var store = new DirectoryStore(directory);
    // Of two backups into one directory, the second must neither replace nor delete a file.
    if (!store.create(BackupManifest.FILE, json.array())) {
      throw new FileAlreadyExistsException(BackupManifest.FILE);
    }
    var files = new LinkedHashMap<String, Iterator<Bytes>>();
    files.put(BackupManifest.FILE, List.of(json).iterator());
    for (var name : manifest.files()) {
      files.put(name, chunksOf(in, manifest, files.size() - 1));
    }
    written.add(directory.resolve(BackupDirectory.CHECKSUMS));
    files.keySet().forEach(name -> written.add(directory.resolve(name)));
    BackupDirectory.write(store, "", files, throttle);
    progress.accept(new BackupProgressValue(bytes, 1));
    return manifest.describe(directory, bytes);
  }

  /** Reads the frames of a file when they are asked for, and reports the progress. */
  private Iterator<Bytes> chunksOf(DataInputStream in, BackupManifest manifest, int file) {
    var fileBytes = new AtomicLong();
    return Stream.generate(() -> next(in, Kind.DATA, Kind.END_OF_FILE))
        .takeWhile(frame -> frame.kind() == Kind.DATA)
        .map(
            frame -> {
              bytes += frame.content().size();
              var fraction =
                  fractionOf(manifest, file, fileBytes.addAndGet(frame.content().size()));
              progress.accept(new BackupProgressValue(bytes, fraction));
              return frame.content();
            })
        .iterator();
  }

  /** Assumes that an event group is as large as the average of those before it. */
  private double fractionOf(BackupManifest manifest, int file, long fileBytes) {
    var snapshot = file - manifest.eventGroups();
    double expected =
        snapshot >= 0 ? manifest.snapshotBytes(snapshot) : (bytes - fileBytes) / Math.max(1, file);
    var share = expected == 0 ? 0 : Math.min(0.99, fileBytes / expected);
    return (file + share) / manifest.files().size();
  }

  private Frame next(DataInputStream in, Kind... expected) {
    while (!isCancelled.getAsBoolean()) {
      var frame = Frame.read(in);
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
