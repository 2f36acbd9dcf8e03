package io.pekkoraft.internal.eventstore.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.common.files.ChecksummedFile;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.common.util.Waiter;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine.Damaged;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine.Failure;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Checks the files of a RocksDB, and keeps the mark of their damage and the position of the scrub.
 * Thread-safe.
 */
public final class RocksFiles {
  private static final String MARK = "DAMAGED";
  private static final String SCRUB = "SCRUB";
  private static final String SCRUB_OR_UNFINISHED = SCRUB + ".*";
  private static final String CURRENT = "CURRENT";
  private static final String MANIFEST = "MANIFEST-\\d+";
  private static final String TABLE = ".*[.]sst";
  private static final int READ_BYTES = 256 * 1024;

  private final Path directory;
  private final boolean isWritable;
  private volatile Optional<String> damage = Optional.empty();

  /** The files that an open RocksDB relies on at one moment. */
  record Live(String manifest, long manifestBytes, List<LiveFileMetaData> tables) {}

  RocksFiles(Path directory, boolean isWritable) {
    this.directory = directory;
    this.isWritable = isWritable;
  }

  /** Whether a directory holds flushed data. */
  public static boolean hasTables(Path directory) {
    return !filesIn(directory, TABLE).isEmpty();
  }

  private static Set<String> filesIn(Path directory, String regex) {
    var names = directory.toFile().list((parent, name) -> name.matches(regex));
    return Set.copyOf(names == null ? List.of() : List.of(names));
  }

  Set<String> tablesAndManifests() {
    return filesIn(directory, TABLE + "|" + MANIFEST);
  }

  /**
   * Waits until only live tables are left of some files. RocksDB deletes a replaced table only
   * after the scans and compactions that began before.
   */
  void awaitDeletion(Set<String> names, Supplier<Live> live, Waiter waiter) {
    var obsolete = new HashSet<>(names);
    waiter.until(
        "RocksDB to delete its old files",
        () -> {
          live.get().tables().forEach(table -> obsolete.remove(table.fileName().substring(1)));
          return Collections.disjoint(tablesAndManifests(), obsolete);
        });
  }

  /** Why a directory is marked as damaged; empty if it is not. */
  public static Optional<String> mark(Path directory) {
    var file = directory.resolve(MARK);
    try {
      return Files.exists(file) ? new ChecksummedFile(file).read() : Optional.empty();
    } catch (IOException e) {
      return Optional.of("it has the file " + MARK);
    }
  }

  /**
   * Marks the directory. The first reason stays. The mark is a file, because after a restart
   * RocksDB would serve the store until it met the damage again.
   */
  synchronized Damaged damaged(String reason) {
    var isFirst = damage.isEmpty();
    damage = damage.or(() -> Optional.of(reason));
    var failure =
        new Damaged("The event store in [" + directory + "] is damaged: " + damage.get() + ".");
    if (isFirst && isWritable && mark(directory).isEmpty()) {
      try {
        new ChecksummedFile(directory.resolve(MARK)).write(reason);
      } catch (IOException e) {
        failure.addSuppressed(e);
      }
    }
    return failure;
  }

  void requireSound() {
    if (damage.isPresent()) {
      throw damaged(damage.get());
    }
  }

  Failure failure(Exception cause) {
    if (cause instanceof Failure known) {
      return known;
    }
    return cause instanceof RocksDBException rocks
            && rocks.getStatus() != null
            && rocks.getStatus().getCode() == Status.Code.Corruption
        ? damaged(cause.getMessage())
        : new Failure(
            "The event store in ["
                + directory
                + "] failed: "
                + cause
                + ". Check the disk, its free space and the permissions.",
            cause);
  }

  /** Finds the damage with which RocksDB would delete sound tables, or blame the disk. */
  void checkBeforeOpening() throws IOException {
    damage = mark(directory);
    requireSound();
    if (hasTables(directory) || Files.exists(directory.resolve(CURRENT))) {
      var manifest = currentManifest().orElseThrow(this::noManifest);
      if (new ManifestCheck(read(manifest)).hasWrongLength()) {
        throw damaged("a record of " + manifest + " has a wrong length");
      }
    }
  }

