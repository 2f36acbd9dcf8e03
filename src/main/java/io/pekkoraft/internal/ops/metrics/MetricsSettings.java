package io.pekkoraft.internal.ops.metrics;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.OptionalDependency;
import java.time.Duration;

/**
 * The settings in {@code pekko-raft.metrics}; {@code reference.conf} has their defaults.
 *
 * @param prometheus whether to use a Prometheus registry; if false, Micrometer's global registry is
 *     used
 * @param maxGroups the maximum number of groups that have meters of their own; at least 0
 * @param interval the time between two status requests to the peers
 */
record MetricsSettings(boolean prometheus, int maxGroups, Duration interval) {
  private static final String SECTION = "pekko-raft.metrics";

  /**
   * @throws IllegalArgumentException when a value is invalid
   */
  static MetricsSettings of(Config config) {
    var metrics = config.getConfig(SECTION);
    var registry = metrics.getString("registry");
    if (!registry.equals("prometheus") && !registry.equals("global")) {
      throw new IllegalArgumentException(
          SECTION + ".registry = " + registry + ": it must be prometheus or global.");
    }
    var maxGroups = metrics.getInt("max-groups");
    if (maxGroups < 0) {
      throw new IllegalArgumentException(
          SECTION + ".max-groups = " + maxGroups + ": it must not be negative.");
    }
    var interval = InternalLimits.ofNode(config).metricsInterval();
    return new MetricsSettings(registry.equals("prometheus"), maxGroups, interval);
  }

  static void requireMicrometer() {
    OptionalDependency.MICROMETER.requireFor("Metrics");
  }
}
