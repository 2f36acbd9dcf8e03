package io.pekkoraft.process;

import java.time.Duration;

/**
 * What {@link ShopGrowthTest} stores.
 *
 * @param noteBytes the size of an event
 */
record StoreSize(long events, int noteBytes) {
  private static final int SMALL_NOTE_BYTES = 104;

  /** A larger payload would be stored in pieces. */
  private static final int LARGE_NOTE_BYTES = 30_000;

  /** {@code -Dprocess.gigabytes} of large events, or else {@code -Dprocess.events} small ones. */
  static StoreSize requested() {
    var gigabytes = Double.parseDouble(System.getProperty("process.gigabytes", "0"));
    return gigabytes > 0
        ? new StoreSize((long) Math.ceil(gigabytes * 1e9 / LARGE_NOTE_BYTES), LARGE_NOTE_BYTES)
        : new StoreSize(Long.getLong("process.events", 20_000), SMALL_NOTE_BYTES);
  }

  /** Of all notes, and so the least that a replica takes on its disk. */
  long bytes() {
    return events * noteBytes;
  }

  boolean hasLargeEvents() {
    return noteBytes == LARGE_NOTE_BYTES;
  }

  /** A smaller store does not outgrow the log with default settings. */
  boolean isLarge() {
    return bytes() >= 100_000_000;
  }

  /** Between two looks at the progress, each of which takes processor time from the nodes. */
  Duration pollInterval() {
    return Duration.ofMillis(isLarge() ? 1000 : 200);
  }

  /**
   * Whether the leader's cache in RocksDB is full at a fifth of the size. Until then, resident
   * memory grows. A follower reads little, so with small events its cache fills later.
   */
  boolean fillsCacheEarly() {
    return bytes() >= 1_000_000_000;
  }

  /**
   * A refill has up to two copies on each of three nodes. The archive takes up to three more, and
   * logs and compactions two. An event has about 200 bytes besides its note, and the nodes keep a
   * reserve.
   */
  long neededDiskBytes() {
    return 11 * events * (noteBytes + 200) + (2L << 30);
  }
}
