package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Provides the files of a backup that has not been stored yet, for example to a {@link
 * BackupUpload}. An instance supports a single reader, which must read the files in order.
 */
public interface BackupFiles {

  /**
   * Returns the names of the files in the order in which they must be read. The first file is the
   * {@link BackupManifest}, which describes the contents of the backup.
   */
  List<String> files();

  /**
   * Returns the next chunk of a file, or an empty chunk at the end of the file. The caller must
   * wait for the previous chunk before it requests the next. The call may block to read the local
   * disk, but does not block while waiting for another node.
   */
  CompletableFuture<Bytes> next(String file);
}
