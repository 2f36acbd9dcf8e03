package io.pekkoraft.internal.node;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.settings.PeerSettings;

/**
 * Rejects the unreplicated {@code pekko-raft.local-journal} as the default journal of a Pekko
 * Cluster node. A sharded entity or a singleton would start with no events whenever it moves.
 */
final class LocalJournalCheck {
  private static final String DEFAULT_JOURNAL = "pekko.persistence.journal.plugin";

  private LocalJournalCheck() {}

  static void run(Config config) {
    if (config.getString("pekko.actor.provider").contains("cluster")
        && config.getString(DEFAULT_JOURNAL).equals(PeerSettings.Wal.EMBEDDED)) {
      throw new IllegalArgumentException(
          """
          pekko-raft.local-journal is the default journal of this cluster node, but it is not \
          replicated: an actor that moves to another node would start there with no events. \
          Use the replicated journal (see docs/journal/README.md), or a shared database. If your \
          persistent actors never move, these lines keep their events on this node:
          node-journal = ${pekko-raft.local-journal}
          pekko.persistence.journal.plugin = node-journal\
          """);
    }
  }
}
