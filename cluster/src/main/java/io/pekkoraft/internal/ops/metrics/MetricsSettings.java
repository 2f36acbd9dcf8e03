package io.pekkoraft.internal.ops.metrics;

import com.typesafe.config.Config;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.OptionalDependency;
import java.time.Duration;

/**
 * The settings in the configuration section {@code pekko-raft.metrics}. Their defaults are in
 * {@code reference.conf}.
 *
 * @param prometheus true to use a Prometheus registry, and false to use Micrometer's global
 *     registry
 * @param maxGroups the maximum number of Raft groups that have their own meters, at least 0
 * @param interval the time between two polls of the values for the gauges. It comes from {@link
 *     InternalLimits} instead of that section
 */
record MetricsSettings(boolean prometheus, int maxGroups, Duration interval) {
  private static final String SECTION = "pekko-raft.metrics";

  /**
   * Reads the settings from the configuration.
   *
   * @throws IllegalArgumentException if a value is invalid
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
