package io.pekkoraft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/**
 * A distinctive text that a test stores and later searches for in files, for example to check that
 * erased data is gone from the disk. The search also looks inside gzip-compressed archive segments,
 * backups and RocksDB's SST files.
 *
 * <p>RocksDB's reader for SST files hides overwritten values and deleted keys, so the raw bytes of
 * each file are searched as well, for any third of the text. This works despite compression,
 * because LZ4 stores the first occurrence of a random text literally.
 */
public record Marker(String text) {
  public static Marker random() {
    return new Marker(UUID.randomUUID().toString().toUpperCase(Locale.ROOT));
  }

  public byte[] bytes() {
    return text.getBytes(ISO_8859_1);
  }

  /** The paths of the files that have the text. Starts again if a file vanishes meanwhile. */
  public List<String> filesIn(Path directory) throws IOException {
    try (var files = Files.walk(directory)) {
      var found = new ArrayList<String>();
      for (var file : files.filter(it -> !Files.isDirectory(it)).toList()) {
        if (isIn(file)) {
          found.add(directory.relativize(file).toString());
        }
      }
      return found;
    } catch (NoSuchFileException | UncheckedIOException e) {
      if (Files.notExists(directory)) {
        throw e;
      }
      return filesIn(directory);
    }
  }

  public boolean isIn(byte[] bytes) {
    var content = new String(bytes, ISO_8859_1);
    var third = text.length() / 3;
    return IntStream.range(0, 3)
        .anyMatch(i -> content.contains(text.substring(i * third, (i + 1) * third)));
  }

  private boolean isIn(Path file) throws IOException {
    var bytes = Files.readAllBytes(file);
    if (file.getFileName().toString().matches("segment-\\d+")) { // Of an archive.
      var start = Integer.BYTES + ByteBuffer.wrap(bytes).getInt();
      return isIn(
          new GZIPInputStream(new ByteArrayInputStream(bytes, start, bytes.length - start))
              .readAllBytes());
    }
    if (file.getFileName().toString().startsWith("LOG")) { // RocksDB logs keys in hex.
      return isIn(bytes)
          || new Marker(HexFormat.of().withUpperCase().formatHex(bytes())).isIn(bytes);
    }
    return isIn(bytes) || file.toString().endsWith(".sst") && isInTable(file);
  }

  private boolean isInTable(Path file) {
    try (var options = new Options();
        var read = new ReadOptions();
        var table = new SstFileReader(options)) {
      table.open(file.toString());
      try (var values = table.newIterator(read)) {
        values.seekToFirst();
        while (values.isValid() && !isIn(values.key()) && !isIn(values.value())) {
          values.next();
        }
        return values.isValid();
      }
    } catch (RocksDBException unfinished) {
      return false;
    }
  }
}
