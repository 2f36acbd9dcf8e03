package io.pekkoraft.ops;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.FullTier;
import io.pekkoraft.Programs;
import io.pekkoraft.sharding.PlacementStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;

/** Runs the settings and the preStop hook of the manifest, without Kubernetes. */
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
      assertThat(pods.stateOf("shop-1")).isEqualTo(PlacementStatus.State.UP);

      pods.scale(3);
      assertThat(pods.stateOf("shop-3")).isEqualTo(PlacementStatus.State.DRAINED);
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
}
