package io.pekkoraft;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Truncates segment files of a node's write-ahead log, to simulate a disk that has lost the most
 * recent writes.
 */
public final class CutJournal {
  private CutJournal() {}

  /** Cuts the segment in the directory {@code data} where it first contains {@code key}. */
  public static void at(String key, Path data) throws IOException {
    try (var files = Files.list(data)) {
      for (var file : files.filter(path -> path.toString().endsWith(".segment")).toList()) {
        var bytes = Files.readAllBytes(file);
        var at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(key);
        if (at >= 0) {
          Files.write(file, Arrays.copyOf(bytes, at));
        }
      }
    }
  }
}
