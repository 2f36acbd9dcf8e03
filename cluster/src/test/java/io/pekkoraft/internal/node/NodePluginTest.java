package io.pekkoraft.internal.node;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.micrometer.core.instrument.MeterRegistry;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.cluster.node.ClusterNode;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.node.http.NodeRoutes;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus.Disk;
import io.pekkoraft.internal.ops.adminapi.ReaderLag;
import io.pekkoraft.internal.ops.plugin.NodePlugin;
import io.pekkoraft.internal.ops.plugin.PluginUsage;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.recovery.backup.BackupContributor;
import io.pekkoraft.internal.recovery.backup.BackupExclusions;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.backup.MachineSnapshots;
import io.pekkoraft.internal.recovery.backup.SampleBackupPart;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts a real node with a plug-in that contributes one item of each kind. */
@FullTier
class NodePluginTest {
  @TempDir private Path directory;
  private ActorSystem<Void> system;
  private int port;

  public static final class SamplePlugin implements NodePlugin {
    final List<String> steps = new CopyOnWriteArrayList<>();
    private final ActorSystem<?> system;

    public SamplePlugin(ActorSystem<?> system) {
      this.system = system;
    }

    @Override
    public void aroundStart(Runnable startNode) {
      steps.add("before the node");
      startNode.run();
      steps.add("after the node");
    }

    @Override
    public Placement.Setup configure(int replicas, PeerSettings raft) {
      steps.add("configure");
      return NodePlugin.super.configure(replicas, raft);
    }

    @Override
    public void checkStorage() {
      steps.add("check");
    }

    @Override
    public void beforePeers(Placement placement) {
      steps.add("before the peers");
    }

    @Override
    public Optional<BackupContributor> afterPeers(ClusterNode cluster, MachineSnapshots machines) {
      steps.add("after the peers");
      return Optional.of((_, _) -> completedFuture(new SampleBackupPart("sample content")));
    }

    @Override
    public PluginUsage usage() {
      var query = new PluginUsage.Query("sample query", 2, 3);
      return new PluginUsage(
          List.of(query), List.of(), Optional.empty(), List.of(), Optional.empty());
    }

    @Override
    public Disk disk(Disk it) {
      return new Disk(
          it.dataBytes(), 42, it.freeBytes(), it.totalBytes(), false, List.of(), List.of());
    }

    @Override
    public CompletionStage<List<Problem>> problems() {
      return completedFuture(List.of(Problem.of(Problem.Kind.SETTINGS_DIFFER, "A sample.")));
    }

    @Override
    public List<Supplier<CompletionStage<Runnable>>> registerMeters(MeterRegistry registry) {
      var polls = registry.counter("sample.polls");
      return List.of(() -> completedFuture(polls::increment));
    }

    @Override
    public List<Route> routes() {
      var path = PathMatchers.segment("raft").slash("sample");
      return List.of(Directives.path(path, () -> Directives.complete(system.name())));
    }

    @Override
    public Set<String> pathsWithOwnBodyLimit() {
      return Set.of("/raft/sample");
    }
  }

  private void start(String plugin) throws Exception {
    var settings =
        """
        include "pekko-raft-cluster"
        pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %1$s }
        pekko.cluster { seed-nodes = ["pekko://app@127.0.0.1:%1$s"], jmx.enabled = off }
        pekko.coordinated-shutdown.run-by-actor-system-terminate = off
        pekko-raft {
          data-dir = "%2$s"
          placement { replicas = 1, allow-ephemeral-storage = on }
          monitoring.metrics = micrometer
          limits-for-tests.metrics.interval = 100ms
        }
        %3$s = "%4$s"
        """
            .formatted(FreePorts.next(), directory.resolve("data"), NodePlugin.SETTING, plugin);
    var config =
        ConfigFactory.parseString(settings)
            .withFallback(ConfigFactory.defaultReferenceUnresolved());
    system = ActorSystem.create(Behaviors.empty(), "app", config.resolve());
    await(Node.get(system).ready());
    port = FreePorts.next();
    await(RaftManagement.bind(system, "127.0.0.1", port));
  }

  @AfterEach
  void stop() throws Exception {
    if (system != null) {
      system.terminate();
      await(system.getWhenTerminated());
    }
  }

  private String request(String method, String path, int bodyBytes) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .method(method, BodyPublishers.ofByteArray(new byte[bodyBytes]));
    try (var client = HttpClient.newHttpClient()) {
      return client.send(request.build(), BodyHandlers.ofString()).body();
    }
  }

  @Test
  @DisplayName("a plug-in takes part in the start, status, metrics, routes and backups of a node")
  void contributions() throws Exception {
    start(SamplePlugin.class.getName());

    assertThat(((SamplePlugin) NodePlugin.of(system)).steps)
        .containsExactly(
            "before the node",
            "configure",
            "check",
            "before the peers",
            "after the peers",
            "after the node");

    var status =
        awaitValue(
            () -> await(ClusterMonitor.get(system).status()),
            it -> it.nodes().stream().anyMatch(node -> node.disk().isPresent()));
    assertThat(status.readers())
        .containsExactly(new ReaderLag(status.self(), "sample query", 2, 3));
    assertThat(status.nodes().getFirst().disk().orElseThrow().retainedBytes()).isEqualTo(42);
    assertThat(status.problems()).extracting(Problem::text).contains("A sample.");

    var repeated = Pattern.compile("(?m)^sample_polls_total (?![01]\\.0)");
    awaitValue(() -> request("GET", "/metrics", 0), repeated.asPredicate());

    var tooLarge = (int) NodeRoutes.MAX_BODY_BYTES + 1;
    assertThat(request("GET", "/raft/sample", 0)).isEqualTo("app");
    assertThat(request("POST", "/raft/other", tooLarge)).contains("The body may have at most");
    assertThat(request("POST", "/raft/sample", tooLarge)).isEqualTo("app");

    try (var backup = BackupNode.get(system).stream(BackupExclusions.NONE)) {
      assertThat(new String(backup.readAllBytes(), ISO_8859_1)).contains("sample content");
    }
  }

  @Test
  @DisplayName("a class that is no plug-in fails the start before a file is created")
  void wrongClass() {
    assertThatThrownBy(() -> start(String.class.getName()))
        .hasMessageContaining(NodePlugin.SETTING + " = java.lang.String can't be used");
    assertThat(directory).isEmptyDirectory();
  }
}
