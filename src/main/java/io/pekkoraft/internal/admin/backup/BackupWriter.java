package io.pekkoraft.internal.admin.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.internal.admin.backup.Frame.Kind;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.common.util.Sha256;
import io.pekkoraft.internal.eventstore.replica.CopyThrottle;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/**
 * Stores a stream of {@link Frame}s as a {@link BackupDirectory}. The checksums are written last,
 * and so mark the backup as complete. For one use.
 */
public final class BackupWriter {
  public static final long MIN_BYTES_PER_SECOND = 1 << 20;

  /** Small enough that a journal on the same disk hardly waits for a sync of the backup. */
  private static final int SYNC_BYTES = 2 << 20;

  private static final Kind[] FILE_FRAMES = {Kind.DATA, Kind.END_OF_FILE, Kind.RESTART};

  private final Path directory;
  private final CopyThrottle throttle;
  private final Consumer<BackupProgress> progress;
  private final BooleanSupplier isCancelled;
  private final List<Path> written = new ArrayList<>();
  private final StringBuilder checksums = new StringBuilder();
  private long bytes;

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
    this.throttle = new CopyThrottle(bytesPerSecond, System::nanoTime, LockSupport::parkNanos);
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
        var backup = copy(in);
        while (backup.isEmpty()) {
          discard();
          backup = copy(in);
        }
        return backup.get();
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
      Files.delete(file);
    }
    written.clear();
    checksums.setLength(0);
    bytes = 0;
  }

  /** Returns empty if the stream restarts. */
  private Optional<BackupInfo> copy(DataInputStream in) throws IOException {
    var json = next(in, Kind.MANIFEST).content().array();
    var manifest = BackupManifest.parse(json);
    writeSmall(BackupManifest.FILE, json);
    addChecksum(Sha256.newDigest().digest(json), BackupManifest.FILE);
    var files = manifest.files();
    for (var file = 0; file < files.size(); file++) {
      if (!copyFile(in, files.get(file), fractionOf(manifest, file, files.size()))) {
        return Optional.empty();
      }
    }
    var unfinished =
        writeSmall(BackupDirectory.CHECKSUMS + ".new", checksums.toString().getBytes(UTF_8));
    DataDirectory.sync(directory);
    written.add(
        Files.move(
            unfinished,
            directory.resolve(BackupDirectory.CHECKSUMS),
            StandardCopyOption.ATOMIC_MOVE));
    DataDirectory.sync(directory);
    progress.accept(new BackupProgress(bytes, 1));
    return Optional.of(manifest.describe(directory, bytes));
  }

  /** Assumes that an event group is as large as the average of those before it. */
  private DoubleSupplier fractionOf(BackupManifest manifest, int file, int files) {
    var start = bytes;
    var plain = file - manifest.eventGroups();
    double expected =
        plain >= 0 ? manifest.plainGroups().get(plain).bytes() : start / Math.max(1, file);
    return () -> (file + (expected == 0 ? 0 : Math.min(0.99, (bytes - start) / expected))) / files;
  }

  /** Returns false if the stream restarts. */
  private boolean copyFile(DataInputStream in, String name, DoubleSupplier fraction)
      throws IOException {
    var digest = Sha256.newDigest();
    try (var channel = create(name)) {
      var syncedBytes = bytes;
      for (var frame = next(in, FILE_FRAMES);
          frame.kind() != Kind.END_OF_FILE;
          frame = next(in, FILE_FRAMES)) {
        if (frame.kind() == Kind.RESTART) {
          return false;
        }
        digest.update(frame.content().buffer());
        writeFully(channel, frame.content().buffer());
        bytes += frame.content().size();
        if (bytes - syncedBytes >= SYNC_BYTES) {
          syncedBytes = bytes;
          channel.force(false);
        }
        progress.accept(new BackupProgress(bytes, fraction.getAsDouble()));
        throttle.accept(frame.content().size());
      }
      channel.force(true);
    }
    addChecksum(digest.digest(), name);
    return true;
  }

  private Frame next(DataInputStream in, Kind... expected) {
    while (!isCancelled.getAsBoolean()) {
      var frame = Frame.read(in);
      if (List.of(expected).contains(frame.kind())) {
        return frame;
      } else if (frame.kind() != Kind.WAITING) {
        throw new BackupException(
            BackupException.Reason.FAILED, "The node has sent an unexpected " + frame.kind() + ".");
      }
    }
    throw new CancellationException("The backup was cancelled.");
  }

  private void addChecksum(byte[] sha256, String name) {
    checksums.append(BackupDirectory.checksumLine(sha256, name));
  }

  private Path writeSmall(String name, byte[] content) throws IOException {
    try (var channel = create(name)) {
      writeFully(channel, ByteBuffer.wrap(content));
      channel.force(true);
    }
    return directory.resolve(name);
  }

  private FileChannel create(String name) throws IOException {
    var file = directory.resolve(name);
    var channel = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    written.add(file);
    return channel;
  }

  private static void writeFully(FileChannel channel, ByteBuffer content) throws IOException {
    while (content.hasRemaining()) {
      channel.write(content);
    }
  }
}