  private Damaged noManifest() {
    return damaged("the file CURRENT is missing, or names no existing MANIFEST");
  }

  private Optional<String> currentManifest() throws IOException {
    return Optional.of(new String(read(CURRENT), UTF_8))
        .filter(text -> text.matches(MANIFEST + "\n"))
        .map(String::strip)
        .filter(name -> !Files.notExists(directory.resolve(name)));
  }

  /** A missing file counts as empty. */
  private byte[] read(String name) throws IOException {
    try {
      return Files.readAllBytes(directory.resolve(name));
    } catch (NoSuchFileException e) {
      return new byte[0];
    }
  }

  Optional<String> scrubPosition() {
    try {
      return new ChecksummedFile(directory.resolve(SCRUB))
          .read()
          .or(() -> filesIn(directory, SCRUB_OR_UNFINISHED).stream().findAny().map(name -> ""));
    } catch (IOException e) {
      return Optional.of("");
    }
  }

  void saveScrubPosition(String text) {
    try {
      if (isWritable) {
        new ChecksummedFile(directory.resolve(SCRUB)).write(text);
      }
    } catch (IOException e) {
      deleteScrubPosition(); // The old text must not stay, and this works on a full disk too.
    }
  }

  private void deleteScrubPosition() {
    try {
      for (var name : filesIn(directory, SCRUB_OR_UNFINISHED)) {
        DataDirectory.deleteTree(directory.resolve(name));
      }
      DataDirectory.sync(directory);
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /** RocksDB replaces files meanwhile, so a finding counts only if its file is still live. */
  void verify(Supplier<Live> live, long lastTable, LongConsumer onVerified, IntConsumer throttle) {
    var before = live.get();
    try {
      var isValid =
          new ManifestCheck(read(before.manifest())).validBytes() >= before.manifestBytes();
      var isNamed = currentManifest().isPresent();
      if (!(isValid && isNamed) && isMounted() && live.get().manifest().equals(before.manifest())) {
        throw isNamed ? damaged(before.manifest() + " has a wrong checksum or size") : noManifest();
      }
      throttle.accept(Math.toIntExact(before.manifestBytes()));
      var tables = new ArrayList<>(before.tables());
      tables.removeIf(table -> numberOf(table) >= lastTable);
      tables.sort(Comparator.comparingLong(RocksFiles::numberOf).reversed());
      for (var table : tables) {
        var name = Path.of(table.fileName()).getFileName();
        var problem = problemOf(directory.resolve(name), table.fileChecksum(), throttle);
        if (problem.isPresent()
            && isMounted()
            && live.get().tables().stream()
                .anyMatch(it -> it.fileName().equals(table.fileName()))) {
          throw damaged(name + " " + problem.get());
        }
        onVerified.accept(numberOf(table));
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private static long numberOf(LiveFileMetaData table) {
    return Long.parseLong(table.fileName().replaceAll("\\D", ""));
  }

  /** If the whole directory is gone, the missing files say nothing about the data. */
  private boolean isMounted() {
    return Files.isDirectory(directory);
  }

  /**
   * @param checksum empty for a table that was written without one
   */
  private static Optional<String> problemOf(Path table, byte[] checksum, IntConsumer throttle)
      throws IOException {
    var crc = new CRC32C();
    var buffer = new byte[READ_BYTES];
    try (var in = Files.newInputStream(table)) {
      try {
        for (var size = in.read(buffer); size >= 0; size = in.read(buffer)) {
          crc.update(buffer, 0, size);
          throttle.accept(size);
        }
      } catch (IOException badSector) {
        return Optional.of("can't be read: " + badSector);
      }
    } catch (NoSuchFileException e) {
      return Optional.of("is missing");
    }
    return checksum.length == 0 || ByteBuffer.wrap(checksum).getInt() == (int) crc.getValue()
        ? Optional.empty()
        : Optional.of("has a wrong checksum");
  }
}
