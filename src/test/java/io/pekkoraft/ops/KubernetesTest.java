package io.pekkoraft.ops;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import io.pekkoraft.FullTier;
import io.pekkoraft.Programs;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.sharding.PlacementStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;

/** Checks the files in ops/kubernetes without a Kubernetes cluster. */
@FullTier
class KubernetesTest {
  private static final List<String> PROBES =
      List.of("startupProbe", "readinessProbe", "livenessProbe");

  /** The objects of pekko-raft.yaml, by "kind/name". */
  private Map<String, JsonNode> objects;

  @BeforeEach
  void read() throws IOException {
    objects = readObjects("pekko-raft.yaml");
  }

  private JsonNode statefulSet() {
    return objects.get("StatefulSet/pekko-raft");
  }

  private JsonNode pod() {
    return statefulSet().at("/spec/template/spec");
  }

  private JsonNode container() {
    return pod().at("/containers/0");
  }

  private static Set<String> names(JsonNode list) {
    var names = new HashSet<String>();
    list.forEach(each -> names.add(each.get("name").textValue()));
    return names;
  }

  private List<String> command() {
    return StreamSupport.stream(container().get("command").spliterator(), false)
        .map(JsonNode::textValue)
        .toList();
  }

  private String option(String name) {
    return command().get(command().indexOf(name) + 1);
  }

  @Test
  @DisplayName(
      "pekko-raft.yaml defines a ConfigMap, two services, a disruption budget and a StatefulSet")
  void definedObjects() {
    assertThat(objects.keySet())
        .containsExactlyInAnyOrder(
            "ConfigMap/pekko-raft",
            "Service/pekko-raft",
            "Service/pekko-raft-client",
            "PodDisruptionBudget/pekko-raft",
            "StatefulSet/pekko-raft");
  }

  @Test
  @DisplayName("the services and the disruption budget select the pods of the StatefulSet")
  void selectors() {
    var labels = statefulSet().at("/spec/template/metadata/labels");
    assertThat(statefulSet().at("/spec/selector/matchLabels")).isEqualTo(labels);
    assertThat(objects.get("PodDisruptionBudget/pekko-raft").at("/spec/selector/matchLabels"))
        .isEqualTo(labels);
    assertThat(objects.get("Service/pekko-raft").at("/spec/selector")).isEqualTo(labels);
    assertThat(objects.get("Service/pekko-raft-client").at("/spec/selector")).isEqualTo(labels);
  }

  @Test
  @DisplayName("all pods start at once, and find each other before they are ready")
  void firstStart() {
    assertThat(statefulSet().at("/spec/podManagementPolicy").textValue()).isEqualTo("Parallel");
    assertThat(statefulSet().at("/spec/serviceName").textValue()).isEqualTo("pekko-raft");
    assertThat(
            objects.get("Service/pekko-raft").at("/spec/publishNotReadyAddresses").booleanValue())
        .isTrue();
  }

  @Test
  @DisplayName("each mount has a volume, and each volume is mounted")
  void mounts() {
    var volumes = names(pod().get("volumes"));
    volumes.addAll(
        StreamSupport.stream(statefulSet().at("/spec/volumeClaimTemplates").spliterator(), false)
            .map(claim -> claim.at("/metadata/name").textValue())
            .toList());
    assertThat(names(container().get("volumeMounts"))).isEqualTo(volumes);
  }

  @Test
  @DisplayName("each probe queries a health check on a port of the container")
  void probeTargets() {
    var ports = names(container().get("ports"));
    for (var probe : PROBES) {
      var get = container().get(probe).get("httpGet");
      assertThat(ports).contains(get.get("port").textValue());
      assertThat(get.get("path").textValue())
          .isIn("/health/alive", "/health/started", "/health/ready");
    }
  }

  @Test
  @DisplayName("each probe waits longer than the timeout of a health check")
  void probeTimeouts() {
    for (var probe : PROBES) {
      assertThat(container().get(probe).get("timeoutSeconds").intValue())
          .isGreaterThan(
              (int) ConfigFactory.load().getDuration("pekko-raft.health.timeout").toSeconds());
    }
  }

  @Test
  @DisplayName("each service uses ports of the container")
  void servicePorts() {
    var ports = names(container().get("ports"));
    assertThat(names(objects.get("Service/pekko-raft").at("/spec/ports"))).isEqualTo(ports);
    assertThat(ports)
        .containsAll(names(objects.get("Service/pekko-raft-client").at("/spec/ports")));
  }

  @Test
  @DisplayName(
      "the probes let a node run for at least a day while one of its groups waits for an operator")
  void waitsForAnOperator() throws IOException {
    var statefulSets =
        List.of(statefulSet(), readObjects("application.yaml").get("StatefulSet/shop"));
    for (var statefulSet : statefulSets) {
      var container = statefulSet.at("/spec/template/spec/containers/0");
      var startup = container.get("startupProbe");
      assertThat(
              startup.get("periodSeconds").intValue() * startup.get("failureThreshold").intValue())
          .isGreaterThanOrEqualTo((int) Duration.ofDays(1).toSeconds());
      assertThat(container.at("/livenessProbe/httpGet/path").textValue())
          .isEqualTo("/health/alive");
    }
  }

  @Test
  @DisplayName("--cluster names every pod of the StatefulSet")
  void cluster() {
    var peers = option("--cluster").split(",");
    assertThat(peers).hasSize(statefulSet().at("/spec/replicas").intValue());
    for (var i = 0; i < peers.length; i++) {
      assertThat(peers[i]).isEqualTo("pekko-raft-" + i + "=pekko-raft-" + i + ".pekko-raft:7401");
    }
  }

