package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.settings.InternalLimits;
import java.util.Optional;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * Creates the factories for the metrics of Raft peers and of the write-ahead log (WAL), as selected
 * by the setting {@code pekko-raft.monitoring.metrics}. The factories are loaded by class name, so
 * that Micrometer has to be on the class path only if it is used.
 */
public final class FactorySetting {
  private static final String KEY = "pekko-raft.monitoring.metrics";
  private static final String HTTP_PORT = "pekko-raft.http.port"; // Of the cluster module.
  private static final String MICROMETER = "micrometer";
  private static final String PROMETHEUS_REGISTRY =
      "io.micrometer.prometheusmetrics.PrometheusMeterRegistry";
  private static final String PEER_METRICS =
      "io.pekkoraft.internal.ops.metrics.MicrometerRaftMetrics";
  private static final String WAL_METRICS =
      "io.pekkoraft.internal.ops.metrics.MicrometerWalMetrics";

  private FactorySetting() {}

  /**
   * Returns true if Micrometer is enabled. That is the case if the setting is {@code micrometer}.
   * For any other non-empty value, such as {@code auto}, it is the case if {@code
   * pekko-raft.http.port} is not {@code off} and Micrometer's Prometheus registry is on the class
   * path.
   */
  public static boolean usesMicrometer(ClassicActorSystemProvider system) {
    var classic = (ExtendedActorSystem) system.classicSystem();
    return setting(system).equals(MICROMETER)
        || !setting(system).isEmpty()
            && classic.settings().config().hasPath(HTTP_PORT)
            && !classic.settings().config().getString(HTTP_PORT).equals("off")
            && classic.dynamicAccess().classIsOnClasspath(PROMETHEUS_REGISTRY);
  }

  /**
   * Creates the factory for the metrics of Raft peers, or returns empty if these metrics are
   * disabled.
   *
   * @param type the interface that the factory must implement
   * @throws IllegalArgumentException if the factory class is not found, does not implement {@code
   *     type}, or cannot be instantiated with a no-argument constructor
   */
  public static <T> Optional<T> ofPeers(ClassicActorSystemProvider system, Class<T> type) {
    var className =
        switch (setting(system)) {
          case MICROMETER, "auto" -> usesMicrometer(system) ? PEER_METRICS : "";
          default -> setting(system);
        };
    return create(system, className, type);
  }

  /**
   * Creates the factory for the metrics of the write-ahead log, or returns empty if these metrics
   * are disabled.
   */
  static Optional<WalMetrics.Factory> ofWal(ClassicActorSystemProvider system) {
    var className =
        InternalLimits.ofNode(system.classicSystem().settings().config())
            .walMetricsFactory()
            .orElse(usesMicrometer(system) ? WAL_METRICS : "");
    return create(system, className, WalMetrics.Factory.class);
  }

  private static String setting(ClassicActorSystemProvider system) {
    return system.classicSystem().settings().config().getString(KEY);
  }

  private static <T> Optional<T> create(
      ClassicActorSystemProvider system, String className, Class<T> type) {
    if (className.isEmpty()) {
      return Optional.empty();
    }
    try {
      var loader = ((ExtendedActorSystem) system.classicSystem()).dynamicAccess().classLoader();
      return Optional.of(
          type.cast(loader.loadClass(className).getDeclaredConstructor().newInstance()));
    } catch (ReflectiveOperationException | ClassCastException | LinkageError e) {
      throw new IllegalArgumentException(
          KEY
              + " = "
              + setting(system)
              + " can't be used: "
              + (e.getCause() == null ? e : e.getCause())
              + ". The value must be auto, micrometer (which requires Micrometer and"
              + " io.pekkoraft:pekko-raft-cluster_2.13 on the class path), or \"\" for no metrics.",
          e);
    }
  }
}
