package io.pekkoraft.internal.raft.wal;

import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;

/** Instantiates a metrics factory, whose class name is the value of a setting. */
public final class FactorySetting {
  private static final String MICROMETER = "micrometer";
  private static final String PROMETHEUS_REGISTRY =
      "io.micrometer.prometheusmetrics.PrometheusMeterRegistry";
  private static final Map<String, String> MICROMETER_FACTORIES =
      Map.of(
          "pekko-raft.monitoring.metrics", "io.pekkoraft.internal.metrics.MicrometerRaftMetrics",
          "pekko-raft.wal.metrics", "io.pekkoraft.internal.metrics.MicrometerWalMetrics");

  private FactorySetting() {}

  /** Whether the peers or the journal record their metrics with Micrometer. */
  public static boolean usesMicrometer(ClassicActorSystemProvider system) {
    return MICROMETER_FACTORIES.keySet().stream()
        .anyMatch(key -> className(system, key).equals(MICROMETER_FACTORIES.get(key)));
  }

  private static String className(ClassicActorSystemProvider system, String key) {
    var classic = (ExtendedActorSystem) system.classicSystem();
    var config = classic.settings().config();
    var isWanted =
        config.getString("pekko-raft.monitoring.metrics").equals(MICROMETER)
            || !config.getString("pekko-raft.http.port").equals("off")
                && classic.dynamicAccess().classIsOnClasspath(PROMETHEUS_REGISTRY);
    return switch (config.getString(key)) {
      case MICROMETER -> MICROMETER_FACTORIES.get(key);
      case "auto" -> isWanted ? MICROMETER_FACTORIES.get(key) : "";
      default -> config.getString(key);
    };
  }

  /**
   * Returns a new instance of the configured class; empty if the setting names none.
   *
   * @param key the path of the setting
   * @param type the interface that the class must implement
   * @throws IllegalArgumentException if the class is not found, does not implement {@code type}, or
   *     cannot be instantiated with a constructor without parameters
   */
  public static <T> Optional<T> create(
      ClassicActorSystemProvider system, String key, Class<T> type) {
    var className = className(system, key);
    if (className.isEmpty()) {
      return Optional.empty();
    }
    try {
      var loader = ((ExtendedActorSystem) system.classicSystem()).dynamicAccess().classLoader();
      return Optional.of(
          type.cast(loader.loadClass(className).getDeclaredConstructor().newInstance()));
    } catch (ReflectiveOperationException | ClassCastException | LinkageError e) {
      throw new IllegalArgumentException(
          key
              + " = "
              + system.classicSystem().settings().config().getString(key)
              + ": the class cannot be instantiated: "
              + (e.getCause() == null ? e : e.getCause())
              + ". The class must be public, implement "
              + type.getName().replace('$', '.')
              + ", and have a public constructor without parameters. For the built-in metrics, the"
              + " value is micrometer.",
          e);
    }
  }
}
