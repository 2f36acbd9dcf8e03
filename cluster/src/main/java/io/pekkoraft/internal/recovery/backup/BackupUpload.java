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
 * Writes a backup to an object store, one file after the other and chunk by chunk, in the layout
 * that {@link BackupDirectory} reads. {@link #finish} writes the file {@code checksums} last, so
 * the presence of that file marks the backup as complete.
 *
 * <p>The methods block, and throw a {@link io.pekkoraft.admin.backup.BackupException} if the store
 * fails. This class is not thread-safe.
 */
public final class BackupUpload implements AutoCloseable {

  private final ObjectStore store;
  private final String folder;
  private final MessageDigest digest = Sha256.newDigest();
  private final StringBuilder checksums = new StringBuilder();

  /** The upload of the file that is being written; null between two files. */
  private ObjectStore.@Nullable Upload current;

  /**
   * Creates an upload into a folder of {@code store}.
   *
   * @param folder the path of the backup's folder within the store, which ends with {@code /}, or
   *     the empty string for the root of the store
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

  /** Writes a complete file with the given content. */
  public void put(String file, byte[] content) {
    append(file, Bytes.wrap(content));
    endFile(file);
  }

  /**
   * Writes all files of {@code source}, blocking until each chunk arrives.
   *
   * @param onChunk called with the size of each chunk in bytes. It may pause to limit the rate, or
   *     throw to abort the upload
   */
  public void putAll(BackupFiles source, IntConsumer onChunk) {
    source.files().forEach(file -> put(file, source, onChunk));
  }

  /**
   * Writes a single file of {@code source} in the same way as {@link #putAll}. The file must be the
   * next file in the source's order.
   */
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

  /** Discards the file that is being written, if any. Files that have been completed are kept. */
  @Override
  public void close() {
    if (current != null) {
      current.close();
      current = null;
    }
  }
}
