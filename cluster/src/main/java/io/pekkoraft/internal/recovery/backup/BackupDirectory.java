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
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and verifies a stored backup, which is either a standalone backup or a folder within the
 * archive (the continuous backup). A backup consists of:
 *
 * <ul>
 *   <li>the {@link BackupManifest}, which describes the contents;
 *   <li>the data files. For each event group (a Raft group that stores a share of the event store's
 *       entities), these are the files of a database checkpoint (a point-in-time copy of a RocksDB
 *       database), and a file with the batches of writes that follow the checkpoint. For each other
 *       group that the backup contains, there is a snapshot file;
 *   <li>the file {@code checksums}, in which each line has a file's name and its SHA-256 hash. The
 *       files of checkpoints are not listed there, because the manifest contains their CRC-32C
 *       checksums.
 * </ul>
 *
 * The methods block, and throw a {@link BackupException} on failure.
 */
public final class BackupDirectory {
  public static final String CHECKSUMS = "checksums";

  public static final String MANIFEST = BackupManifest.FILE;
  private static final Pattern CHECKSUM_LINE =
      Pattern.compile("((?:[\\w-]+/)?[^\\s/\\\\]+) ([0-9a-f]{64})");
  private static final String CHECKSUM_OF_NOTHING =
      HexFormat.of().formatHex(Sha256.newDigest().digest());
  private static final int BUFFER_BYTES = 256 << 10;

