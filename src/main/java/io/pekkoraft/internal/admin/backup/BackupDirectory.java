package io.pekkoraft.internal.admin.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.pekkoraft.Bytes;
import io.pekkoraft.backup.BackupException;
import io.pekkoraft.backup.BackupInfo;
import io.pekkoraft.backup.BackupProgress;
import io.pekkoraft.internal.common.util.Sha256;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Reads a backup: the {@link BackupManifest}, its data files, and {@code SHA256SUMS} in the format
 * of {@code sha256sum}. The methods block, and throw a {@link BackupException}.
 */
public final class BackupDirectory {
  static final String CHECKSUMS = "SHA256SUMS";

  private static final Pattern CHECKSUM_LINE = Pattern.compile("([0-9a-f]{64})  (\\S+)");
  private static final int BUFFER_BYTES = 256 << 10;

  private final Path path;
  private final Map<String, String> checksums = new HashMap<>();
  private final BackupManifest manifest;
  private final long bytes;

  /** Takes the content of a file piece by piece. */
  private interface Reader {
    /** Returns the next piece; an empty one at the end. */
    byte[] next(InputStream in) throws IOException;
  }

  private BackupDirectory(Path path) throws IOException {
    this.path = path;
    if (!Files.isDirectory(path)) {
      throw new BackupException(
          BackupException.Reason.REFUSED, "[" + path + "] is not a directory.");
    }
    if (Files.notExists(path.resolve(CHECKSUMS))) {
      throw damaged("is incomplete, or is no backup: it has no file " + CHECKSUMS);
    }
    for (var line : Files.readAllLines(path.resolve(CHECKSUMS), ISO_8859_1)) {
      var match = CHECKSUM_LINE.matcher(line);
      if (!match.matches()) {
        throw damaged("is damaged: " + CHECKSUMS + " has an invalid line");
      }
      checksums.put(match.group(2), match.group(1));
    }
    var json = new ByteArrayOutputStream();
    readChunks(BackupManifest.FILE, json::writeBytes);
    try {
      this.manifest = BackupManifest.parse(json.toByteArray());
    } catch (IllegalArgumentException e) {
      throw damaged("has an invalid " + BackupManifest.FILE + ": " + e.getMessage());
    }
    var total = 0L;
    for (var file : manifest.files()) {
      total += Files.size(require(file));
    }
    this.bytes = total;
  }

  /** Checks the manifest, and that no file is missing. */
  public static BackupDirectory open(Path path) {
    try {
      return new BackupDirectory(path);
    } catch (IOException e) {
      throw unreadable(path, e);
    }
  }

  Path path() {
    return path;
  }

  BackupManifest manifest() {
    return manifest;
  }

  BackupInfo info() {
    return manifest.describe(path, bytes);
  }

  /** Compares all files with their checksums. */
  public BackupInfo verify(Consumer<BackupProgress> progress) {
    var done = new AtomicLong();
    for (var file : manifest.files()) {
      readChunks(
          file,
          chunk ->
              progress.accept(
                  new BackupProgress(done.addAndGet(chunk.length), (double) done.get() / bytes)));
    }
    return info();
  }

  /** Passes on the bytes of a file, and compares its checksum at the end. */
  void readChunks(String file, Consumer<byte[]> chunks) {
    read(file, in -> in.readNBytes(BUFFER_BYTES), chunks);
  }

  /** Like {@link #readChunks}, for the pages of an entity group. */
  void readPages(int group, Consumer<Mutations> pages) {
    read(
        BackupManifest.entityFile(group),
        in -> {
          var length = in.readNBytes(Integer.BYTES);
          return length.length < Integer.BYTES
              ? new byte[0]
              : in.readNBytes(Math.max(0, ByteBuffer.wrap(length).getInt()));
        },
        page -> pages.accept(new Mutations(Bytes.wrap(page)).requireWellFormed()));
  }

  private void read(String file, Reader reader, Consumer<byte[]> pieces) {
    var digest = Sha256.newDigest();
    try (var in =
        new BufferedInputStream(
            new DigestInputStream(Files.newInputStream(require(file)), digest), BUFFER_BYTES)) {
      for (var piece = reader.next(in); piece.length > 0; piece = reader.next(in)) {
        pieces.accept(piece);
      }
    } catch (IOException e) {
      throw unreadable(path, e);
    }
    if (!HexFormat.of().formatHex(digest.digest()).equals(checksums.get(file))) {
      throw damaged("is damaged: " + file + " does not match its checksum");
    }
  }

  private Path require(String file) {
    if (!checksums.containsKey(file)) {
      throw damaged("is damaged: " + CHECKSUMS + " has no line for " + file);
    } else if (Files.notExists(path.resolve(file))) {
      throw damaged("is incomplete: " + file + " is missing");
    }
    return path.resolve(file);
  }

  private BackupException damaged(String problem) {
    return new BackupException(
        BackupException.Reason.DAMAGED,
        "The backup in [" + path + "] " + problem + ". Use another copy or another backup.");
  }

  private static BackupException unreadable(Path path, IOException cause) {
    return new BackupException(
        BackupException.Reason.FAILED,
        "The backup in ["
            + path
            + "] can't be read: "
            + cause
            + ". Check the disk and the permissions.",
        cause);
  }
}
