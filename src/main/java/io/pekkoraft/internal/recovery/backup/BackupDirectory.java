package io.pekkoraft.internal.recovery.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Sha256;
import io.pekkoraft.internal.core.common.values.BackupProgressValue;
import io.pekkoraft.internal.core.raft.persistence.SnapshotContent;
import io.pekkoraft.internal.recovery.objectstore.DirectoryStore;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Mutations;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a backup: the {@link BackupManifest}, its data files, and the file {@code checksums}, whose
 * lines have a file's name and its SHA-256. The files of checkpoints have their CRC-32C in the
 * manifest instead. The methods block, and throw a {@link BackupException}.
 */
public final class BackupDirectory {
  public static final String CHECKSUMS = "checksums";

  public static final String MANIFEST = BackupManifest.FILE;
  private static final Pattern CHECKSUM_LINE =
      Pattern.compile("((?:[\\w-]+/)?[^\\s/\\\\]+) ([0-9a-f]{64})");
  private static final String CHECKSUM_OF_NOTHING =
      HexFormat.of().formatHex(Sha256.newDigest().digest());
  private static final int BUFFER_BYTES = 256 << 10;

  /** With more files, one listing replaces the requests for their sizes. */
  private static final int FEW_FILES = 50;

  private final ObjectStore store;
  private final String folder;
  private final Map<String, Long> sizes = new HashMap<>();
  private final Map<String, String> checksums = new LinkedHashMap<>();
  private final BackupManifest manifest;
  private final long bytes;

  private interface Reader<T> {
    T read(InputStream in) throws IOException;
  }

  /**
   * Checks the manifest, and that no file is missing or emptied.
   *
   * @param folder empty, or ends with {@code /}
   */
  public BackupDirectory(ObjectStore store, String folder) {
    this.store = store;
    this.folder = folder;
    var lines = store.get(folder + CHECKSUMS).orElseThrow(this::withoutChecksums);
    for (var line : new String(lines, ISO_8859_1).lines().toList()) {
      var match = CHECKSUM_LINE.matcher(line);
      if (!match.matches()) {
        throw damaged("is damaged: " + CHECKSUMS + " has an invalid line");
      }
      checksums.put(match.group(1), match.group(2));
    }
    findSize(MANIFEST);
    try {
      this.manifest = BackupManifest.parse(readAll(BackupManifest.FILE));
    } catch (IllegalArgumentException e) {
      throw damaged("has an invalid " + BackupManifest.FILE + ": " + e.getMessage());
    }
    for (var group = 0; group < manifest.eventGroups(); group++) {
      for (var file : manifest.checkpoints().get(group).files()) {
        checksums.put(
            BackupManifest.fileOf(group, file), HexFormat.of().toHexDigits(file.checksum()));
      }
    }
    if (checksums.size() > FEW_FILES) {
      sizes.putAll(store.list(folder));
    }
    checksums.keySet().forEach(this::findSize);
    manifest.files().forEach(this::require);
    IntStream.range(0, manifest.eventGroups()).forEach(this::requireSizes);
    this.bytes = dataFiles().stream().mapToLong(file -> sizes.get(require(file))).sum();
  }

  /** A backup of another format need not have that file, and is refused for its format. */
  private BackupException withoutChecksums() {
    try {
      store.get(folder + MANIFEST).ifPresent(BackupManifest::parse);
    } catch (IllegalArgumentException unreadable) {
      // The missing file says enough.
    }
    return damaged("is incomplete, or is no backup: it has no file " + CHECKSUMS);
  }

  /** A listing may leave objects out. */
  private void findSize(String file) {
    if (!sizes.containsKey(folder + file)) {
      store.size(folder + file).ifPresent(size -> sizes.put(folder + file, size));
    }
  }

  private void requireSizes(int group) {
    for (var stored : manifest.checkpoints().get(group).files()) {
      var file = BackupManifest.fileOf(group, stored);
      if (sizeOf(file) != stored.size()) {
        throw mismatch(file);
      }
    }
  }

  /** All files but the manifest. The archive adds files that the manifest does not name. */
  private List<String> dataFiles() {
    return checksums.keySet().stream().filter(file -> !file.equals(MANIFEST)).toList();
  }

  public static BackupDirectory open(Path path) {
    if (!Files.isDirectory(path)) {
      throw new BackupException(
          BackupException.Reason.REFUSED, "[" + path + "] is not a directory.");
    }
    return new BackupDirectory(new DirectoryStore(path), "");
  }

