package io.pekkoraft.internal.ops.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.search.Search;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.OptionalDependency;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.ExplanationCollector;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.transport.NodeCounters;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.ops.plugin.NodePlugin;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * The extension that sets up metrics for an actor system. It chooses the Micrometer registry,
 * registers the node-wide meters, and starts the {@link MetricsCollector}. It also decides which
 * Raft groups have their own meters, because a node with many groups would otherwise export too
 * many time series.
 */
final class MeterRegistration implements Extension {
  private static final ExtensionKey<MeterRegistration> ID =
      new ExtensionKey<>(MeterRegistration::new);

  /**
   * The tag value that is shared by all groups without their own meters. A group name cannot
   * contain parentheses, so this value cannot collide with a real group.
   */
  private static final String OTHER_GROUPS_TAG = "(other)";

  private final MeterRegistry registry;
  private final Optional<Supplier<String>> exposition;
  private final ActorSystem<?> system;
  private final int maxGroups;

  /** The peers that have their own meters, by group. Guarded by this object's monitor. */
  private final Map<String, Set<PeerId>> admitted = new HashMap<>();

  /**
   * The functions that supply the counts of dropped messages, by reason. This field keeps them from
   * being garbage-collected, because a registry has only weak references to them.
   */
  private final Map<String, DoubleSupplier> droppedCounts;

  private final List<Supplier<CompletionStage<Runnable>>> pluginPolls;

  private MeterRegistration(ActorSystem<?> system) {
    var settings = MetricsSettings.of(system.settings().config());
    this.system = system;
    maxGroups = settings.maxGroups();
    if (settings.prometheus()) {
      OptionalDependency.PROMETHEUS.requireFor("Metrics for Prometheus");
      var prometheus = new Prometheus();
      registry = prometheus.registry();
      exposition = Optional.of(prometheus::scrape);
      bindProcessMeters(system, registry);
    } else {
      registry = Metrics.globalRegistry;
      exposition = Optional.empty();
    }
    droppedCounts =
        Map.of(
            "unknown_sender", droppedCount(system, NodeCounters::unknownSenders),
            "unknown_receiver", droppedCount(system, NodeCounters::unknownReceivers),
            "late", droppedCount(system, NodeCounters::late),
            "malformed", droppedCount(system, NodeCounters::malformed),
            "failed", droppedCount(system, NodeCounters::failed));
    droppedCounts.forEach((reason, count) ->
        RaftMeter.DROPPED.functionCounter(registry, Tags.of("reason", reason), count));
    pluginPolls = NodePlugin.of(system).registerMeters(registry);
    var memory = MemoryBudget.get(system);
    RaftMeter.MEMORY.gauge(registry, memory::used);
    RaftMeter.MEMORY_MAX.gauge(registry, memory::max);
    system.systemActorOf(
        MetricsCollector.create(this, settings.interval()), "raft-meters", RaftDispatchers.PEERS);
  }

  /**
   * Wraps the Prometheus registry. This is a separate class so that the optional Prometheus
   * dependency is loaded only when it is used.
   */
  private static final class Prometheus {
    private final PrometheusMeterRegistry registry =
        new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    MeterRegistry registry() {
      return registry;
    }

    String scrape() {
      return registry.scrape();
    }
  }

  static MeterRegistration get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  private static DoubleSupplier droppedCount(
      ActorSystem<?> system, ToLongFunction<NodeCounters> count) {
    return () -> RaftNode.find(system).map(node -> count.applyAsLong(node.counters())).orElse(0L);
  }

  private static void bindProcessMeters(ActorSystem<?> system, MeterRegistry registry) {
    new JvmMemoryMetrics().bindTo(registry);
    new JvmThreadMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
    new FileDescriptorMetrics().bindTo(registry);
    new UptimeMetrics().bindTo(registry);
    var gcMetrics = new JvmGcMetrics();
    gcMetrics.bindTo(registry);
    system.getWhenTerminated().thenRun(gcMetrics::close);
  }

  MeterRegistry registry() {
    return registry;
  }

  List<Supplier<CompletionStage<Runnable>>> pluginPolls() {
    return pluginPolls;
  }

  /**
   * Returns all metrics in Prometheus's text format, or empty if Micrometer's global registry is
   * used instead of a Prometheus registry.
   */
  Optional<String> scrape() {
    return exposition.map(Supplier::get);
  }

  /**
   * Returns the tags for the meters of a peer that is starting. Its group is granted its own meters
   * unless the limit {@code pekko-raft.metrics.max-groups} has been reached.
   */
  synchronized Tags admit(String group, PeerId peer) {
    if (admitted.containsKey(group) || admitted.size() < maxGroups) {
      admitted.computeIfAbsent(group, _ -> new HashSet<>()).add(peer);
    }
    return tags(group, peer);
  }

  synchronized boolean isAdmitted(String group) {
    return admitted.containsKey(group);
  }

  /**
   * Counts an event under the tags of its peer. The event may arrive after the peer's meters have
   * been {@linkplain #remove removed}, and must not register them again.
   */
  synchronized void count(RaftEvent event, Consumer<Tags> counters) {
    // A peer may fail before it has asked for its meters.
    var isStarting =
        event instanceof RaftEvent.PeerFailed
            && ExplanationCollector.localGroups(system).contains(event.group());
    counters.accept(
        isStarting ? admit(event.group(), event.peer()) : tags(event.group(), event.peer()));
  }

  private Tags tags(String group, PeerId peer) {
    return admitted.getOrDefault(group, Set.of()).contains(peer)
        ? Tags.of("group", group, "peer", peer.value())
        : Tags.of("group", OTHER_GROUPS_TAG, "peer", OTHER_GROUPS_TAG);
  }

  /**
   * Removes the counters and timers of a peer, and frees the slot of a group that has no other peer
   * here. {@link PolledGauges} removes the gauges.
   */
  synchronized void remove(String group, PeerId peer) {
    var peers = admitted.get(group);
    if (peers == null || !peers.remove(peer)) {
      return;
    }
    if (peers.isEmpty()) {
      admitted.remove(group);
    }
    Search.in(registry)
        .name(name -> name.startsWith(RaftMeter.PREFIX))
        .tags("group", group, "peer", peer.value())
        .meters()
        .stream()
        .filter(meter -> !(meter instanceof Gauge))
        .forEach(registry::remove);
  }
}
