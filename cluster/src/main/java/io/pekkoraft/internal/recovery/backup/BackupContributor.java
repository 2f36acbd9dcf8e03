package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.core.common.util.SystemClock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Adds the data of a node's plug-in to backups. A backup saves machine groups and plain groups as
 * Raft snapshots, but the snapshot of an event group does not contain the group's database.
 */
public interface BackupContributor {
  /**
   * Captures every write that was acknowledged before this call. This method does not block.
   *
   * @param isCancelled stops the retries of a failed attempt
   */
  CompletableFuture<Part> take(SystemClock clock, BooleanSupplier isCancelled);

  /** The captured data, which stays readable until it is closed. */
  interface Part extends AutoCloseable {
    /** Returns the entries for the manifest, in the order of the group numbers. */
    List<BackupManifest.EventGroup> groups();

    void addTo(PendingFiles files);

    @Override
    void close();
  }
}
