package io.pekkoraft.internal.common.util;

import com.typesafe.config.Config;
import java.util.List;

/**
 * The settings that were renamed or removed. Ignoring one could start a node with an empty data
 * directory, or with other replicas than intended.
 */
public final class FormerSettings {
  private static final String ROOT = "pekko-raft";

  private static final List<Former> ALL =
      List.of(
          new Former(
              ROOT + ".node.transport",
              "remove it, or the include of pekko-raft-artery. Nodes always connect over a second"
                  + " port, Artery's plus pekko-raft.node.tcp.port-offset"),
          renamed(ROOT, "journal.dir", "data-dir"),
          renamed(ROOT, "journal.segment-size", "wal.segment-size"),
          renamed(ROOT, "journal.metrics", "wal.metrics"),
          renamed(ROOT, "store.journal-plugin-id", "wal.journal-plugin-id"),
          renamed(ROOT, "state-store.min-free-space", "event-store.min-free-space"),
          renamed(ROOT, "state-store.copy-rate", "event-store.copy-rate"),
          renamed(ROOT, "sharding.groups", "event-store.groups"),
          renamed(ROOT, "sharding.replicas", "event-store.replicas"),
          renamed(ROOT, "sharding.role", "event-store.role"),
          renamed(ROOT, "sharding.node-name", "event-store.node-name"),
          renamed(ROOT, "sharding.zone", "event-store.zone"),
          renamed(ROOT, "sharding.capacity", "event-store.capacity"),
          renamed(ROOT, "sharding.lost-after", "event-store.lost-after"),
          renamed(ROOT, "sharding.moves-per-store", "event-store.moves-per-node"),
          new Former(ROOT + ".event-store.max-linger", "remove it. No timer delays a write now"),
          new Former(
              ROOT + ".persistence.query.max-offset-length",
              "remove it. An offset is now one number"));

  private record Former(String path, String remedy) {}

  private FormerSettings() {}

  private static Former renamed(String section, String from, String to) {
    return new Former(section + "." + from, "rename it to " + section + "." + to);
  }

  /**
   * Checks a whole, resolved configuration.
   *
   * @throws IllegalArgumentException with each former setting in it, and its remedy
   */
  public static void refuse(Config config) {
    var found =
        ALL.stream()
            .filter(former -> config.hasPath(former.path()))
            .map(former -> former.path() + " is no longer a setting: " + former.remedy() + ".")
            .toList();
    if (!found.isEmpty()) {
      throw new IllegalArgumentException(String.join(" ", found));
    }
  }

  /** Like {@link #refuse}, for the content of the section {@code pekko-raft}. */
  public static void refuseInSection(Config section) {
    refuse(section.atKey(ROOT));
  }
}
