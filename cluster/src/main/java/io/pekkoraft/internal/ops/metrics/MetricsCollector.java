package io.pekkoraft.internal.ops.metrics;

import io.micrometer.core.instrument.Tags;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.admin.RaftEvent.SnapshotInstalled;
import io.pekkoraft.admin.RaftEvent.SnapshotTaken;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.Role;
import io.pekkoraft.internal.cluster.downing.DowningExtension;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.group.CertificateExpiry;
import io.pekkoraft.internal.core.group.ExplanationCollector;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.ops.metrics.PolledGauges.Row;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * An actor that keeps some of the node's metrics up to date. It subscribes to the {@link
 * RaftEvent}s of the Raft peers on this node to count their warnings, snapshots and leader changes.
 * It also periodically polls the status of those peers, the cluster, the node's plug-in and the TLS
 * certificates, and updates gauges with the results.
 */
final class MetricsCollector {
  private final ActorContext<Message> context;
  private final ActorSystem<?> system;
  private final TimerScheduler<Message> timers;
  private final MeterRegistration meterRegistration;
  private final Duration interval;
  private final PolledGauges gauges;
  private final PeerStatusGauges peerGauges;
  private final ClusterGauges clusterGauges;
  private final LeaderChanges leaderChanges = new LeaderChanges();

  sealed interface Message {}

  private record EventPublished(RaftEvent event) implements Message {}

  /**
   * Tells the actor to poll one source of gauge values. Each source is polled in its own loop, so
   * that a source that waits for other nodes or for the disk does not delay the other sources.
   *
   * @param request starts the poll. Its result is an action that updates the gauges, which this
   *     actor runs
   */
  private record Poll(Supplier<CompletionStage<Runnable>> request) implements Message {}

  private record Polled(Poll poll, Optional<Runnable> update) implements Message {}

  private MetricsCollector(
      ActorContext<Message> context,
      TimerScheduler<Message> timers,
      MeterRegistration meterRegistration,
      Duration interval) {
    this.context = context;
    this.system = context.getSystem();
    this.timers = timers;
    this.meterRegistration = meterRegistration;
    this.interval = interval;
    this.gauges = new PolledGauges(meterRegistration.registry());
    this.peerGauges = new PeerStatusGauges(gauges, meterRegistration::isAdmitted);
    this.clusterGauges = new ClusterGauges(meterRegistration.registry());
  }

