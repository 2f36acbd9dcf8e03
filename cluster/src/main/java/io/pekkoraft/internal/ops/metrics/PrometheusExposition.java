package io.pekkoraft.internal.ops.metrics;

import io.pekkoraft.internal.core.raft.wal.FactorySetting;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Exports the metrics of an actor system in Prometheus's text format. This class needs Micrometer
 * only if metrics are enabled.
 */
public final class PrometheusExposition {
  /** The content type of Prometheus's text format. */
  public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private PrometheusExposition() {}

  /**
   * Returns the current metrics in Prometheus's text format, or empty if metrics are disabled or
   * use Micrometer's global registry.
   */
  public static Optional<String> of(ActorSystem<?> system) {
    return FactorySetting.usesMicrometer(system)
        ? MeterRegistration.get(system).scrape()
        : Optional.empty();
  }
}
