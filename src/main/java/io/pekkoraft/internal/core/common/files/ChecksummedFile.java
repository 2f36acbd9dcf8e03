package io.pekkoraft.internal.core.common.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A small text file that is replaced atomically and protected by a checksum, for metadata such as
 * the {@link FormatMarker}. A write creates a temporary file and then renames it, so a crash does
 * not leave a partial text under the file's real name. The last line of the file is the CRC32C
 * checksum of the text, so a read detects corruption.
 */
public record ChecksummedFile(Path path) {
  public static final String UNFINISHED_SUFFIX = ".new";
  private static final int LAST_LINE_BYTES = lastLine(new byte[0]).length;

  /** Thrown when the checksum of a file is missing or does not match the file's text. */
  public static final class Damaged extends IOException {
    private Damaged(Path path) {
      super("the file [" + path + "] is damaged: its checksum is wrong or missing");
    }
  }

  /**
   * Returns the files in a directory, sorted by name, except for the temporary files of unfinished
   * writes. Returns an empty list if the directory does not exist.
   */
  public static List<ChecksummedFile> allIn(Path directory) throws IOException {
    try (var paths = Files.list(directory)) {
      return paths
          .filter(path -> Files.isRegularFile(path) && !path.toString().endsWith(UNFINISHED_SUFFIX))
          .sorted()
          .map(ChecksummedFile::new)
          .toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  /**
   * Returns the text without the checksum line, or empty if the file does not exist.
   *
   * @throws Damaged if the checksum is wrong or missing
   */
  public Optional<String> read() throws IOException {
    if (Files.notExists(path)) {
      return Optional.empty();
    }
    var text = withoutChecksum(Files.readAllBytes(path)).orElseThrow(() -> new Damaged(path));
    return Optional.of(new String(text, UTF_8));
  }

  /**
   * Returns the content of a file without its checksum line, or empty if the checksum is wrong or
   * missing.
   */
  public static Optional<byte[]> withoutChecksum(byte[] content) {
    var text = Arrays.copyOf(content, Math.max(0, content.length - LAST_LINE_BYTES));
    return Optional.of(text).filter(it -> Arrays.equals(withChecksum(it), content));
  }

  public static byte[] withChecksum(byte[] text) {
    return ByteBuffer.allocate(text.length + LAST_LINE_BYTES).put(text).put(lastLine(text)).array();
  }

  /**
   * Replaces the text of the file, and returns once the new text has been synced to disk. After a
   * crash, the file contains either the old text or the new text.
   */
  public void write(String text) throws IOException {
    var content = ByteBuffer.wrap(withChecksum(text.getBytes(UTF_8)));
    var unfinished = path.resolveSibling(path.getFileName() + UNFINISHED_SUFFIX);
    try (var channel =
        DataDirectory.openPrivate(
            unfinished,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      while (content.hasRemaining()) {
        channel.write(content, content.position());
      }
      channel.force(true);
    }
    Files.move(unfinished, path, StandardCopyOption.ATOMIC_MOVE);
    DataDirectory.sync(path.toAbsolutePath().getParent());
  }

  /** Like {@link #write}, but first creates the file's directory if it is missing. */
  public void writeWithDirectory(String text) throws IOException {
    DataDirectory.create(path.toAbsolutePath().getParent());
    write(text);
  }

  private static byte[] lastLine(byte[] text) {
    var crc = new CRC32C();
    crc.update(text);
    return ("\ncrc32c " + HexFormat.of().toHexDigits((int) crc.getValue()) + "\n").getBytes(UTF_8);
  }
}
