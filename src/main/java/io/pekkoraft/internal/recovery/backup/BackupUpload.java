package io.pekkoraft.internal.recovery.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.Sha256;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a {@link BackupDirectory} chunk by chunk, one file after the other. The checksums come
 * last, and so mark it as complete. The methods block, and throw a {@link
 * io.pekkoraft.admin.backup.BackupException}. Not thread-safe.
 */
public final class BackupUpload implements AutoCloseable {

  private final ObjectStore store;
  private final String folder;
  private final MessageDigest digest = Sha256.newDigest();
  private final StringBuilder checksums = new StringBuilder();

  /** The file that is being written; null between two files. */
  private ObjectStore.@Nullable Upload current;

  /**
   * @param folder empty, or ends with {@code /}
   */
  public BackupUpload(ObjectStore store, String folder) {
    this.store = store;
    this.folder = folder;
  }

  public void append(String file, Bytes chunk) {
    if (!BackupManifest.isOfCheckpoint(file)) {
      digest.update(chunk.array(), chunk.offset(), chunk.size());
    }
    uploadOf(file).append(chunk);
  }

  public void endFile(String file) {
    uploadOf(file).complete();
    close();
    if (!BackupManifest.isOfCheckpoint(file)) {
      checksums.append(file + " " + HexFormat.of().formatHex(digest.digest()) + "\n");
    }
  }

  private ObjectStore.Upload uploadOf(String file) {
    if (current == null) {
      current = store.upload(folder + file);
    }
    return current;
  }

  /** Writes a whole file. */
  public void put(String file, byte[] content) {
    append(file, Bytes.wrap(content));
    endFile(file);
  }

  /**
   * Writes all files of a source, and waits for each of their chunks.
   *
   * @param onChunk gets the size of each chunk, and may pause or throw
   */
  public void putAll(BackupFiles source, IntConsumer onChunk) {
    source.files().forEach(file -> put(file, source, onChunk));
  }

  /** Like {@link #putAll}, for the next file of the source. */
  public void put(String file, BackupFiles source, IntConsumer onChunk) {
    var chunk = CompletionStages.await(source.next(file));
    for (; chunk.size() > 0; chunk = CompletionStages.await(source.next(file))) {
      onChunk.accept(chunk.size());
      append(file, chunk);
    }
    endFile(file);
  }

  public void finish() {
    store.put(folder + BackupDirectory.CHECKSUMS, checksums.toString().getBytes(UTF_8));
  }

  /** Discards an unfinished file. The finished ones stay. */
  @Override
  public void close() {
    if (current != null) {
      current.close();
      current = null;
    }
  }
}