  static Behavior<Message> create(MeterRegistration meterRegistration, Duration interval) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers ->
            new MetricsCollector(context, timers, meterRegistration, interval).collecting()));
  }

  private Behavior<Message> collecting() {
    system
        .eventStream()
        .tell(
            new EventStream.Subscribe<>(
                RaftEvent.class, context.messageAdapter(RaftEvent.class, EventPublished::new)));
    context.getSelf().tell(new Poll(this::pollPeers));
    context.getSelf().tell(new Poll(this::pollCluster));
    meterRegistration.pluginPolls().forEach(poll -> context.getSelf().tell(new Poll(poll)));
    context.getSelf().tell(new Poll(this::pollExpiry));
    return Behaviors.receive(Message.class)
        .onMessage(EventPublished.class, eventPublished -> count(eventPublished.event()))
        .onMessage(Poll.class, this::poll)
        .onMessage(Polled.class, this::update)
        .build();
  }

  private Behavior<Message> count(RaftEvent event) {
    meterRegistration.count(event, tags -> count(event, tags));
    return Behaviors.same();
  }

  private void count(RaftEvent event, Tags tags) {
    var registry = meterRegistration.registry();
    if (event.isWarning()) {
      var name = event.getClass().getSimpleName();
      RaftMeter.WARNINGS.counter(registry, tags.and("event", name)).increment();
    }
    if (event instanceof RoleChanged changed) {
      leaderChanges.record(changed, System.nanoTime());
    } else if (event instanceof SnapshotTaken taken) {
      countSnapshot(tags.and("action", "taken"), taken.length());
    } else if (event instanceof SnapshotInstalled installed) {
      countSnapshot(tags.and("action", "installed"), installed.length());
    }
  }

  private void countSnapshot(Tags tags, long bytes) {
    RaftMeter.SNAPSHOTS.counter(meterRegistration.registry(), tags).increment();
    RaftMeter.SNAPSHOTS_SIZE.counter(meterRegistration.registry(), tags).increment(bytes);
  }

  private Behavior<Message> poll(Poll poll) {
    context.pipeToSelf(
        poll.request().get(), (update, failure) -> new Polled(poll, Optional.ofNullable(update)));
    return Behaviors.same();
  }

  /**
   * Applies the result of a poll, and schedules the next poll of the same source. Scheduling only
   * after completion prevents slow polls from accumulating.
   */
  private Behavior<Message> update(Polled polled) {
    polled.update().ifPresent(Runnable::run);
    timers.startSingleTimer(polled.poll(), interval);
    return Behaviors.same();
  }

  private CompletionStage<Runnable> pollPeers() {
    // Query the peers only if the PeerRegistry already exists. The query would otherwise create the
    // registry, which fails while the actor system is terminating.
    CompletionStage<List<Explanation>> answers =
        PeerRegistry.isUsed(system)
            ? ExplanationCollector.ofLocalPeers(system, interval)
            : CompletableFuture.completedStage(List.of());
    return answers.thenApply(peers ->
        () -> {
          peerGauges.update(peers);
          clusterGauges.update(DowningExtension.get(system));
          leaderChanges.retain(ExplanationCollector.localGroups(system));
          gauges.set(RaftMeter.LEADER_CHANGES_MAX, leaderChanges.max(System.nanoTime()));
        });
  }

  private CompletionStage<Runnable> pollCluster() {
    if (!PeerRegistry.isUsed(system)) {
      return CompletableFuture.completedStage(() -> {});
    }
    var monitor = ClusterMonitor.get(system);
    return monitor
        .status()
        .thenApply(status ->
            () -> {
              clusterGauges.update(status);
              clusterGauges.updateClock(monitor.clock());
            });
  }

  private CompletionStage<Runnable> pollExpiry() {
    return CertificateExpiry.get(system)
        .earliest()
        .thenApply(expiry -> expiry.map(it -> (double) it.getEpochSecond()).orElse(Double.NaN))
        .exceptionally(unreadable -> Double.NaN)
        .thenApply(seconds -> () -> gauges.set(RaftMeter.CERTIFICATE_EXPIRY, seconds));
  }

  /**
   * The gauges for the status of the Raft peers on this node. The gauges of a peer that has stopped
   * or does not respond are removed.
   */
  static final class PeerStatusGauges {
    private static final Map<RaftMeter, ToLongFunction<RaftStatus>> VALUES =
        new EnumMap<>(
            Map.of(
                RaftMeter.LEADER,
                status -> status.isLeader() ? 1 : 0,
                RaftMeter.TERM,
                status -> status.term().value(),
                RaftMeter.COMMIT_INDEX,
                status -> status.commitIndex().value(),
                RaftMeter.APPLIED_INDEX,
                status -> status.lastApplied().value(),
                RaftMeter.TIMERS,
                RaftStatus::pendingTimers,
                RaftMeter.MACHINE_VERSION,
                RaftStatus::machineVersion,
                RaftMeter.SUPPORTED_MACHINE_VERSION,
                RaftStatus::supportedMachineVersion,
                RaftMeter.LOG_ENTRIES,
                status -> status.lastIndex().value() - status.firstIndex().value() + 1));

    private final Predicate<String> isAdmitted;
    private final PolledGauges gauges;

    /**
     * Creates the gauges for the peers.
     *
     * @param isAdmitted returns true for the name of a group that has its own gauges. The peers of
     *     other groups count only toward the node-wide gauges
     */
    PeerStatusGauges(PolledGauges gauges, Predicate<String> isAdmitted) {
      this.isAdmitted = isAdmitted;
      this.gauges = gauges;
    }

    void update(List<Explanation> reports) {
      var statuses = reports.stream().flatMap(report -> report.status().stream()).toList();
      gauges.set(
          RaftMeter.PEERS,
          Arrays.stream(Role.values()).map(role -> peersInRole(role, statuses)).toList());
      var problems = reports.stream().flatMap(report -> report.problems().stream());
      gauges.set(
          RaftMeter.DAMAGED, problems.filter(it -> it.kind() == Problem.Kind.DATA_LOST).count());
      var lags = statuses.stream().flatMap(PeerStatusGauges::followerLags);
      gauges.set(
          RaftMeter.FOLLOWER_LAG_MAX,
          lags.mapToLong(lag -> lag.value().longValue()).reduce(0, Math::max));
      var admittedStatuses =
          statuses.stream().filter(status -> isAdmitted.test(status.group())).toList();
      VALUES.forEach((meter, value) ->
          gauges.set(
              meter,
              admittedStatuses.stream()
                  .map(status -> new Row(tags(status), value.applyAsLong(status)))
                  .toList()));
      gauges.set(
          RaftMeter.FOLLOWER_LAG,
          admittedStatuses.stream().flatMap(PeerStatusGauges::followerLags).toList());
    }

    private static Row peersInRole(Role role, List<RaftStatus> statuses) {
      return new Row(
          Tags.of("role", role.name().toLowerCase(Locale.ROOT)),
          statuses.stream().filter(status -> status.role() == role).count());
    }

    private static Stream<Row> followerLags(RaftStatus leader) {
      return leader.followers().entrySet().stream()
          .map(follower ->
              new Row(
                  tags(leader).and("follower", follower.getKey().value()),
                  RaftStatusValue.lagOf(follower.getValue(), leader)));
    }

    private static Tags tags(RaftStatus status) {
      return Tags.of("group", status.group(), "peer", status.id().value());
    }
  }
}