  /**
   * Deletes a backup, also an unfinished one, without a listing. The manifest goes last, so that it
   * can be repeated.
   *
   * @param further the files that the manifest does not name
   */
  public static void delete(ObjectStore store, String folder, List<String> further) {
    store.delete(folder + CHECKSUMS);
    Stream.concat(
            further.stream(),
            store.get(folder + MANIFEST).stream().flatMap(BackupDirectory::filesIn))
        .forEach(file -> store.delete(folder + file));
    store.delete(folder + MANIFEST);
  }

  private static Stream<String> filesIn(byte[] manifest) {
    try {
      return BackupManifest.parse(manifest).files().stream();
    } catch (IllegalArgumentException | BackupException unreadable) {
      return Stream.empty();
    }
  }

  /** The directory of the backup, or of its archive; empty in S3. */
  Optional<Path> root() {
    return store instanceof DirectoryStore directory
        ? Optional.of(directory.root().toAbsolutePath().normalize())
        : Optional.empty();
  }

  private String location() {
    return folder.isEmpty() ? store.toString() : store + "/" + folder;
  }

  public ObjectStore store() {
    return store;
  }

  /** The format version of the data. */
  public int format() {
    return manifest.format();
  }

  public String folder() {
    return folder;
  }

  BackupManifest manifest() {
    return manifest;
  }

  /** The folders of the earlier backups that have the snapshots of the unchanged machine groups. */
  public Collection<String> referencedFolders() {
    return manifest.unchangedMachineGroups().values();
  }

  public BackupInfo info() {
    return root()
        .map(path -> manifest.describe(path.resolve(folder), bytes))
        .orElseGet(() -> manifest.describe(location(), bytes));
  }

  /** Compares all files with their checksums. */
  public BackupInfo verify(Consumer<BackupProgress> progress) {
    var done = new AtomicLong();
    verifyFiles(
        size ->
            progress.accept(
                new BackupProgressValue(done.addAndGet(size), (double) done.get() / bytes)));
    return info();
  }

  /**
   * @param progress gets the size of each read
   */
  public void verifyFiles(LongConsumer progress) {
    try (var verification = verification()) {
      for (var size = verification.next(); size >= 0; size = verification.next()) {
        progress.accept(size);
      }
    }
  }

  public Verification verification() {
    return new Verification();
  }

  /** Compares all files with their checksums, one chunk at a time. Not thread-safe. */
  public final class Verification implements AutoCloseable {

    private final Iterator<String> files = dataFiles().iterator();
    private final byte[] buffer = new byte[BUFFER_BYTES];

    /** Null between two files. */
    private @Nullable OpenFile current;

    /** Returns how many bytes it has read; -1 when all files are verified. */
    public int next() {
      if (current == null && !files.hasNext()) {
        return -1;
      } else if (current == null) {
        current = new OpenFile(files.next());
      }
      var size = current.read(in -> in.readNBytes(buffer, 0, buffer.length));
      if (size < buffer.length) {
        current.requireMatch();
        close();
      }
      return size;
    }

    @Override
    public void close() {
      if (current != null) {
        current.close();
        current = null;
      }
    }
  }

  /** The last batch that the backup has of each event group. */
  public List<BatchPosition> positions() {
    return manifest.checkpoints().stream().map(BackupManifest.EventGroup::position).toList();
  }

  public long bytesOfGroup(int group) {
    return manifest.filesOf(group).stream().mapToLong(this::sizeOf).sum();
  }

  long sizeOf(String file) {
    return sizes.get(folder + file);
  }

  /** Nothing in the event groups of the backup was deleted before this time. */
  public Instant oldestDeletion() {
    return manifest.checkpoints().stream()
        .flatMap(group -> group.erasureMark().stream())
        .reduce(Instant.parse(manifest.time()), BinaryOperator.minBy(Instant::compareTo));
  }

  public byte[] readAll(String file) {
    var content = new ByteArrayOutputStream();
    readChunks(file, content::writeBytes);
    return content.toByteArray();
  }

  /** Passes on the bytes of a file, and compares its checksum at the end. */
  void readChunks(String file, Consumer<byte[]> chunks) {
    read(file, BackupDirectory::nextChunk, chunks);
  }

