package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.values.RecordJson;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Presents the files of a backup, which come from different sources, as one {@link BackupFiles}.
 * The files are listed in the order in which they were added, so callers add them in the order of
 * the backup's manifest. The content of a data file is read only when its chunks are requested.
 */
final class PendingFiles implements BackupFiles {

  private final Map<String, Supplier<CompletableFuture<Bytes>>> chunks = new LinkedHashMap<>();

  void add(BackupManifest manifest) {
    var json = RecordJson.tree(manifest).toPrettyString().getBytes(StandardCharsets.UTF_8);
    addLocal(BackupManifest.FILE, offset -> offset == 0 ? Bytes.wrap(json) : Bytes.EMPTY);
  }

  /**
   * Adds a file whose content can be read synchronously on this node.
   *
   * @param read returns the chunk that starts at the given byte offset, or no bytes at the end of
   *     the file
   */
  void addLocal(String file, LongFunction<Bytes> read) {
    var offset = new AtomicLong();
    add(
        file,
        () -> {
          var chunk = read.apply(offset.get());
          offset.addAndGet(chunk.size());
          return CompletableFuture.completedFuture(chunk);
        });
  }

  void add(String file, Supplier<CompletableFuture<Bytes>> nextChunk) {
    chunks.put(file, nextChunk);
  }

  @Override
  public List<String> files() {
    return List.copyOf(chunks.keySet());
  }

  @Override
  public CompletableFuture<Bytes> next(String file) {
    return chunks.get(file).get();
  }
}
