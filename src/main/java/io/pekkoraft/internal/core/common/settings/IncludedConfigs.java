package io.pekkoraft.internal.core.common.settings;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.util.OptionalModule;

/**
 * Detects which of the library's configuration files, such as {@code pekko-raft-cluster.conf}, an
 * application has included.
 *
 * <p>An included file cannot safely append to Pekko's lists of extensions with {@code +=}. The
 * application's configuration may be resolved before Pekko's defaults are added. There is then no
 * list to append to, so the file's list would replace Pekko's list instead of extending it. The
 * library's extensions are therefore always listed in {@code reference.conf}, and an extension that
 * depends on an included file uses this class to find out whether it is needed.
 */
public final class IncludedConfigs {
  /**
   * The error message with which this library rejects a request that needs the replicated journal,
   * on a node for which {@link #isWithoutJournal} is true.
   */
  public static final String NO_JOURNAL =
      "This cluster has no journal: its nodes include \"pekko-raft-cluster\", so it runs only"
          + " machine groups. To add the journal, see docs/raft/on-the-cluster.md.";

  /**
   * A setting that only {@code pekko-raft-cluster.conf} defines. Its presence shows that the file
   * was included.
   */
  private static final String CLUSTER_MARK = "pekko.actor.mailbox.raft-first-seed";

  private IncludedConfigs() {}

  public static boolean hasPersistence(Config config) {
    return config.hasPath("pekko-raft.persistence.journal.class");
  }

  /**
   * Returns true if the application has included the cluster configuration but not the
   * configuration of the replicated journal. The result is false for an application that includes
   * neither file, because such an application may still start the event store, which holds the
   * journal's data, through {@code RaftStore}.
   */
  public static boolean isWithoutJournal(Config config) {
    return hasCluster(config) && !hasPersistence(config);
  }

  /** Returns the name of the include that a cluster node uses, for error messages. */
  public static String clusterInclude(Config config) {
    return isWithoutJournal(config) ? "pekko-raft-cluster" : "pekko-raft";
  }

  public static boolean hasCluster(Config config) {
    return config.hasPath(CLUSTER_MARK);
  }

  /**
   * Returns {@code config} without the section {@code pekko-raft} and without the setting {@code
   * CLUSTER_MARK}. An actor system that uses the result starts no Raft node, so the library opens
   * no file or port.
   */
  public static Config withoutNode(Config config) {
    return config.withoutPath("pekko-raft").withoutPath(CLUSTER_MARK);
  }

  /**
   * Returns true if the value of {@code key} comes from {@code pekko-raft-cluster.conf}, which
   * means that the application has not overridden it.
   */
  public static boolean isFromClusterInclude(Config config, String key) {
    return OptionalModule.CLUSTER.resource().equals(config.getValue(key).origin().resource());
  }
}
