package io.pekkoraft.internal.node.management;

import io.pekkoraft.admin.health.Health;
import io.pekkoraft.admin.health.HealthReport;
import io.pekkoraft.internal.core.group.PeerRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * Runs the checks of {@link Health} for Pekko Management. Pekko Management calls the checks
 * whenever this library is on the class path, even if the application does not use the library.
 * This class therefore reports success until the application has started to use the library.
 */
final class HealthChecks {
  private HealthChecks() {}

  static CompletionStage<Boolean> run(
      ActorSystem classic, Function<Health, CompletionStage<HealthReport>> check) {
    var system = Adapter.toTyped(classic);
    return PeerRegistry.isUsed(system) || system.hasExtension(Health.ID)
        ? check.apply(Health.get(system)).thenApply(HealthReport::isHealthy)
        : CompletableFuture.completedStage(true);
  }
}
