package io.pekkoraft.internal.node.management;

import io.pekkoraft.admin.health.Health;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;

/** {@link Health#ready()} as a check for Pekko Management, configured in {@code reference.conf}. */
public final class ReadinessCheck implements Supplier<CompletionStage<Boolean>> {
  private final ActorSystem system;

  /** Called by Pekko Management. */
  public ReadinessCheck(ActorSystem system) {
    this.system = system;
  }

  @Override
  public CompletionStage<Boolean> get() {
    return HealthChecks.run(system, Health::ready);
  }
}
