package io.pekkoraft.internal.node.management;

import io.pekkoraft.admin.health.Health;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;

/**
 * Exposes {@link Health#started()} as a startup check of Pekko Management. The check is registered
 * in {@code reference.conf}.
 */
public final class StartupCheck implements Supplier<CompletionStage<Boolean>> {
  private final ActorSystem system;

  /** Creates the check. Pekko Management calls this constructor by reflection. */
  public StartupCheck(ActorSystem system) {
    this.system = system;
  }

  @Override
  public CompletionStage<Boolean> get() {
    return HealthChecks.run(system, Health::started);
  }
}
