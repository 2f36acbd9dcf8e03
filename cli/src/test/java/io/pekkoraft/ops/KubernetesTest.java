package io.pekkoraft.ops;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import io.pekkoraft.Programs;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;

/**
 * Tests the sample manifests in {@code ops/kubernetes} without Kubernetes. {@link ShopPods} runs
 * actor systems with the settings and the preStop hook from the application's manifest.
 */
@FullTier
class KubernetesTest {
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
  @DisplayName(
      "an application pod receives replicas after a scale-up, and is drained by a scale-down but"
          + " not by a restart, which waits while another pod is down")
  void scaling(@TempDir Path directory) throws Exception {
    Programs.require("curl", "curl");
    Programs.require("openssl", "openssl");
    try (var pods =
        new ShopPods(directory, readObjects("application.yaml").get("ConfigMap/shop"))) {
      pods.scale(3);
      pods.awaitReady();

      pods.scale(4);
      pods.awaitReplicas("shop-3");

      pods.runPreStop(1);
      assertThat(pods.stateOf(1)).isEqualTo(PlacementStatus.State.UP);

      pods.resize(3);
      pods.runPreStop(3);
      assertThat(pods.stateOf(3)).isEqualTo(PlacementStatus.State.DRAINED);
      pods.endLastPod();
      // While the placement still lists shop-3, a new pod of that name would count as drained.
      pods.awaitRemovalFromPlacement("shop-3");

      pods.endLastPod();
      var hook = pods.startPreStop(1);
      assertThat(hook).isNotDone();
      pods.scale(4);
      hook.get();
      pods.awaitReplicas("shop-3");

      // The preStop hooks must not drain here: no pod is left to take the replicas, so a drain
      // would never end.
      pods.scale(0);
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 20", "3, 20", "99, 15"})
  @DisplayName("a pod that a quorum needs for 20 rounds stops earlier only if it stays unready")
  void unreadyPod(int unreadyRounds, String waitedRounds) throws Exception {
    var stubs =
        """
        POD_NAME=shop-1 round=0
        sleep() { [ $1 = 5 ] && echo $round; round=$((round + 1)); }
        cat() { :; }
        curl() {
          case "$*" in
            */scale) echo '"spec":{"replicas":3}' ;;
            */ready) [ $round -ge %d ] ;;
            */may-stop) [ $round -ge 20 ] && echo '"mayStop":true' || echo '"mayStop":false' ;;
          esac
        }
        """
            .formatted(unreadyRounds);
    var hook = readObjects("application.yaml").get("ConfigMap/shop").at("/data/pre-stop.sh");

    try (var output =
        new ProcessBuilder("sh", "-c", stubs + hook.textValue()).start().inputReader()) {
      assertThat(output.readLine()).isEqualTo(waitedRounds);
    }
  }

  private static JsonNode podOf(String file, String workload) throws IOException {
    return readObjects(file).get(workload).findValue("template").get("spec");
  }

  /** Returns the command of a pod's container, whose /config is a copy in the given directory. */
  private static List<String> commandOf(JsonNode pod, Path config) throws IOException {
    var files = readObjects("application.yaml").get("ConfigMap/shop").get("data");
    for (var file : files.properties()) {
      Files.writeString(config.resolve(file.getKey()), file.getValue().textValue());
    }
    return StreamSupport.stream(pod.at("/containers/0/command").spliterator(), false)
        .map(word -> word.textValue().replace("/config/", config + "/"))
        .toList();
  }

  private static String outputOf(ProcessBuilder process) throws IOException {
    try (var output = process.redirectErrorStream(true).start().inputReader()) {
      return output.readAllAsString().strip();
    }
  }

  /** Prints for how many seconds this JVM caches resolved and unknown host names. */
  static final class DnsCachePolicy {
    public static void main(String[] args) throws ReflectiveOperationException {
      var policy = Class.forName("sun.net.InetAddressCachePolicy");
      System.out.println(
          policy.getMethod("get").invoke(null)
              + " "
              + policy.getMethod("getNegative").invoke(null));
    }
  }

  @ParameterizedTest
  @CsvSource({"application.yaml, StatefulSet/shop", "deployment.yaml, Deployment/shop-app"})
  @DisplayName("a pod's JVM caches a host name, and the absence of one, for only a second")
  void dnsCache(String file, String workload, @TempDir Path config) throws IOException {
    var command = ChildJvm.command("--add-exports=java.base/sun.net=ALL-UNNAMED");
    commandOf(podOf(file, workload), config).stream()
        .filter(word -> word.startsWith("-D"))
        .forEach(command::add);
    command.addAll(
        List.of("-cp", System.getProperty("java.class.path"), DnsCachePolicy.class.getName()));

    assertThat(outputOf(new ProcessBuilder(command))).isEqualTo("1 1");
  }

  @ParameterizedTest
  @CsvSource({
    "application.yaml, StatefulSet/shop, shop-0.shop.test.svc.cluster.local",
    "deployment.yaml, Deployment/shop-app, 10.0.0.1"
  })
  @DisplayName("pods address each other only by IP addresses and names in the cluster's domain")
  void hostNames(String file, String workload, String ownAddress) throws IOException {
    var fields =
        Map.of("metadata.name", "shop-0", "metadata.namespace", "test", "status.podIP", "10.0.0.1");
    var variables = new HashMap<String, String>();
    for (var variable : podOf(file, workload).at("/containers/0/env")) {
      var value =
          Pattern.compile("\\$\\((\\w+)\\)")
              .matcher(variable.path("value").asText())
              .replaceAll(name -> variables.get(name.group(1)));
      var field = variable.findPath("fieldPath").asText();
      variables.put(variable.get("name").textValue(), fields.getOrDefault(field, value));
    }
    var settings =
        readObjects("application.yaml").get("ConfigMap/shop").at("/data/application.conf");

    var config =
        ConfigFactory.parseString(settings.textValue().replaceAll("include .*", ""))
            .withFallback(ConfigFactory.parseMap(variables))
            .resolve();

    assertThat(config.getString("pekko.remote.artery.canonical.hostname")).isEqualTo(ownAddress);
    assertThat(config.getConfigList("pekko.discovery.config.services.shop.endpoints"))
        .map(endpoint -> endpoint.getString("host"))
        .hasSize(3)
        .allMatch(host -> host.matches("shop-\\d\\.shop\\.test\\.svc\\.cluster\\.local"));
  }

  @ParameterizedTest
  @CsvSource({
    "application.yaml, StatefulSet/shop",
    "application.yaml, CronJob/shop-drill",
    "deployment.yaml, Deployment/shop-app"
  })
  @DisplayName("every pod that uses the archive has the service account that may access the bucket")
  void serviceAccount(String file, String workload) throws IOException {
    assertThat(podOf(file, workload).path("serviceAccountName").asText()).isEqualTo("shop");
  }

  @ParameterizedTest
  @CsvSource({
    "shop-2, '', started",
    "shop-3, zone-a, started",
    "shop-3, '', shop-3 does not start without a zone",
    "shop-10, '', shop-10 does not start without a zone"
  })
  @DisplayName("a pod beyond the first three starts only if it knows its zone")
  void zone(String pod, String zone, String output, @TempDir Path config) throws IOException {
    var command = commandOf(podOf("application.yaml", "StatefulSet/shop"), config);
    var launcher = new ArrayList<>(command.subList(0, command.indexOf("java")));
    launcher.addAll(List.of("echo", "started"));
    var process = new ProcessBuilder(launcher);
    process.environment().putAll(Map.of("POD_NAME", pod, "ZONE", zone));

    assertThat(outputOf(process)).startsWith(output).hasLineCount(1);
  }

  @Test
  @DisplayName("the command line accepts the CronJob's arguments, whose scratch path is a volume")
  void drill(@TempDir Path archive, @TempDir Path scratch) throws IOException {
    Files.createDirectory(archive.resolve("claims"));
    var job = readObjects("application.yaml").get("CronJob/shop-drill");
    var container = job.at("/spec/jobTemplate/spec/template/spec/containers/0");
    var arguments =
        StreamSupport.stream(container.get("args").spliterator(), false)
            .map(it -> it.textValue().replace("=/scratch", "=" + scratch))
            .map(it -> it.replace("$(ARCHIVE)", archive.toString()))
            .toArray(String[]::new);

    assertThat(arguments).contains("--restore", "--scratch-dir=" + scratch);
    assertThat(container.findValuesAsText("mountPath")).contains("/scratch");
    assertThat(Shell.run(arguments).exits(1).err()).contains("has no restorable instant");
  }
}