  /** Whether this backup itself has a snapshot of a machine group that matches its checksum. */
  public boolean hasIntactSnapshotOf(String group) {
    return manifest.machineGroups().stream()
        .anyMatch(saved -> saved.name().equals(group) && isIntact(saved.file()));
  }

  /** Whether a file matches its checksum. */
  boolean isIntact(String file) {
    try {
      readChunks(file, chunk -> {});
      return true;
    } catch (BackupException e) {
      if (e.reason() != BackupException.Reason.DAMAGED) {
        throw e;
      }
      return false;
    }
  }

  /** See {@link SnapshotContent#copyAsRestored}. */
  void copyAsRestored(String file, Optional<LogIndex> restoredAt, OutputStream out) {
    Reader<byte[]> copyAll =
        in -> {
          SnapshotContent.copyAsRestored(in, restoredAt, out);
          return new byte[0];
        };
    read(file, copyAll, piece -> {});
  }

  /** Passes on the batches that follow a group's checkpoint. */
  void readBatches(int group, Consumer<Mutations> batches) {
    var file = BackupManifest.batchesOf(group);
    readChunks(file, chunk -> {}); // A damaged length must not fill the heap.
    try (var open = new OpenFile(file)) {
      for (var rest = sizeOf(file); rest > 0; ) {
        var batch = open.read(in -> in.readNBytes(new DataInputStream(in).readInt()));
        batches.accept(Mutations.parse(Bytes.wrap(batch)));
        rest -= Integer.BYTES + batch.length;
      }
      open.requireMatch();
    }
  }

  /** Unlike {@link InputStream#readNBytes(int)}, it does not read in pieces of 8 KiB. */
  private static byte[] nextChunk(InputStream in) throws IOException {
    var chunk = new byte[BUFFER_BYTES];
    var size = in.readNBytes(chunk, 0, chunk.length);
    return size == chunk.length ? chunk : Arrays.copyOf(chunk, size);
  }

  /**
   * @param reader returns the next piece; an empty one at the end
   */
  private void read(String file, Reader<byte[]> reader, Consumer<byte[]> pieces) {
    try (var open = new OpenFile(file)) {
      for (var piece = open.read(reader); piece.length > 0; piece = open.read(reader)) {
        pieces.accept(piece);
      }
      open.requireMatch();
    }
  }

  /** A file whose checksum is computed while it is read. */
  private final class OpenFile implements AutoCloseable {

    private final String file;
    private final MessageDigest digest = Sha256.newDigest();
    private final CRC32C crc = new CRC32C();
    private final InputStream in;

    OpenFile(String file) {
      var stored = store.open(require(file)).orElseThrow(() -> missing(file));
      this.file = file;
      this.in =
          new BufferedInputStream(
              BackupManifest.isOfCheckpoint(file)
                  ? new CheckedInputStream(stored, crc)
                  : new DigestInputStream(stored, digest));
    }

    <T> T read(Reader<T> reader) {
      try {
        return reader.read(in);
      } catch (IOException e) {
        throw store.failure(folder + file, e);
      }
    }

    /** Call it at the end of the file. */
    void requireMatch() {
      var found =
          BackupManifest.isOfCheckpoint(file)
              ? HexFormat.of().toHexDigits((int) crc.getValue())
              : HexFormat.of().formatHex(digest.digest());
      if (!found.equals(checksums.get(file))) {
        throw mismatch(file);
      }
    }

    @Override
    public void close() {
      try {
        in.close();
      } catch (IOException ignored) {
        // It was only read.
      }
    }
  }

  private String require(String file) {
    if (!checksums.containsKey(file)) {
      throw damaged("is damaged: " + CHECKSUMS + " has no line for " + file);
    } else if (!sizes.containsKey(folder + file)) {
      throw missing(file);
    } else if (sizes.get(folder + file) == 0 && !checksums.get(file).equals(CHECKSUM_OF_NOTHING)) {
      throw mismatch(file);
    }
    return folder + file;
  }

  private BackupException mismatch(String file) {
    return damaged("is damaged: " + file + " does not match its checksum");
  }

  private BackupException missing(String file) {
    return damaged("is incomplete: " + file + " is missing");
  }

  private BackupException damaged(String problem) {
    return new BackupException(
        BackupException.Reason.DAMAGED,
        "The backup in ["
            + location()
            + "] "
            + problem
            + (folder.isEmpty()
                ? ". Use another copy or another backup."
                : ". If you remove this base backup, restores use the one before it."));
  }
}
