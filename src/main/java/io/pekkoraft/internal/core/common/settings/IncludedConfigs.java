package io.pekkoraft.internal.core.common.settings;

import com.typesafe.config.Config;

/**
 * Tells which of the library's files a configuration includes. They set only single values. A list
 * would replace Pekko's wherever the application's settings are resolved before Pekko's defaults
 * are added, so the extensions are listed in {@code reference.conf}, and ask here.
 */
public final class IncludedConfigs {
  /** The answer to any request for the journal on a node that is {@link #isWithoutJournal}. */
  public static final String NO_JOURNAL =
      "This cluster has no journal: its nodes include \"pekko-raft-cluster\", so it runs only"
          + " machine groups. To add the journal, see docs/raft/on-the-cluster.md.";

  /** A setting that only {@code pekko-raft-cluster.conf} has. */
  private static final String CLUSTER_MARK = "pekko.actor.mailbox.raft-first-seed";

  private IncludedConfigs() {}

  public static boolean hasPersistence(Config config) {
    return config.hasPath("pekko-raft.persistence.journal.class");
  }

  /**
   * Whether the application has chosen a cluster without the journal. An application with neither
   * include may still start the event store through {@code RaftStore}.
   */
  public static boolean isWithoutJournal(Config config) {
    return hasCluster(config) && !hasPersistence(config);
  }

  public static boolean hasCluster(Config config) {
    return config.hasPath(CLUSTER_MARK);
  }

  /** Returns the settings with which an actor system starts no node, and opens no file or port. */
  public static Config withoutNode(Config config) {
    return config.withoutPath("pekko-raft").withoutPath(CLUSTER_MARK);
  }

  /** Whether a value is that of {@code pekko-raft-cluster.conf}, and not the application's own. */
  public static boolean isFromClusterInclude(Config config, String key) {
    return "pekko-raft-cluster.conf".equals(config.getValue(key).origin().resource());
  }
}
