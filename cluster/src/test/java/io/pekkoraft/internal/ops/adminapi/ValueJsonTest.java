package io.pekkoraft.internal.ops.adminapi;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import io.pekkoraft.internal.cluster.placement.cluster.NodeInfo;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ValueJsonTest {
  private static final Map<Class<?>, String> SAMPLES =
      Map.of(
          PlacementStatus.class,
          """
          {"version": 1, "paused": false, "replicas": 3, "replicasToChange": 0,
           "configuredReplicas": 3, "balanced": false, "withoutQuorum": [],
           "groups": 2,
           "dataDirs": [{"node": "a", "peer": "p1", "state": "up", "zone": null, "replicas": 1,
                         "leaders": 0, "whyNoReplica": null}],
           "moves": [{"group": "g", "from": "a", "to": null, "progress": 0.5}]}\
          """,
          NodeInfo.class,
          """
          {"address": "a:1", "membership": "second-cluster", "version": "1", "appVersion": null,
           "downSince": null, "lastEviction": {"time": "2030-01-01T00:00:00Z", "reason": "r"}}\
          """,
          RecoveryPlan.class,
          """
          {"id": "i", "lostNodes": ["a"], "groups": [{"name": "g", "node": "b",
           "last": {"term": 1, "index": 2}, "lastWrite": null, "damaged": true}],
           "discardedOn": ["c"]}\
          """,
          ArchiveStatus.class,
          """
          {"location": "l", "newest": null, "age": 1.5, "problem": null, "warnings": [],
           "refused": false, "lastDrill": {"time": "2030-01-01T00:00:00Z", "failure": null}}\
          """);

  @Test
  @DisplayName(
      "a public interface and its parts are read from JSON, and written with the same fields")
  void roundTrip() {
    SAMPLES.forEach((type, text) -> {
      var json = text.getBytes(UTF_8);
      var written = AdminJson.write(AdminJson.read(json, type));
      assertThat(AdminJson.read(written, JsonNode.class))
          .isEqualTo(AdminJson.read(json, JsonNode.class));
    });
  }
}
