package io.pekkoraft.internal.cluster.downing;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigUtil;
import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.SettingsReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks at startup for Pekko Cluster settings that would undermine the {@link
 * QuorumDowningProvider}. If that provider is in use, unsafe settings, such as a failure detector
 * other than {@link QuorumFailureDetector}, are rejected. Settings that delay or prevent a
 * failover, such as a nonzero {@code down-removal-margin}, cause a warning.
 */
public final class DowningConfigCheck {
  private static final Logger LOG = LoggerFactory.getLogger(DowningExtension.class);
  private static final String CLUSTER = "pekko.cluster.";
  private static final String SHARD_LEASE = "sharding.use-lease";
  private static final String OWN_LEASE = "pekko-raft.lease";
  private static final String JOIN_DECIDER =
      "pekko.management.cluster.bootstrap.join-decider.class";

  /**
   * The shortest interval that causes a warning. This class checks the intervals of some periodic
   * tasks of Pekko Cluster and Cluster Sharding, because long intervals delay each failover. The
   * library's configuration file sets shorter intervals.
   */
  private static final Duration SLOW_INTERVAL = Duration.ofSeconds(1);

  private DowningConfigCheck() {}

  /**
   * Checks the configuration, and logs warnings for settings that are known to delay or prevent a
   * failover.
   *
   * @throws IllegalArgumentException if the check finds an invalid or unsafe setting, or if no
   *     downing provider is configured
   */
  public static void run(Config config) {
    warnings(config).forEach(LOG::warn);
  }

  static List<String> warnings(Config config) {
    var cluster = config.getConfig("pekko.cluster");
    var provider = cluster.getString("downing-provider-class");
    if (provider.isEmpty()) {
      throw new IllegalArgumentException(
          "Pekko Raft needs a downing provider on a Pekko Cluster, or the shards of a failed node"
              + " would never move. Begin the settings with include classpath(\"pekko-raft\") or"
              + " \"pekko-raft-cluster\", and remove pekko.cluster.downing-provider-class or name"
              + " another provider there.");
    }
    if (!provider.equals(QuorumDowningProvider.class.getName())) {
      LOG.info(
          "The downing provider {} decides which members stay in the Pekko Cluster. To let a Raft"
              + " quorum decide, which is faster, remove {}downing-provider-class.",
          provider,
          CLUSTER);
      return singletonLeaseWarnings(cluster);
    }
    var lease = DowningSettings.of(config).lease();
    require(
        cluster
            .getString("failure-detector.implementation-class")
            .equals(QuorumFailureDetector.class.getName()),
        "failure-detector.implementation-class",
        "Pekko could remove an exiting member that still runs");
    require(
        cluster.getBoolean("run-coordinated-shutdown-when-down"),
        "run-coordinated-shutdown-when-down",
        "a downed node would keep running its replicas, but would no longer renew the leases that"
            + " the other nodes need to stay in the cluster");

    var warnings = new ArrayList<String>();
    Stream.concat(
            Stream.of("min-nr-of-members"),
            cluster.getObject("role").keySet().stream()
                .sorted()
                .map(role -> ConfigUtil.joinPath("role", role, "min-nr-of-members")))
        .filter(key -> cluster.hasPath(key) && cluster.getInt(key) > 1)
        .forEach(key ->
            warnings.add(
                warning(
                    cluster,
                    key,
                    "keeps a new shard coordinator from starting any shard while fewer than"
                        + " this number of members are running")));
    if (SettingsReader.durationOrOff(cluster, "down-removal-margin")
        .filter(margin -> !margin.isZero())
        .isPresent()) {
      warnings.add(
          warning(
              cluster,
              "down-removal-margin",
              "delays each failover unnecessarily, because Pekko Raft already waits for"
                  + " pekko-raft.downing.stop-margin"));
    }
    Stream.of(
            "leader-actions-interval",
            "unreachable-nodes-reaper-interval",
            "sharding.retry-interval")
        .filter(
            key -> cluster.hasPath(key) && cluster.getDuration(key).compareTo(SLOW_INTERVAL) >= 0)
        .forEach(key -> warnings.add(warning(cluster, key, "delays each failover")));
    var unreachableAfter = config.getDuration("pekko-raft.node.unreachable-after");
    if (unreachableAfter.multipliedBy(2).compareTo(lease) > 0) {
      warnings.add(
          "pekko-raft.node.unreachable-after is more than half of the lease, so a node at a cut"
              + " link may down itself before another node relays its messages. Add:"
              + " pekko-raft.downing.lease = "
              + SettingsReader.text(unreachableAfter.multipliedBy(2)));
    }
    warnings.addAll(singletonLeaseWarnings(cluster));
    if (hasLease(cluster, SHARD_LEASE) && !cluster.getString(SHARD_LEASE).equals(OWN_LEASE)) {
      warnings.add(warning(cluster, SHARD_LEASE, "delays each failover until that lease expires"));
    }
    if (cluster.getStringList("seed-nodes").isEmpty()
        && config.hasPath(JOIN_DECIDER)
        && !config.getString(JOIN_DECIDER).startsWith("io.pekkoraft.")) {
      warnings.add(
          JOIN_DECIDER
              + " does not name the join decider of Pekko Raft. Cluster Bootstrap can therefore"
              + " form a cluster without a Raft quorum, and does not pass the addresses that it"
              + " discovers to Pekko Raft. Use include classpath(\"pekko-raft\"), and do not set"
              + " the key.");
    }
    // Do not warn if the data directory is temporary, because such a directory is meant for tests,
    // and a test with a single replica needs no failover.
    if (config.getInt("pekko-raft.placement.replicas") < 3
        && !config.getBoolean(DataDirectory.TEMPORARY)) {
      warnings.add(
          "With pekko-raft.placement.replicas below 3, the whole cluster shuts down when one node"
              + " with a replica of the group "
              + PlacementTable.GROUP
              + " stops. This is acceptable in development, but use at least 3 replicas in"
              + " production.");
    }
    return warnings;
  }

  /**
   * Returns a warning if cluster singletons or the shard coordinator are configured to use a lease.
   * At most one warning is returned, because the shard coordinator is a singleton and by default
   * inherits the general singleton setting.
   */
  private static List<String> singletonLeaseWarnings(Config cluster) {
    return Stream.of("singleton.use-lease", "sharding.coordinator-singleton.use-lease")
        .filter(key -> hasLease(cluster, key))
        .limit(1)
        .map(key ->
            warning(
                    cluster,
                    key,
                    "can make singleton proxies and shard regions hang after a singleton or a"
                        + " shard coordinator has lost that lease")
                + " A singleton can use Locks.withLock instead, and shards can use "
                + CLUSTER
                + SHARD_LEASE
                + ".")
        .toList();
  }

  private static boolean hasLease(Config cluster, String key) {
    return cluster.hasPath(key) && !cluster.getString(key).isEmpty();
  }

  private static String warning(Config cluster, String key, String effect) {
    return CLUSTER + key + " = " + cluster.getString(key) + " " + effect + ". Remove the setting.";
  }

  private static void require(boolean isValid, String key, String harm) {
    if (!isValid) {
      throw new IllegalArgumentException(
          "Downing by a Raft quorum can't work with this value of "
              + CLUSTER
              + key
              + ": "
              + harm
              + ". Use include classpath(\"pekko-raft\"), and do not set the key.");
    }
  }
}
