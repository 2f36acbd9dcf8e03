package io.pekkoraft.internal.core.common.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;

/**
 * The two size limits of a peer's log whose settings accept the value {@code auto}.
 *
 * <p>For most groups, {@code auto} stands for a default size per group. The main exception is the
 * event store, which holds the data of the library's replicated journal and spreads the entities
 * over its Raft groups. The fewer groups it has, the more writes each group receives. For these
 * groups, {@code auto} therefore stands for an equal share of a larger amount, if that share
 * exceeds the default; see {@link #sharedAmong}.
 */
public enum LogSize {
  /**
   * The size of the entries that a peer keeps on disk for lagging peers after a snapshot. It
   * determines how long a peer can be down and still catch up from the log, instead of needing the
   * group's whole state.
   */
  KEPT("snapshots.keep-size", 64L << 20, 1L << 30),

  /**
   * The maximum size of the log in memory. In the event store, it also determines how far a
   * follower can lag before its entries must be read from the leader's disk. With {@code auto}, a
   * peer outside the event store normally raises this limit if its snapshot is large.
   */
  MAX("snapshots.max-log-size", 128L << 20, 2L << 30);

  private final String key;
  private final long plainGroupBytes;
  private final long eventStoreBytes;

  LogSize(String key, long plainGroupBytes, long eventStoreBytes) {
    this.key = key;
    this.plainGroupBytes = plainGroupBytes;
    this.eventStoreBytes = eventStoreBytes;
  }

  /**
   * Reads this size in bytes from the configuration section {@code pekko-raft}. The value {@code
   * auto} yields the default for a single group outside the event store.
   */
  public long bytes(Config raft) {
    return isAuto(raft) ? plainGroupBytes : raft.getBytes(key);
  }

  boolean isAuto(Config raft) {
    return raft.getString(key).equals("auto");
  }

  /**
   * Returns the section {@code pekko-raft} with each size that is {@code auto} replaced by the size
   * for one group of the event store, which is the amount for the whole store (1 GiB for {@link
   * #KEPT}, 2 GiB for {@link #MAX}) divided by {@code groups}. The size is never less than the
   * default for a group outside the event store. The sizes of very many groups may therefore add up
   * to more than the amount for the whole store.
   */
  public static Config sharedAmong(int groups, Config raft) {
    var shared = raft;
    for (var size : values()) {
      if (size.isAuto(raft)) {
        var share = Math.max(size.plainGroupBytes, size.eventStoreBytes / groups);
        shared = shared.withValue(size.key, ConfigValueFactory.fromAnyRef(share));
      }
    }
    return shared;
  }
}
