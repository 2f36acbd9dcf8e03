package io.pekkoraft.internal.ops.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Instance;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.metrics.PolledGauges.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** The gauges for projections and their views. */
@NullMarked
final class ProjectionGauges {
  private final PolledGauges gauges;

  ProjectionGauges(MeterRegistry registry) {
    this.gauges = new PolledGauges(registry);
  }

  void update(List<ProjectionStatus> projections) {
    List<Row> states = new ArrayList<>();
    for (ProjectionStatus projection : projections) {
      for (ProjectionStatus.State state : ProjectionStatus.State.values()) {
        Tags tags = Tags.of("projection", projection.name(), "state", AdminJson.word(state));
        states.add(new Row(tags, projection.state() == state ? 1 : 0));
      }
    }
    gauges.set(RaftMeter.PROJECTION_STATE, states);
    setEach(
        RaftMeter.PROJECTION_LAG,
        projections,
        it -> lagSeconds(it.instances().stream().map(Instance::lagMillis).toList()));
    setEach(
        RaftMeter.PROJECTION_FAILURES,
        projections,
        it -> it.instances().stream().mapToInt(Instance::failuresInARow).sum());
    setEach(RaftMeter.PROJECTION_SKIPPED, projections, ProjectionStatus::skipped);
    setEach(
        RaftMeter.PROJECTION_MISSED_EVENTS,
        projections,
        it ->
            switch (it.gap()) {
              case MISSED -> 1.0;
              case UNKNOWN -> Double.NaN;
              case NONE, ACCEPTED -> 0.0;
            });
    setEach(
        RaftMeter.PROJECTION_HELD_EVENTS,
        projections,
        it -> it.heldBack().map(ProjectionStatus.HeldBack::events).orElse(0L));
    List<ProjectionStatus> views =
        projections.stream().filter(it -> it.view().isPresent()).toList();
    setEach(RaftMeter.VIEW_ROWS, views, it -> it.view().orElseThrow().rows());
    setEach(RaftMeter.VIEW_SIZE, views, it -> it.view().orElseThrow().bytes());
  }

  /**
   * Returns the highest known lag among the instances of a projection, in seconds. The result is 0
   * only if there are instances and all of them are known to have caught up. If that is uncertain
   * and no instance is known to lag, the result is NaN.
   */
  static double lagSeconds(List<Optional<Long>> millis) {
    long highest = millis.stream().flatMap(Optional::stream).max(Long::compare).orElse(0L);
    var isKnown = !millis.isEmpty() && millis.stream().allMatch(Optional::isPresent);
    return highest > 0 || isKnown ? highest / 1e3 : Double.NaN;
  }

  private void setEach(
      RaftMeter meter, List<ProjectionStatus> all, Function<ProjectionStatus, Number> value) {
    gauges.set(
        meter,
        all.stream()
            .map(it -> new Row(Tags.of("projection", it.name()), value.apply(it)))
            .toList());
  }
}
