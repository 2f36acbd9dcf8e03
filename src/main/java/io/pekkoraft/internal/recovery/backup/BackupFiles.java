package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The files of a backup that is not stored yet. For one reader, which takes them in order. */
public interface BackupFiles {

  /** The names of the files. The first is the manifest. */
  List<String> files();

  /**
   * The next bytes of a file; empty at its end. Ask for them only when the previous ones have come.
   * It may read the local disk, but waits for no other node.
   */
  CompletableFuture<Bytes> next(String file);
}
