package io.pekkoraft.internal.admin.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.LogPosition;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.VersionedConfiguration;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Converts the status and the configuration of a group to JSON. Unknown values are {@code null}.
 */
public final class RaftJson {
  private RaftJson() {}

  /** A new, empty JSON object. */
  public static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  /** A response with status 200 and {@code json} as its body. */
  public static HttpResponse ok(JsonNode json) {
    return HttpResponse.create()
        .withEntity(HttpEntities.create(ContentTypes.APPLICATION_JSON, json.toString()));
  }

  /**
   * The status of a peer. The status of a leader also contains {@code peers}, the replication
   * progress of each follower by its id.
   */
  public static ObjectNode of(RaftStatus status) {
    var json =
        object()
            .put("id", status.id().value())
            .put("group", status.group())
            .put("groupId", status.groupId().toString())
            .put("role", status.role().name())
            .put("term", status.term().value())
            .put("leader", idOrNull(status.leader()))
            .put("votedFor", idOrNull(status.votedFor()))
            .put("commitIndex", status.commitIndex().value())
            .put("lastApplied", status.lastApplied().value())
            .put("firstIndex", status.firstIndex().value())
            .put("lastIndex", status.lastIndex().value())
            .put("incarnationMismatch", status.incarnationMismatch())
            .put("quiescent", status.quiescent());
    status.dataLoss().ifPresent(loss -> json.put("dataLoss", loss));
    json.set("configuration", of(status.configuration()));
    if (status.isLeader()) {
      var peers = json.putObject("peers");
      status
          .followers()
          .forEach(
              (id, follower) ->
                  peers
                      .putObject(id.value())
                      .put("matchIndex", follower.matchIndex().value())
                      .put("nextIndex", follower.nextIndex().value())
                      .put("state", follower.state().name()));
    }
    return json;
  }

  private static String idOrNull(Optional<PeerId> id) {
    return id.map(PeerId::value).orElse(null);
  }

  /**
   * The members of a group. In a joint configuration, {@code outgoing} has the voters of the old
   * configuration, which vote as well.
   */
  public static ObjectNode of(VersionedConfiguration versioned) {
    var json = object().put("version", versioned.version().value());
    putPeers(json, "voters", versioned.configuration().voters());
    putPeers(json, "outgoing", versioned.configuration().outgoing());
    putPeers(json, "learners", versioned.configuration().learners());
    return json;
  }

  private static void putPeers(ObjectNode json, String field, Set<PeerId> peers) {
    var list = json.putArray(field);
    peers.forEach(peer -> list.add(peer.value()));
  }

  static ObjectNode of(LogPosition position) {
    return object().put("index", position.index().value()).put("term", position.term().value());
  }
}
