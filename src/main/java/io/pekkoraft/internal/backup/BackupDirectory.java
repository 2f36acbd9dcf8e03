package io.pekkoraft.internal.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.Sha256;
import io.pekkoraft.internal.common.values.BackupProgressValue;
import io.pekkoraft.internal.eventstore.replica.CompressedPage;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.objectstore.DirectoryStore;
import io.pekkoraft.internal.objectstore.ObjectStore;
import io.pekkoraft.internal.raft.persistence.SnapshotContent;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Writes and reads a backup: the {@link BackupManifest}, its data files, and {@code SHA256SUMS} in
 * the format of {@code sha256sum}. The methods block, and throw a {@link BackupException}.
 */
public final class BackupDirectory {
  public static final String CHECKSUMS = "SHA256SUMS";

  public static final String MANIFEST = BackupManifest.FILE;
  private static final Pattern CHECKSUM_LINE = Pattern.compile("([0-9a-f]{64})  ([^\\s/\\\\]+)");
  private static final String CHECKSUM_OF_NOTHING =
      HexFormat.of().formatHex(Sha256.newDigest().digest());
  private static final int BUFFER_BYTES = 256 << 10;

  /** A page that claims more may have a damaged length, which must not fill the heap. */
  private static final int PLAUSIBLE_PAGE_BYTES = 32 << 20;

  private final ObjectStore store;
  private final String folder;
  private final Map<String, Long> sizes = new HashMap<>();
  private final Map<String, String> checksums = new HashMap<>();
  private final BackupManifest manifest;
  private final long bytes;

  /** Takes the content of a file piece by piece. */
  private interface Reader {
    /** Returns the next piece; an empty one at the end. */
    byte[] next(InputStream in) throws IOException;
  }

  /**
   * Checks the manifest, and that no file is missing or emptied.
   *
   * @param folder empty, or ends with {@code /}
   */
  public BackupDirectory(ObjectStore store, String folder) {
    this.store = store;
    this.folder = folder;
    var lines =
        store
            .get(folder + CHECKSUMS)
            .orElseThrow(
                () -> damaged("is incomplete, or is no backup: it has no file " + CHECKSUMS));

    for (var line : new String(lines, ISO_8859_1).lines().toList()) {
      var match = CHECKSUM_LINE.matcher(line);
      if (!match.matches()) {
        throw damaged("is damaged: " + CHECKSUMS + " has an invalid line");
      }
      checksums.put(match.group(2), match.group(1));
      store
          .size(folder + match.group(2))
          .ifPresent(size -> sizes.put(folder + match.group(2), size));
    }

    try {
      this.manifest = BackupManifest.parse(readAll(BackupManifest.FILE));
    } catch (IllegalArgumentException e) {
      throw damaged("has an invalid " + BackupManifest.FILE + ": " + e.getMessage());
    }
    var total = 0L;
    for (var file : manifest.files()) {
      total += sizes.get(require(file));
    }
    checksums.keySet().forEach(this::require);
    this.bytes = total;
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

  /**
   * Writes the files of a backup in their order. The checksums come last, and so mark it as
   * complete.
   *
   * @param onChunk gets the size of each chunk, and may pause or throw
   */
  public static void write(
      ObjectStore store, String folder, Map<String, Iterator<Bytes>> files, IntConsumer onChunk) {
    var lines = new StringBuilder();
    for (var file : files.entrySet()) {
      var digest = Sha256.newDigest();
      var content = file.getValue();
      store.put(
          folder + file.getKey(),
          new Iterator<>() {
            @Override
            public boolean hasNext() {
              return content.hasNext();
            }

            @Override
            public Bytes next() {
              var chunk = content.next();
              digest.update(chunk.array(), chunk.offset(), chunk.size());
              onChunk.accept(chunk.size());
              return chunk;
            }
          });
      lines.append(HexFormat.of().formatHex(digest.digest()) + "  " + file.getKey() + "\n");
    }
    store.put(folder + CHECKSUMS, lines.toString().getBytes(UTF_8));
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

  BackupManifest manifest() {
    return manifest;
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
    manifest.files().forEach(file -> readChunks(file, chunk -> progress.accept(chunk.length)));
  }

  /** Like {@link #verifyFiles}, for one event group. */
  public void verifyGroup(int group) {
    readChunks(BackupManifest.eventGroupFile(group), chunk -> {});
  }

  /**
   * @param to exclusive
   */
  public long bytesOfGroups(int from, int to) {
    return IntStream.range(from, to)
        .mapToLong(group -> sizes.get(folder + BackupManifest.eventGroupFile(group)))
        .sum();
  }

  public byte[] readAll(String file) {
    var content = new ByteArrayOutputStream();
    readChunks(file, content::writeBytes);
    return content.toByteArray();
  }

  /** Passes on the bytes of a file, and compares its checksum at the end. */
  void readChunks(String file, Consumer<byte[]> chunks) {
    read(file, in -> in.readNBytes(BUFFER_BYTES), chunks);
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
  void copyAsRestored(String file, LogIndex restoredAt, OutputStream out) {
    Reader copyAll =
        in -> {
          SnapshotContent.copyAsRestored(in, restoredAt, out);
          return new byte[0];
        };
    read(file, copyAll, piece -> {});
  }

  /**
   * Like {@link #readChunks}, for the pages of an event group. They are puts of ascending keys.
   *
   * @param progress gets the size of each page in the file
   */
  public void readPages(int group, Consumer<Mutations> pages, LongConsumer progress) {
    var file = BackupManifest.eventGroupFile(group);
    var nextKey = new AtomicReference<>(Bytes.EMPTY);
    var isVerified = new AtomicBoolean();
    read(
        file,
        in -> {
          var header = in.readNBytes(Integer.BYTES);
          var length = header.length < Integer.BYTES ? 0 : ByteBuffer.wrap(header).getInt();
          if (length > PLAUSIBLE_PAGE_BYTES && !isVerified.getAndSet(true)) {
            verifyGroup(group);
          }
          return in.readNBytes(Math.max(0, length));
        },
        page -> {
          Mutations puts;
          try {
            puts = new CompressedPage(Bytes.wrap(page)).decompress();
            nextKey.set(puts.requireSortedPuts(nextKey.get()));
          } catch (IllegalArgumentException e) {
            throw mismatch(file);
          }
          pages.accept(puts);
          progress.accept(Integer.BYTES + page.length);
        });
  }

  private void read(String file, Reader reader, Consumer<byte[]> pieces) {
    var digest = Sha256.newDigest();
    try (var in =
        new BufferedInputStream(
            new DigestInputStream(
                store.open(require(file)).orElseThrow(() -> missing(file)), digest),
            BUFFER_BYTES)) {
      for (var piece = reader.next(in); piece.length > 0; piece = reader.next(in)) {
        pieces.accept(piece);
      }
    } catch (IOException e) {
      throw store.failure(folder + file, e);
    }
    if (!HexFormat.of().formatHex(digest.digest()).equals(checksums.get(file))) {
      throw mismatch(file);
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
