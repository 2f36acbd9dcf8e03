package io.pekkoraft.ops;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.FullTier;
import io.pekkoraft.Programs;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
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
