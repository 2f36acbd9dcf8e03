package io.pekkoraft.bench.application;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * The bytes that the threads of the WAL and of the event store have passed to the operating system.
 * Linux's own count, {@code write_bytes}, is of no use: it charges a small write with the whole
 * folio of the page cache, which may have megabytes.
 */
record FileWrites(Map<Path, Long> byThread) {
  static final FileWrites NONE = new FileWrites(Map.of());

  /** Linux keeps 15 characters of a name. None of these threads writes to a socket. */
  private static final String THREADS = "(rocksdb|bank-journal|bank-pekko-raft).*";

  static FileWrites of(long pid) throws IOException {
    var bytes = new HashMap<Path, Long>();
    try (var threads = Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
      for (var thread : threads) {
        try {
          if (Files.readString(thread.resolve("comm")).trim().matches(THREADS)) {
            var wchar = Files.readAllLines(thread.resolve("io")).get(1);
            bytes.put(thread, Long.parseLong(wchar.replaceAll("\\D", "")));
          }
        } catch (IOException ended) {
          // Only an idle thread ends.
        }
      }
    }
    return new FileWrites(bytes);
  }

  long bytesSince(FileWrites earlier) {
    return byThread.entrySet().stream()
        .mapToLong(now -> now.getValue() - earlier.byThread.getOrDefault(now.getKey(), 0L))
        .sum();
  }
}
