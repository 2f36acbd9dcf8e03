package io.pekkoraft.internal.ops.metrics;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.internal.core.group.EntityTraffic;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests the log output and the metrics of a cluster of three nodes. The cluster has more Raft
 * groups than {@code metrics.max-groups}, which limits how many groups have their own gauges.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@FullTier
@FourEventLoops
class ObservedClusterTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final Logger library = (Logger) LoggerFactory.getLogger("io.pekkoraft");
  private final List<ILoggingEvent> lines = new CopyOnWriteArrayList<>();
  private final List<ActorTestKit> nodes = new ArrayList<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent line) {
          line.prepareForDeferredProcessing();
          lines.add(line);
        }
      };

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    appender.start();
    library.addAppender(appender);
    library.setAdditive(false);
    library.setLevel(Level.INFO);
    var ports = Stream.generate(FreePorts::next).distinct().limit(3).toList();
    var seeds = ports.stream().map(port -> "\"pekko://observed@127.0.0.1:" + port + "\"").toList();
    var started = new ArrayList<CompletionStage<Done>>();
    for (var port : ports) {
      var config =
          """
          include "pekko-raft"
          pekko.remote.artery.canonical { hostname = "127.0.0.1", port = %d }
          pekko.cluster { seed-nodes = %s, jmx.enabled = off }
          pekko.coordinated-shutdown.run-by-actor-system-terminate = off
          # A busy machine must not make the start unhealthy.
          pekko-raft.election-timeout { min = 2s, max = 4s }
          pekko-raft.leadership.disk-timeout = 1 minute
          pekko-raft.node.unreachable-after = 10s
          pekko-raft {
            data-dir = "%s"
            event-store.groups = 16
            monitoring.metrics = micrometer
            metrics.max-groups = 2
            limits-for-tests.metrics.interval = 500ms
          }
          """
              .formatted(port, seeds, directory.resolve("n" + port));
      var node =
          ActorTestKit.create(
              "observed",
              ConfigFactory.parseString(config)
                  .withFallback(ConfigFactory.systemProperties())
                  .withFallback(ConfigFactory.defaultReferenceUnresolved())
                  .resolve());
      nodes.add(node);
      started.add(RaftStore.get(node.system()).ready());
    }
    for (var start : started) {
      await(start);
    }
  }

  @AfterAll
  void stop() {
    nodes.forEach(ActorTestKit::shutdownTestKit);
    library.detachAppender(appender);
    library.setAdditive(true);
    library.setLevel(null);
  }

  private void eventually(Runnable assertion) {
    nodes
        .get(0)
        .createTestProbe()
        .awaitAssert(
            TIMEOUT,
            () -> {
              assertion.run();
              return null;
            });
  }

  private void awaitSamples(String... samples) {
    eventually(() ->
        assertThat(
                PrometheusExposition.of(nodes.get(0).system())
                    .orElseThrow()
                    .lines()
                    .filter(line -> line.matches("pekko_raft_(cluster|entity)_.*")))
            .contains(samples));
  }

  private List<String> infoLines() {
    return lines.stream()
        .filter(line -> line.getLevel() == Level.INFO)
        .map(ILoggingEvent::getFormattedMessage)
        .toList();
  }

  @Test
  @Order(1)
  @DisplayName("a healthy start logs at most 20 lines at INFO for each node")
  void quietStart() {
    eventually(() ->
        assertThat(infoLines())
            .filteredOn(line -> line.startsWith("This node leads"))
            .hasSizeGreaterThanOrEqualTo(3));
    // The nodes share one log and do the same. A line for each group would add 48 lines.
    assertThat(infoLines()).hasSizeLessThanOrEqualTo(3 * 20);
  }

  @Test
  @Order(2)
  @DisplayName("journal writes and their failures are counted once, by type, on the sending node")
  void traffic() throws Exception {
    var node = nodes.get(0);
    var outdated = Notebook.spawn(node.system(), "Lamp|0");
    await(Notebook.write(node.system(), outdated));
    for (var i = 0; i < 10; i++) {
      await(Notebook.write(node.system(), "Lamp|" + i, "on"));
    }
    Notebook.write(node.system(), outdated, "off");
    await(Notebook.write(node.system(), "Door|front", "open"));

    awaitSamples(
        "pekko_raft_entity_commands_seconds_count{type=\"Lamp\"} 11",
        "pekko_raft_entity_failures_total{type=\"Lamp\"} 1.0",
        "pekko_raft_entity_commands_seconds_count{type=\"Door\"} 1",
        "pekko_raft_entity_failures_total{type=\"Door\"} 0.0");
    assertThat(EntityTraffic.get(nodes.get(1).system()).snapshot()).doesNotContainKey("Lamp");
  }

  @Test
  @Order(3)
  @DisplayName("the gauges of the cluster count all groups while the nodes stop")
  void clusterGauges() {
    awaitSamples(
        "pekko_raft_cluster_groups{state=\"healthy\"} 17.0",
        "pekko_raft_cluster_nodes{state=\"up\"} 3.0",
        "pekko_raft_cluster_split 0.0",
        "pekko_raft_cluster_problems{severity=\"error\"} 0.0",
        "pekko_raft_cluster_tolerated_failures 1.0");
    nodes.remove(2).shutdownTestKit();
    awaitSamples(
        "pekko_raft_cluster_groups{state=\"under_replicated\"} 17.0",
        "pekko_raft_cluster_nodes{state=\"down\"} 1.0",
        "pekko_raft_cluster_problems{severity=\"error\"} 2.0",
        "pekko_raft_cluster_tolerated_failures 0.0");
    nodes.remove(1).shutdownTestKit();
    awaitSamples(
        "pekko_raft_cluster_groups{state=\"unavailable\"} 17.0",
        "pekko_raft_cluster_nodes{state=\"down\"} 2.0");
  }
}
