package io.pekkoraft.ops;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.admin.health.Health;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.node.operator.PlacementAdmin;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Simulates Kubernetes for the example application "shop" in ops/kubernetes/application.yaml. Each
 * pod is an actor system with its own loopback address, and with seed nodes instead of the sample's
 * settings. A stub of the API server tells the pods' preStop hook the size of the StatefulSet.
 */
final class ShopPods implements AutoCloseable {
  private static final String TOKEN = "0123456789abcdef";
  private static final String SCALE_PATH = "/apis/apps/v1/namespaces/test/statefulsets/shop/scale";

  private final Path directory;
  private final JsonNode files;
  private final int nodePort = FreePorts.next();
  private final int httpPort = FreePorts.next();
  private final HttpServer apiServer;
  private final List<ActorSystem<Void>> pods = new ArrayList<>();
  private final AtomicInteger scaleRequests = new AtomicInteger();
  private volatile int size;

  /**
   * Starts the stub of the API server. No pod runs until {@link #scale} is called.
   *
   * @param configMap the ConfigMap with the files of the pods
   */
  ShopPods(Path directory, JsonNode configMap) throws Exception {
    this.directory = directory;
    this.files = configMap.get("data");
    Files.writeString(directory.resolve("token"), TOKEN);
    var certificates =
        new ProcessBuilder("tools/make-certificates", directory.toString(), "--node", "tls=shop");
    assertThat(certificates.start().waitFor()).isZero();
    apiServer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    apiServer.createContext("/", this::handleScaleRequest);
    apiServer.start();
  }

  private void handleScaleRequest(HttpExchange exchange) throws IOException {
    scaleRequests.incrementAndGet();
    var isAllowed =
        exchange.getRequestURI().getPath().equals(SCALE_PATH)
            && ("Bearer " + TOKEN).equals(exchange.getRequestHeaders().getFirst("Authorization"));
    // Kubernetes omits spec.replicas if it is 0. status.replicas is wrong on purpose, so that the
    // test fails if the preStop hook reads that field instead.
    var scale =
        """
        {
          "kind": "Scale",
          "metadata": {"name": "shop", "resourceVersion": "4711"},
          "spec": {
            %s
          },
          "status": {"replicas": %d, "selector": "app=shop"}
        }
        """
            .formatted(size == 0 ? "" : "\"replicas\": " + size, size + 1);
    var body = scale.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(isAllowed ? 200 : 403, body.length);
    try (var out = exchange.getResponseBody()) {
      out.write(body);
    }
  }

  /** Starts or stops pods, as Kubernetes does after {@code kubectl scale}. */
  void scale(int newSize) throws Exception {
    size = newSize;
    while (pods.size() < newSize) {
      pods.add(ActorSystem.create(Behaviors.empty(), "shop", config(pods.size())));
    }
    while (pods.size() > newSize) {
      runPreStop(pods.size() - 1);
      endLastPod();
    }
  }

  /** Changes the size of the StatefulSet, but starts and stops no pod. */
  void resize(int newSize) {
    size = newSize;
  }

  void endLastPod() throws Exception {
    end(List.of(pods.remove(pods.size() - 1)));
  }

  /**
   * A JVM exits after the coordinated shutdown, which closes its sockets. An actor system alone may
   * not end: over TLS, Artery 1.7.0 sometimes waits for its outgoing connections without a limit.
   */
  private static void end(List<ActorSystem<Void>> ending) {
    var reason = CoordinatedShutdown.unknownReason();
    var shutdowns =
        ending.stream().map(pod -> CoordinatedShutdown.get(pod).runAll(reason)).toList();
    shutdowns.forEach(it -> it.handle((done, timeout) -> done).toCompletableFuture().join());
    for (var pod : ending) {
      pod.classicSystem()
          .actorSelection("/system/IO-TCP/selectors/*/*")
          .tell(PoisonPill.getInstance(), null);
      pod.getWhenTerminated().toCompletableFuture().orTimeout(2, TimeUnit.MINUTES).join();
    }
  }

