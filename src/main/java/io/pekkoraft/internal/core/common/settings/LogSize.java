package io.pekkoraft.internal.core.common.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;

/**
 * The sizes of a peer's log that may be {@code auto}. The groups of the event store then share an
 * amount for the node, because one group takes all the writes that would be spread over many.
 */
public enum LogSize {
  /** Decides how long a node may be down until it needs a copy of the whole replica. */
  KEPT("snapshots.keep-size", 64L << 20, 1L << 30),

  /** Also decides how far a follower may lag until its entries are read from the WAL. */
  MAX("snapshots.max-log-size", 128L << 20, 2L << 30);

  private final String key;
  private final long plainGroupBytes;
  private final long eventStoreBytes;

  LogSize(String key, long plainGroupBytes, long eventStoreBytes) {
    this.key = key;
    this.plainGroupBytes = plainGroupBytes;
    this.eventStoreBytes = eventStoreBytes;
  }

  /** Reads the size from the section {@code pekko-raft}. */
  public long bytes(Config raft) {
    return isAuto(raft) ? plainGroupBytes : raft.getBytes(key);
  }

  boolean isAuto(Config raft) {
    return raft.getString(key).equals("auto");
  }

  /**
   * Replaces {@code auto} by the share of one group of the event store. It is at least that of a
   * plain group, because a node has only some of very many groups.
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