  /**
   * For a backup with more than this number of files, the folder is listed first, so that the size
   * of each file need not be requested individually.
   */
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
   * Opens a backup. Verifies the manifest, and checks that no file is missing or has been emptied.
   * The contents of the data files are not read.
   *
   * @param folder the backup's folder within {@code store}. The name is either empty or ends with
   *     {@code /}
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
            BackupManifest.fileOf(group, file.name()), HexFormat.of().toHexDigits(file.checksum()));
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

  /**
   * Returns the error for a backup without the file {@code checksums}. A backup in an unsupported
   * format version need not have that file, so this method parses the manifest first. For such a
   * version, the parser throws a {@link BackupException} about the format, which this method does
   * not catch.
   */
  private BackupException withoutChecksums() {
    try {
      store.get(folder + MANIFEST).ifPresent(BackupManifest::parse);
    } catch (IllegalArgumentException unreadable) {
      // Ignore the invalid manifest, because the error about the missing checksums file is
      // sufficient.
    }
    return damaged("is incomplete, or is no backup: it has no file " + CHECKSUMS);
  }

  /**
   * Requests the size of a file by name, unless the size is already known. This is needed even
   * after a listing, because a listing may omit objects.
   */
  private void findSize(String file) {
    if (!sizes.containsKey(folder + file)) {
      store.size(folder + file).ifPresent(size -> sizes.put(folder + file, size));
    }
  }

  private void requireSizes(int group) {
    for (var stored : manifest.checkpoints().get(group).files()) {
      var file = BackupManifest.fileOf(group, stored.name());
      if (sizeOf(file) != stored.size()) {
        throw mismatch(file);
      }
    }
  }

  /**
   * Returns the names of all files that have a checksum, except the manifest. For a backup in the
   * archive, the result can include files that the manifest does not name.
   */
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
   * Deletes a backup, which may be unfinished, without listing its folder. The manifest names the
   * files to delete, and is deleted last so that an interrupted deletion can be repeated.
   *
   * @param further additional files to delete, which the manifest does not name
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

  /**
   * Returns the local directory of the backup, or of the archive that contains the backup. Returns
   * empty if the backup is stored in S3.
   */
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

  /** Returns the format version of the data in the backup. */
  public int format() {
    return manifest.format();
  }

  public String folder() {
    return folder;
  }

  BackupManifest manifest() {
    return manifest;
  }

  /**
   * Returns the folders of the earlier backups in the same archive to which this backup refers for
   * the snapshots of unchanged machine groups (the Raft groups that {@code ClusterRaft} runs).
   */
  public Collection<String> referencedFolders() {
    return manifest.unchangedMachineGroups().values();
  }

  public BackupInfo info() {
    return root()
        .map(path -> manifest.describe(path.resolve(folder), bytes))
        .orElseGet(() -> manifest.describe(location(), bytes));
  }

  /** Verifies all data files against their checksums, and returns a description of the backup. */
  public BackupInfo verify(Consumer<BackupProgress> progress) {
    var done = new AtomicLong();
    verifyFiles(size ->
        progress.accept(
            new BackupProgressValue(done.addAndGet(size), (double) done.get() / bytes)));
    return info();
  }

  /**
   * Verifies all data files against their checksums.
   *
   * @param progress receives the number of bytes of each read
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

  /**
   * Verifies all data files against their checksums, one chunk at a time, so that the caller can
   * pause between chunks. This class is not thread-safe.
   */
  public final class Verification implements AutoCloseable {

    private final Iterator<String> files = dataFiles().iterator();
    private final byte[] buffer = new byte[BUFFER_BYTES];

    /** The file that is being read; null between two files. */
    private @Nullable OpenFile current;

    /**
     * Reads the next chunk, and verifies the checksum if the end of a file has been reached.
     * Returns the number of bytes read, or -1 when all files have been verified.
     */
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

  /** Returns the last batch of writes that the backup contains for each event group. */
  public List<SavedPosition> positions() {
    return manifest.checkpoints().stream().map(BackupManifest.EventGroup::position).toList();
  }

  public long bytesOfGroup(int group) {
    return manifest.filesOf(group).stream().mapToLong(this::sizeOf).sum();
  }

  long sizeOf(String file) {
    return sizes.get(folder + file);
  }

  public byte[] readAll(String file) {
    var content = new ByteArrayOutputStream();
    readChunks(file, content::writeBytes);
    return content.toByteArray();
  }

  /**
   * Passes the content of a file to {@code chunks}. The checksum is verified only at the end, after
   * all chunks have been passed on.
   */
  void readChunks(String file, Consumer<byte[]> chunks) {
    read(file, BackupDirectory::nextChunk, chunks);
  }

  /**
   * Returns true if this backup contains a snapshot of the given machine group, and the snapshot
   * matches its checksum. A reference to a snapshot in an earlier backup does not count.
   */
  public boolean hasIntactSnapshotOf(String group) {
    return manifest.machineGroups().stream()
        .anyMatch(saved -> saved.name().equals(group) && isIntact(saved.file()));
  }

  /** Reads a file, and returns true if it exists and matches its checksum. */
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

  /**
   * Copies a snapshot file to {@code out} as the first snapshot of a restored group, and verifies
   * the file's checksum. The copy has the same state, but no client sessions. See {@link
   * SnapshotContent#copyAsRestored}.
   *
   * @param restoredAt the log index to record in the copy as the point of the restore. It warns the
   *     state machine that the original group may have applied further commands after the backup
   *     was taken, which are now lost. An empty value means that no warning is needed, because the
   *     backup is known to include every command of the original group
   */
  void copyAsRestored(String file, Optional<LogIndex> restoredAt, OutputStream out) {
    Reader<byte[]> copyAll =
        in -> {
          SnapshotContent.copyAsRestored(in, restoredAt, out);
          return new byte[0];
        };
    read(file, copyAll, piece -> {});
  }

  /**
   * Reads the batches of writes that follow an event group's checkpoint, and passes them to {@code
   * batches} in order.
   */
  void readBatches(int group, Consumer<Bytes> batches) {
    var file = BackupManifest.batchesOf(group);
    // Verify the checksum first, because a corrupt length field could exhaust the heap.
    readChunks(file, chunk -> {});
    try (var open = new OpenFile(file)) {
      for (var rest = sizeOf(file); rest > 0; ) {
        var batch = open.read(in -> in.readNBytes(new DataInputStream(in).readInt()));
        batches.accept(Bytes.wrap(batch));
        rest -= Integer.BYTES + batch.length;
      }
      open.requireMatch();
    }
  }

  /**
   * Reads the next chunk, which is empty at the end of the stream. {@link
   * InputStream#readNBytes(int)} is not used, because it reads in small pieces.
   */
  private static byte[] nextChunk(InputStream in) throws IOException {
    var chunk = new byte[BUFFER_BYTES];
    var size = in.readNBytes(chunk, 0, chunk.length);
    return size == chunk.length ? chunk : Arrays.copyOf(chunk, size);
  }

  /**
   * Reads a file piece by piece, passes each piece to {@code pieces}, and verifies the checksum at
   * the end.
   *
   * @param reader returns the next piece, or an empty array at the end of the file
   */
  private void read(String file, Reader<byte[]> reader, Consumer<byte[]> pieces) {
    try (var open = new OpenFile(file)) {
      for (var piece = open.read(reader); piece.length > 0; piece = open.read(reader)) {
        pieces.accept(piece);
      }
      open.requireMatch();
    }
  }

  /** An open file of the backup, whose checksum is computed while the file is read. */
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

    /**
     * Throws if the computed checksum differs from the recorded checksum. This method must be
     * called after the whole file has been read.
     */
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
        // Ignore the error, because the file was only read and no data can be lost.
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