  @Test
  @DisplayName("a node uses the name of its pod as its id, and stores its data on the volume")
  void identity() {
    assertThat(option("--id")).isEqualTo("$(POD_NAME)");
    assertThat(option("--data")).startsWith("/data/");
  }

  @Test
  @DisplayName("a node has more than 30 s to transfer leadership before it is killed")
  void termination() {
    assertThat(pod().get("terminationGracePeriodSeconds").intValue()).isGreaterThan(30);
  }

  private Config nodeConf() {
    return ConfigFactory.parseString(
            objects.get("ConfigMap/pekko-raft").at("/data/node.conf").textValue())
        .resolveWith(
            ConfigFactory.parseMap(Map.of("POD_NAME", "pekko-raft-1")),
            ConfigResolveOptions.defaults());
  }

  @Test
  @DisplayName("every setting of node.conf exists")
  void settings() {
    var reference = ConfigFactory.load();
    var conf = nodeConf();
    assertThat(conf.entrySet())
        .isNotEmpty()
        .allSatisfy(entry -> assertThat(reference.hasPath(entry.getKey())).isTrue());
  }

  @Test
  @DisplayName("node.conf names the pod's certificate and the container's port for probes")
  void settingsMatchPod() {
    var conf = nodeConf();
    assertThat(conf.getString("pekko-raft.tls.certificate"))
        .isEqualTo("/secrets/tls/pekko-raft-1.crt");
    assertThat(conf.getInt("pekko-raft.http.probes-port")).isEqualTo(port("probes"));
  }

  @Test
  @DisplayName("node.conf is valid, and sets an election timeout of at least 500 ms")
  void validSettings() {
    var kit = ActorTestKit.create(nodeConf().withFallback(ConfigFactory.load("in-memory.conf")));
    try {
      assertThat(RaftSettings.create(kit.system()).electionTimeout().min()).hasMillis(500);
    } finally {
      kit.shutdownTestKit();
    }
  }

  private int port(String name) {
    for (var port : container().at("/ports")) {
      if (port.at("/name").textValue().equals(name)) {
        return port.at("/containerPort").intValue();
      }
    }
    throw new AssertionError("The container in pekko-raft.yaml has no port " + name + ".");
  }

  private static Map<String, JsonNode> readObjects(String file) throws IOException {
    var yaml = new Yaml(new SafeConstructor(new LoaderOptions()));
    return StreamSupport.stream(
            yaml.loadAll(Files.readString(Path.of("ops/kubernetes", file))).spliterator(), false)
        .<JsonNode>map(each -> new ObjectMapper().valueToTree(each))
        .collect(
            Collectors.toMap(
                each -> each.get("kind").textValue() + "/" + each.at("/metadata/name").textValue(),
                each -> each));
  }

  @Test
  @DisplayName("all pods of application.yaml start at once")
  void applicationFirstStart() throws IOException {
    var statefulSet = readObjects("application.yaml").get("StatefulSet/shop");
    assertThat(statefulSet.at("/spec/podManagementPolicy").textValue()).isEqualTo("Parallel");
  }

  @Test
  @DisplayName("the service of application.yaml has the ports of the container")
  void applicationPorts() throws IOException {
    var all = readObjects("application.yaml");
    var statefulSet = all.get("StatefulSet/shop");
    var container = statefulSet.at("/spec/template/spec/containers/0");
    assertThat(names(all.get("Service/shop").at("/spec/ports")))
        .isEqualTo(names(container.get("ports")));
  }

  @Test
  @DisplayName("an application pod takes its configuration and its preStop hook from /config")
  void applicationFiles() throws IOException {
    var container =
        readObjects("application.yaml")
            .get("StatefulSet/shop")
            .at("/spec/template/spec/containers/0");
    assertThat(container.get("command").toString()).contains("/config/application.conf");
    assertThat(container.at("/lifecycle/preStop/exec/command/1").textValue())
        .isEqualTo("/config/pre-stop.sh");
  }

  @Test
  @DisplayName(
      "application.yaml defines a service account and a role for access to the scale of the"
          + " StatefulSet")
  void applicationPermissions() throws IOException {
    var all = readObjects("application.yaml");
    var statefulSet = all.get("StatefulSet/shop");
    assertThat(all)
        .containsKey(
            "ServiceAccount/" + statefulSet.at("/spec/template/spec/serviceAccountName").asText());
    assertThat(all.get("RoleBinding/shop").at("/roleRef/name").textValue()).isEqualTo("shop");
    var rule = all.get("Role/shop").at("/rules/0");
    assertThat(rule.at("/resources/0").textValue()).isEqualTo("statefulsets/scale");
    assertThat(rule.at("/resourceNames/0").textValue()).isEqualTo("shop");
  }

  @Test
  @DisplayName(
      "an application pod receives replicas after a scale-up, and is drained by a scale-down but"
          + " not by a restart")
  void scaling(@TempDir Path directory) throws Exception {
    Programs.require("curl", "curl");
    try (var pods =
        new ShopPods(directory, readObjects("application.yaml").get("ConfigMap/shop"))) {
      pods.scale(3);
      pods.awaitReady();

      pods.scale(4);
      pods.awaitReplicas("shop-3");

      pods.runPreStop(1);
      assertThat(pods.stateOf("shop-1")).isEqualTo(PlacementStatus.State.UP);

      pods.scale(3);
      assertThat(pods.stateOf("shop-3")).isEqualTo(PlacementStatus.State.DRAINED);
      // While the placement still lists shop-3, a new pod of that name would count as drained.
      pods.awaitRemovalFromPlacement("shop-3");

      pods.scale(4);
      pods.awaitReplicas("shop-3");

      // The preStop hooks must not drain here: no pod is left to take the replicas, so a drain
      // would never end.
      pods.scale(0);
    }
  }
}
