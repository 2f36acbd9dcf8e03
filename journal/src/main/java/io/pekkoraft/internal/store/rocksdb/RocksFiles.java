package io.pekkoraft.internal.store.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.rocksdb.StorageEngine.Damaged;
import io.pekkoraft.internal.store.rocksdb.StorageEngine.Failure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Verifies the files of one RocksDB database for a {@link RocksEngine}, links them into
 * checkpoints, and records whether the database is damaged.
 *
 * <p>The files that matter are the table (SST) files, the MANIFEST, which lists the table files,
 * and the file CURRENT, which names the MANIFEST. When corruption is found in a writable database,
 * this class writes a marker file into the database's directory, so that the database remains
 * unusable after a restart. This class is thread-safe.
 */
final class RocksFiles {
  private static final String CURRENT = "CURRENT";
  private static final String MANIFEST = "MANIFEST-\\d+";
  private static final String TABLE = ".*[.]sst";
  private static final int READ_BYTES = 256 * 1024;

  private final Path directory;
  private final boolean isWritable;
  private volatile Optional<String> damage = Optional.empty();

  /**
   * The files that an open RocksDB database uses at one moment.
   *
   * @param manifest the file name of the MANIFEST
   * @param manifestBytes the length of the MANIFEST at that moment
   */
  record Live(String manifest, long manifestBytes, List<StoredFile> tables) {}

  RocksFiles(Path directory, boolean isWritable) {
    this.directory = directory;
    this.isWritable = isWritable;
  }

  private Set<String> filesIn(String regex) {
    var names = directory.toFile().list((parent, name) -> name.matches(regex));
    return Set.copyOf(names == null ? List.of() : List.of(names));
  }

  Set<String> tablesAndManifests() {
    return filesIn(TABLE + "|" + MANIFEST);
  }

  /**
   * Returns the reason why the directory is marked as damaged, which is normally the text of its
   * damage marker file, or empty if the directory is not marked.
   */
  private Optional<String> mark() {
    var file = directory.resolve(StorageEngine.DAMAGE_MARK);
    try {
      return Files.exists(file) ? new ChecksummedFile(file).read() : Optional.empty();
    } catch (IOException e) {
      return Optional.of("the database contains the marker file " + StorageEngine.DAMAGE_MARK);
    }
  }

  /**
   * Marks the database as damaged, and returns the exception for the caller to throw. If the
   * database is already marked, the first reason is kept. Unless the database is read-only, the
   * reason is also written to a marker file, because after a restart RocksDB would otherwise serve
   * the data until it encountered the corruption again.
   */
  synchronized Damaged damaged(String reason) {
    var isFirst = damage.isEmpty();
    damage = damage.or(() -> Optional.of(reason));
    var failure =
        new Damaged("The event store in [" + directory + "] is damaged: " + damage.get() + ".");
    if (isFirst && isWritable && mark().isEmpty()) {
      try {
        new ChecksummedFile(directory.resolve(StorageEngine.DAMAGE_MARK)).write(reason);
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
        : diskFailure(directory, cause);
  }

  static Failure diskFailure(Path path, Exception cause) {
    return new Failure(
        "The event store in ["
            + path
            + "] failed: "
            + cause
            + ". Check the disk, its free space and the permissions.",
        cause);
  }

  /**
   * Checks the directory before RocksDB opens it, and throws {@link Damaged} if it is marked as
   * damaged, if it has table files but no CURRENT, if CURRENT names no existing MANIFEST, or if the
   * check finds a MANIFEST record with a wrong length. With such corruption of CURRENT or the
   * MANIFEST, RocksDB could delete intact table files or report what looks like a disk failure.
   */
  void checkBeforeOpening() throws IOException {
    damage = mark();
    requireSound();
    if (!filesIn(TABLE).isEmpty() || Files.exists(directory.resolve(CURRENT))) {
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

  /**
   * Returns the content of a file in the database's directory, or an empty array if the file does
   * not exist.
   */
  private byte[] read(String name) throws IOException {
    try {
      return Files.readAllBytes(directory.resolve(name));
    } catch (NoSuchFileException e) {
      return new byte[0];
    }
  }

  /**
   * Verifies the MANIFEST and the file CURRENT of an open database, and marks the database as
   * damaged if the check finds corruption. RocksDB may replace the MANIFEST during the check, so a
   * problem counts only if the database still uses the same MANIFEST afterwards.
   */
  void verifyManifest(Supplier<Live> live) {
    var before = live.get();
    try {
      var isValid = isValid(read(before.manifest()), before);
      var isNamed = currentManifest().isPresent();
      if (!(isValid && isNamed) && isMounted() && live.get().manifest().equals(before.manifest())) {
        throw isNamed ? wrongManifest(before) : noManifest();
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private static boolean isValid(byte[] manifest, Live live) {
    return new ManifestCheck(manifest).validBytes() >= live.manifestBytes();
  }

  private Damaged wrongManifest(Live live) {
    return damaged(live.manifest() + " has a wrong checksum or size");
  }

  void verify(StoredFile table, Supplier<Live> live) {
    try {
      var problem = problemOf(table);
      if (problem.isPresent() && isMounted() && live.get().tables().contains(table)) {
        throw damaged(table.name() + " " + problem.get());
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /**
   * Creates a checkpoint in {@code target}, and returns its files. The method hard-links the table
   * files, copies the part of the MANIFEST that describes them, and writes the file CURRENT. The
   * caller must prevent RocksDB from deleting files during this call.
   */
  List<StoredFile> linkInto(Path target, Live live, StoreFiles disk) {
    byte[] manifest;
    try {
      manifest = Arrays.copyOf(read(live.manifest()), Math.toIntExact(live.manifestBytes()));
    } catch (IOException e) {
      throw failure(e);
    }
    if (!isValid(manifest, live) && isMounted()) {
      throw wrongManifest(live);
    }
    var linked = new ArrayList<>(live.tables());
    for (var table : live.tables()) {
      if (disk.size(directory.resolve(table.name())).orElse(-1) != table.size() && isMounted()) {
        throw damaged(table.name() + " is missing or has a wrong size");
      }
      disk.link(directory.resolve(table.name()), target.resolve(table.name()));
    }
    linked.add(write(disk, target.resolve(live.manifest()), manifest));
    linked.add(write(disk, target.resolve(CURRENT), (live.manifest() + "\n").getBytes(UTF_8)));
    disk.sync(target);
    return linked;
  }

  private static StoredFile write(StoreFiles disk, Path file, byte[] content) {
    disk.append(file, Bytes.wrap(content));
    disk.sync(file);
    return StoredFile.of(file.getFileName().toString(), content);
  }

  /**
   * Returns true if the database's directory exists. If the whole directory is gone, for example
   * because the volume was unmounted, missing files are not evidence that the data is corrupt.
   */
  private boolean isMounted() {
    return Files.isDirectory(directory);
  }

  private Optional<String> problemOf(StoredFile table) throws IOException {
    var crc = new CRC32C();
    var buffer = new byte[READ_BYTES];
    try (var in = Files.newInputStream(directory.resolve(table.name()))) {
      try {
        for (var size = in.read(buffer); size >= 0; size = in.read(buffer)) {
          crc.update(buffer, 0, size);
        }
      } catch (IOException badSector) {
        return Optional.of("can't be read: " + badSector);
      }
    } catch (NoSuchFileException e) {
      return Optional.of("is missing");
    }
    return table.checksum() == (int) crc.getValue()
        ? Optional.empty()
        : Optional.of("has a wrong checksum");
  }
}
