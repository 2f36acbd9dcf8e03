package io.pekkoraft.internal.ops.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.internal.cluster.downing.DowningExtension;
import io.pekkoraft.internal.cluster.node.ClockStatus;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.GroupState;
import io.pekkoraft.internal.ops.metrics.PolledGauges.Row;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The gauges for the {@link ClusterStatus} as this node sees it, and for the skew of this node's
 * clock and the downing of cluster nodes. {@link MetricsCollector} polls these values and passes
 * them to the update methods. The number of time series does not depend on the number of Raft
 * groups or nodes.
 */
final class ClusterGauges {
  private static final String ANY_QUERY = "(any)";

  private final PolledGauges gauges;

  ClusterGauges(MeterRegistry registry) {
    this.gauges = new PolledGauges(registry);
  }

  void update(ClusterStatus status) {
    gauges.set(
        RaftMeter.CLUSTER_GROUPS,
        Arrays.stream(GroupState.values())
            .map(state ->
                inState(
                    state.name().toLowerCase(Locale.ROOT),
                    status.groups().stream().filter(group -> group.state() == state).count()))
            .toList());
    var up = status.nodes().stream().filter(ClusterStatus.Node::isUp);
    var down = status.nodes().stream().filter(ClusterStatus.Node::down);
    gauges.set(
        RaftMeter.CLUSTER_NODES, List.of(inState("up", up.count()), inState("down", down.count())));
    gauges.set(RaftMeter.CLUSTER_PROBLEMS, problemsBySeverity(status));
    gauges.set(RaftMeter.CLUSTER_SPLIT, status.problems(Problem.Kind.CLUSTER_SPLIT).size());
    gauges.set(RaftMeter.CLUSTER_MOVES, status.moves().size());
    gauges.set(
        RaftMeter.CLUSTER_MORE_GROUPS_NEEDED,
        status.problems(Problem.Kind.MORE_GROUPS_NEEDED).size());
    gauges.set(RaftMeter.CLUSTER_TOLERATED_FAILURES, status.toleratedFailures());
    set(
        RaftMeter.CLUSTER_BACKUP_TIME,
        status.lastBackup().map(backup -> backup.time().getEpochSecond()));
    gauges.set(RaftMeter.READER_LAG, lagOfOwnReaders(status));
    set(RaftMeter.ARCHIVE_AGE, status.archive().map(archive -> archive.age().toMillis() / 1e3));
    set(RaftMeter.ARCHIVE_WARNINGS, status.archive().map(archive -> archive.warnings().size()));
    var drill = status.archive().flatMap(ArchiveStatus::lastDrill);
    set(RaftMeter.ARCHIVE_DRILL_TIME, drill.map(it -> it.time().getEpochSecond()));
    set(RaftMeter.ARCHIVE_DRILL_FAILED, drill.map(it -> it.failure().isPresent() ? 1 : 0));
    var disk =
        status.nodes().stream()
            .filter(node -> node.name().equals(status.self()))
            .findFirst()
            .flatMap(ClusterStatus.Node::disk);
    set(RaftMeter.DATA_SIZE, disk.map(ClusterStatus.Disk::dataBytes));
    set(RaftMeter.DATA_RETAINED, disk.map(ClusterStatus.Disk::retainedBytes));
  }

  void updateClock(Optional<ClockStatus> clock) {
    set(RaftMeter.CLOCK_SKEW, clock.map(it -> it.skewMillis() / 1e3));
    set(RaftMeter.CLOCK_UNCERTAIN, clock.map(it -> it.isTrusted() ? 0 : 1));
  }

  void update(DowningExtension downing) {
    set(RaftMeter.CLUSTER_EVICTIONS, downing.evictionCount().map(Long::doubleValue));
    set(RaftMeter.MEMBER_LEASE, downing.remainingLease().map(time -> time.toMillis() / 1e3));
  }

  private static List<Row> problemsBySeverity(ClusterStatus status) {
    return Arrays.stream(Problem.Severity.values())
        .map(severity ->
            new Row(
                Tags.of("severity", AdminJson.word(severity)),
                status.problems().stream().filter(it -> it.severity() == severity).count()))
        .toList();
  }

  private static List<Row> lagOfOwnReaders(ClusterStatus status) {
    var millis = new TreeMap<>(Map.of(ANY_QUERY, 0L));
    for (var reader : status.readers()) {
      if (reader.node().equals(status.self())) {
        millis.put(reader.query(), reader.lagMillis());
        millis.merge(ANY_QUERY, reader.lagMillis(), Math::max);
      }
    }
    return millis.entrySet().stream()
        .map(lag -> new Row(Tags.of("query", lag.getKey()), lag.getValue() / 1e3))
        .toList();
  }

  private static Row inState(String state, long count) {
    return new Row(Tags.of("state", state), count);
  }

  /** Sets a gauge to the given value, or to NaN if the value is unknown. */
  private void set(RaftMeter meter, Optional<Number> value) {
    gauges.set(meter, value.orElse(Double.NaN));
  }
}
