package io.pekkoraft.process;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.function.Executable;

/**
 * Stands in for the kubelets, the DNS and the load balancer of a Kubernetes cluster, by running a
 * {@link Container} for each pod that the {@link ControlPlane} schedules. Each pod is assigned a
 * new IP address, and receives client requests while it is ready. A container that exits by itself
 * is not restarted.
 */
final class Kubelet {
  private static final Duration INTERVAL = Duration.ofMillis(500);

  private final ControlPlane kubernetes;
  private final ShopCluster cluster;
  private final Path hosts;
  private final Map<String, String> addresses = new TreeMap<>();
  private final Map<String, Container> containers = new ConcurrentHashMap<>();
  private final List<Container> crashed = new CopyOnWriteArrayList<>();
  private volatile Termination termination = Container::stop;

  /** Stops the container of a deleted pod. Kubernetes learns of the end when this returns. */
  interface Termination {
    void stop(Container container) throws Exception;
  }

  Kubelet(ControlPlane kubernetes, ShopCluster cluster) throws IOException {
    this.kubernetes = kubernetes;
    this.cluster = cluster;
    this.hosts = cluster.directory().resolve("hosts");
    publish("localhost " + Host.run("uname", "-n"), "127.0.0.1");
    publish("kubernetes.default.svc", Network.BRIDGE);
    inBackground(this::watch);
  }

  void terminateBy(Termination next) {
    termination = next;
  }

  Container container(String pod) {
    return containers.get(pod);
  }

  List<Container> crashed() {
    return crashed;
  }

  /** A failure ends the JVM, and with it the test. */
  private static void inBackground(Executable task) {
    var thread =
        new Thread(() -> {
          try {
            task.execute();
          } catch (Throwable failure) {
            failure.printStackTrace();
            System.exit(1);
          }
        });
    thread.setDaemon(true);
    thread.start();
  }

  private synchronized void publish(String name, String address) throws IOException {
    addresses.put(name, address);
    Files.write(
        hosts, addresses.keySet().stream().map(host -> addresses.get(host) + " " + host).toList());
  }

  private void watch() throws Exception {
    var known = new HashSet<JsonNode>();
    while (true) {
      for (var pod : kubernetes.get("pods").get("items")) {
        if (pod.get("spec").has("nodeName") && known.add(pod.at("/metadata/uid"))) {
          var node = cluster.node(known.size());
          inBackground(() -> run(pod.at("/metadata/name").asText(), node));
        }
      }
      cluster.runFor(INTERVAL);
    }
  }

  private void run(String name, ShopNode node) throws Exception {
    cluster.report("%s starts as %s", name, node);
    var pod = setStatus(name, node, false);
    if (pod.get("spec").has("subdomain")) {
      var service = pod.at("/spec/subdomain").asText();
      publish(name + "." + service + ".default.svc.cluster.local", node.ip());
    }
    var container = new Container(kubernetes, cluster, node, pod, hosts);
    containers.put(name, container);

    var threshold = pod.findValue("readinessProbe").get("failureThreshold").asInt();
    var period = Duration.ofSeconds(pod.findValue("readinessProbe").get("periodSeconds").asInt());
    var failures = threshold;
    var hasStarted = false;
    while (container.isAlive()
        && !kubernetes.get("pods/" + name).get("metadata").has("deletionTimestamp")) {
      hasStarted = hasStarted || container.passes("startupProbe");
      failures = hasStarted && container.passes("readinessProbe") ? 0 : failures + 1;
      var isReady = failures < threshold;
      if (isReady != node.takesLoad()) {
        cluster.report("%s is %s", name, isReady ? "ready" : "no longer ready");
        setStatus(name, node, isReady);
      }
      cluster.runFor(period);
    }

    setStatus(name, node, false);
    if (container.isAlive()) {
      termination.stop(container);
      kubernetes.send("DELETE", "pods/" + name + "?gracePeriodSeconds=0", "");
    } else {
      cluster.report("%s has ended by itself; see %s", name, node.log());
      crashed.add(container);
    }
  }

  private JsonNode setStatus(String name, ShopNode node, boolean isReady) throws Exception {
    if (isReady) {
      node.admit();
    } else {
      node.withdraw();
    }
    var status =
        """
        {"status": {"phase": "Running", "podIP": "%s", "conditions": [{"type": "Ready", "status": "%s"}]}}
        """;
    return kubernetes.send(
        "PATCH",
        "pods/" + name + "/status",
        status.formatted(node.ip(), isReady ? "True" : "False"));
  }
}
