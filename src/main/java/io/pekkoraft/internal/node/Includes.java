package io.pekkoraft.internal.node;

import com.typesafe.config.Config;

/**
 * Tells which of the library's files a configuration includes. They set only single values. A list
 * would replace Pekko's wherever the application's settings are resolved before Pekko's defaults
 * are added, so the extensions are listed in {@code reference.conf}, and ask here.
 */
final class Includes {
  private Includes() {}

  static boolean hasPersistence(Config config) {
    return config.hasPath("pekko-raft.persistence.journal.class");
  }

  static boolean hasCluster(Config config) {
    return config.hasPath("pekko.actor.mailbox.raft-first-seed");
  }

  /** Whether a value is that of {@code pekko-raft-cluster.conf}, and not the application's own. */
  static boolean isFromClusterInclude(Config config, String key) {
    return "pekko-raft-cluster.conf".equals(config.getValue(key).origin().resource());
  }
}
