package io.pekkoraft.internal.admin.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.sharding.PlacementStatus;
import io.pekkoraft.status.ClusterStatus;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The JSON of {@code GET /raft/cluster}. Unknown values are {@code null}. */
final class ClusterJson {
  private ClusterJson() {}

  static ObjectNode of(ClusterStatus status) {
    var json =
        RaftJson.object()
            .put("time", status.time().toString())
            .put("self", status.self())
            .put("condition", word(status.condition()))
            .put("summary", status.summary())
            .put("toleratedFailures", status.toleratedFailures())
            .put("paused", status.paused());
    status.problems().forEach(json.putArray("problems")::add);
    var nodes = json.putArray("nodes");
    status.nodes().forEach(node -> put(nodes.addObject(), node));
    var groups = json.putArray("groups");
    status.groups().forEach(group -> put(groups.addObject(), group));
    addMoves(json.putArray("moves"), status.moves());
    var traffic = json.putArray("traffic");
    status.traffic().forEach(type -> put(traffic.addObject(), type));
    json.putNull("lastBackup");
    status
        .lastBackup()
        .ifPresent(
            backup ->
                json.putObject("lastBackup")
                    .put("time", backup.time().toString())
                    .put("bytes", backup.bytes())
                    .put("location", backup.location()));
    return json;
  }

  static void addMoves(ArrayNode json, List<PlacementStatus.Move> moves) {
    for (var move : moves) {
      json.addObject()
          .put("group", move.group())
          .put("from", move.from())
          .put("to", move.to())
          .put("progress", rounded(move.progress()));
    }
  }

  private static void put(ObjectNode json, ClusterStatus.Node node) {
    json.put("name", node.name())
        .put("state", word(node.state()))
        .put("down", node.isDown())
        .put("zone", node.zone().orElse(null))
        .put("replicas", node.replicas())
        .put("leaders", node.leaders())
        .putNull("disk");
    node.disk()
        .ifPresent(
            disk ->
                json.putObject("disk")
                    .put("dataBytes", disk.dataBytes())
                    .put("freeBytes", disk.freeBytes())
                    .put("totalBytes", disk.totalBytes())
                    .put("full", disk.full()));
  }

  private static void put(ObjectNode json, ClusterStatus.Group group) {
    var replicas =
        json.put("name", group.name())
            .put("state", word(group.state()))
            .put("placed", group.placed())
            .put("healthyReplicas", group.healthyReplicas())
            .put("wantedReplicas", group.wantedReplicas())
            .putArray("replicas");
    for (var replica : group.replicas()) {
      replicas
          .addObject()
          .put("peer", replica.peer())
          .put("node", replica.node())
          .put("leader", replica.leader())
          .put("problem", replica.problem().orElse(null));
    }
  }

  private static void put(ObjectNode json, ClusterStatus.Traffic traffic) {
    json.put("type", traffic.type())
        .put("perSecond", rounded(traffic.perSecond()))
        .put("failuresPerSecond", rounded(traffic.failuresPerSecond()))
        .put("medianMillis", millis(traffic.median()))
        .put("p99Millis", millis(traffic.p99()));
  }

  private static @Nullable Double millis(Optional<Duration> duration) {
    return duration.map(known -> rounded(known.toNanos() / 1e6)).orElse(null);
  }

  private static double rounded(double value) {
    return Math.round(value * 100) / 100.0;
  }

  private static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
