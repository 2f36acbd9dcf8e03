package io.pekkoraft.internal.core.common.files;

import com.typesafe.config.Config;
import java.io.File;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks how much of a disk is free beyond a reserve. A database needs the reserve to reclaim the
 * space of deleted data. One thread calls {@link #update}, and any thread may read the results.
 */
@NullMarked
public final class FreeSpace {
  private static final String KEY = "event-store.min-free-space";
  public static final String SETTING = "pekko-raft." + KEY;

  /** How often the owner should call {@link #update}. */
  public static final long INTERVAL_MILLIS = 250;

  private static final Logger LOG = LoggerFactory.getLogger(FreeSpace.class);
  private static final long MIB = 1 << 20;

  private final OptionalLong configuredReserve;
  private volatile long spareBytes = Long.MAX_VALUE;
  private volatile long transferBytes = Long.MAX_VALUE;

  /**
   * A measurement of the disk that holds a directory.
   *
   * @param totalBytes 0 if the file system does not report its size
   */
  public record Volume(String directory, long totalBytes, long freeBytes) {
    /** Measures the nearest existing ancestor of {@code directory}. This method blocks. */
    public static Volume of(Path directory) {
      File existing = directory.toAbsolutePath().toFile();
      while (!existing.exists() && existing.getParentFile() != null) {
        existing = existing.getParentFile();
      }
      return new Volume(directory.toString(), existing.getTotalSpace(), existing.getUsableSpace());
    }
  }

  /** Reads the reserve from the configuration section {@code pekko-raft}. */
  public FreeSpace(Config settings) {
    configuredReserve =
        settings.getString(KEY).equals("auto")
            ? OptionalLong.empty()
            : OptionalLong.of(settings.getMemorySize(KEY).toBytes());
  }

  /** Returns the free bytes beyond the reserve, which are negative if the disk is nearly full. */
  public long spareBytes() {
    return spareBytes;
  }

  /** Like {@link #spareBytes}, for a transfer of the state, which may use half of the reserve. */
  public long transferBytes() {
    return transferBytes;
  }

  /** Records a measurement, and logs when the disk becomes nearly full or has space again. */
  public void update(Volume volume) {
    if (volume.totalBytes() == 0) {
      return;
    }
    long free = volume.freeBytes();
    long reserve = configuredReserve.orElse(Math.min(2048 * MIB, volume.totalBytes() / 4));
    boolean wasFull = spareBytes < 0;
    transferBytes = free - reserve / 2;
    // A full disk must regain an extra margin before it stops counting as full, so that the state
    // does not flip with each file that is written or deleted.
    spareBytes = free - reserve - (wasFull ? reserve / 16 : 0);
    if (spareBytes < 0 && !wasFull) {
      LOG.error(
          "The disk of [{}] is nearly full: {} MiB are free, and {} is {} MiB. The replicas on this"
              + " node fall behind, and a group rejects writes unless a majority of its replicas"
              + " has enough disk space. Enlarge the disk.",
          volume.directory(),
          free / MIB,
          SETTING,
          reserve / MIB);
    } else if (spareBytes >= 0 && wasFull) {
      LOG.info(
          "The disk of [{}] has {} MiB free, so this node accepts writes again.",
          volume.directory(),
          free / MIB);
    }
  }
}
