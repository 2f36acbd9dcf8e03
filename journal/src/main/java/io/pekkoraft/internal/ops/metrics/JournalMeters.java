package io.pekkoraft.internal.ops.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.ops.erasure.NodeErasure;
import io.pekkoraft.internal.projection.admin.ProjectionMonitor;
import io.pekkoraft.internal.store.scrub.ScrubStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.NullMarked;

/** The meters of the scrub, of erasure and of projections. */
@NullMarked
public final class JournalMeters {
  private final ActorSystem<?> system;
  private final Supplier<Optional<ProjectionMonitor>> projections;
  private final PolledGauges gauges;
  private final ProjectionGauges projectionGauges;

  /** A registry has only weak references to these functions. The polls keep this object alive. */
  private final Map<RaftMeter, DoubleSupplier> scrubCounts;

  /**
   * Registers the meters.
   *
   * @param projections supplies the monitor once the journal has started
   */
  public JournalMeters(
      ActorSystem<?> system,
      MeterRegistry registry,
      Supplier<Optional<ProjectionMonitor>> projections) {
    this.system = system;
    this.projections = projections;
    this.gauges = new PolledGauges(registry);
    this.projectionGauges = new ProjectionGauges(registry);
    ScrubStatus scrub = ScrubStatus.get(system);
    this.scrubCounts =
        Map.of(
            RaftMeter.SCRUB_SIZE,
            scrub::bytes,
            RaftMeter.SCRUB_PASSES,
            scrub::passes,
            RaftMeter.SCRUB_FINDINGS,
            scrub::findings);
    scrubCounts.forEach((meter, count) -> meter.functionCounter(registry, Tags.empty(), count));
    RaftMeter.SCRUB_UNREPAIRED.gauge(
        registry, () -> scrub.damage().size() + scrub.disputed().size());
    RaftMeter.SCRUB_OUTVOTED.gauge(registry, () -> scrub.outvoted().size());
  }

  public List<Supplier<CompletionStage<Runnable>>> polls() {
    return List.of(this::pollErasure, this::pollProjections);
  }

  private CompletionStage<Runnable> pollErasure() {
    double seconds = NodeErasure.get(system).overdue().toMillis() / 1e3;
    return CompletableFuture.completedStage(() -> gauges.set(RaftMeter.ERASURE_OVERDUE, seconds));
  }

  private CompletionStage<Runnable> pollProjections() {
    return CompletionStages.mapIfPresent(projections.get(), ProjectionMonitor::overview)
        .thenApply(all -> () -> all.ifPresent(it -> projectionGauges.update(it.projections())));
  }
}