  /**
   * Starts a preStop hook, and returns when it has ended, or has begun a second round of waiting.
   */
  Future<Void> startPreStop(int pod) throws Exception {
    scaleRequests.set(0);
    var hook =
        new FutureTask<Void>(() -> {
          runPreStop(pod);
          return null;
        });
    new Thread(hook).start();
    awaitUntil(() -> hook.isDone() || scaleRequests.get() > 2);
    return hook;
  }

  private static String host(int pod) {
    return "127.0.0." + (pod + 1);
  }

  /** A file of the ConfigMap, with addresses and directories of this test. */
  private String file(String name, int pod) {
    return files
        .get(name)
        .textValue()
        .replace("required(classpath(\"application.conf\"))", "\"pekko-raft\"")
        .replace("\"127.0.0.1\"", "${HOST}")
        .replace("/secrets/tls/", directory + "/")
        .replace("0.0.0.0", host(pod))
        .replace("7400", Integer.toString(nodePort))
        .replace("port = 8400", "port = " + httpPort)
        .replace("/data/", directory.resolve("data-" + pod) + "/")
        .replace("/secrets/admin/", directory + "/")
        .replace("/var/run/secrets/kubernetes.io/serviceaccount", directory.toString())
        .replace("127.0.0.1:8400", host(pod) + ":" + httpPort)
        .replace(
            "https://kubernetes.default.svc",
            "http://127.0.0.1:" + apiServer.getAddress().getPort())
        .replace("sleep 5", "");
  }

  private Config config(int pod) {
    return ConfigFactory.parseString(
            """
            pekko.coordinated-shutdown.exit-jvm = off
            pekko.loglevel = ERROR
            NAMESPACE = test
            pekko.cluster.jmx.enabled = off
            pekko-raft.event-store.groups = 4
            pekko.cluster.seed-nodes = ["pekko://shop@%2$s:%1$d", "pekko://shop@%3$s:%1$d"]
            """
                .formatted(nodePort, host(0), host(1)))
        .withFallback(ConfigFactory.parseString(file("application.conf", pod)))
        .withFallback(
            ConfigFactory.parseMap(
                Map.of("POD_NAME", "shop-" + pod, "HOST", host(pod), "STORE_ROLE", "store")))
        .withFallback(ConfigFactory.defaultReferenceUnresolved())
        .resolve();
  }

  void awaitReady() throws Exception {
    for (var pod : pods) {
      awaitUntil(() -> await(Health.get(pod).ready()).problems().isEmpty());
    }
  }

  void awaitReplicas(String podName) throws Exception {
    awaitUntil(() ->
        placement().dataDirs().stream()
            .anyMatch(store -> store.node().equals(podName) && store.replicas() > 0));
  }

  void awaitRemovalFromPlacement(String podName) throws Exception {
    awaitUntil(
        () -> placement().dataDirs().stream().noneMatch(store -> store.node().equals(podName)));
  }

  private PlacementStatus placement() throws Exception {
    return await(PlacementAdmin.of(pods.get(0)).status());
  }

  /** As the pod itself sees it; the others learn it later. */
  PlacementStatus.State stateOf(int pod) throws Exception {
    return await(PlacementAdmin.of(pods.get(pod)).status()).dataDirs().stream()
        .filter(store -> store.node().equals("shop-" + pod))
        .findFirst()
        .orElseThrow()
        .state();
  }

  /** Runs the preStop hook of {@code shop-<pod>}, which must end within 2 min and print nothing. */
  void runPreStop(int pod) throws Exception {
    var script = directory.resolve("pre-stop.sh");
    Files.writeString(script, file("pre-stop.sh", pod));
    var output = directory.resolve("output").toFile();
    var shell = new ProcessBuilder("sh", script.toString());
    shell.environment().putAll(Map.of("POD_NAME", "shop-" + pod, "NAMESPACE", "test"));
    var hook = shell.redirectErrorStream(true).redirectOutput(output).start();
    try {
      assertThat(hook.waitFor(2, TimeUnit.MINUTES))
          .as("the preStop hook of shop-%d ends within 2 min", pod)
          .isTrue();
      assertThat(output).as("the output of the preStop hook of shop-%d", pod).hasContent("");
    } finally {
      hook.destroy();
    }
  }

  @Override
  public void close() {
    apiServer.stop(0);
    end(pods);
  }
}
