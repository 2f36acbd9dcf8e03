package io.pekkoraft.process;

import java.time.Duration;

/**
 * The amount of data that {@link ShopGrowthTest} writes to the event store.
 *
 * @param noteBytes the size in bytes of the note that each event carries as its payload
 */
record StoreSize(long events, int noteBytes) {
  private static final int SMALL_NOTE_BYTES = 104;

  /** About so much of the disk an event takes besides its note. */
  private static final int KEY_BYTES = 70;

  /**
   * {@code -Dprocess.gigabytes} on each node in events of {@code -Dprocess.event-bytes}, or else
   * {@code -Dprocess.events} small ones.
   */
  static StoreSize requested() {
    var gigabytes = Double.parseDouble(System.getProperty("process.gigabytes", "0"));
    int noteBytes = Integer.getInteger("process.event-bytes", 500);
    return gigabytes > 0
        ? new StoreSize((long) Math.ceil(gigabytes * 1e9 / (noteBytes + KEY_BYTES)), noteBytes)
        : new StoreSize(Long.getLong("process.events", 20_000), SMALL_NOTE_BYTES);
  }

  /** The size that the data directory of each node must reach. */
  long bytes() {
    return events * (noteBytes + KEY_BYTES);
  }

  boolean hasLargeEvents() {
    return noteBytes >= 10_000;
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
   * The cluster and its standby have three copies each, and the standby needs up to three more
   * while it divides the group. The archive takes up to three, and the nodes keep a reserve.
   */
  long neededDiskBytes() {
    return 12 * bytes() + (2L << 30);
  }
}
