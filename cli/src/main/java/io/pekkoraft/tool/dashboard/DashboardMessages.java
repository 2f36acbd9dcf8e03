package io.pekkoraft.tool.dashboard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftEvent.ConfigurationChanged;
import io.pekkoraft.admin.RaftEvent.RoleChanged;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.GroupApi.GroupMembers;
import java.util.SortedSet;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;

/**
 * Creates the server-sent events that {@link GroupObserver} sends to the browser pages that show
 * the dashboard. The data of each event is a JSON object.
 */
final class DashboardMessages {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  private DashboardMessages() {}

  /**
   * Creates the first message for a newly connected page. The message contains the group name,
   * whether the page may stop and isolate peers, and the settings that the page needs.
   */
  static ServerSentEvent hello(
      String group, boolean peerControls, PeerSettings raft, DashboardSettings settings) {
    var json =
        JSON.objectNode()
            .put("group", group)
            .put("peerControls", peerControls)
            .put("heartbeatMillis", raft.heartbeatInterval().toMillis())
            .put("logEntries", settings.logEntries())
            .put("samplesMillis", settings.messagesInterval().toMillis());
    json.putObject("electionTimeout")
        .put("minMillis", raft.electionTimeout().min().toMillis())
        .put("maxMillis", raft.electionTimeout().max().toMillis());
    return message("hello", json);
  }

  /**
   * Creates the message that tells a page how many updates it has missed. A page misses updates if
   * the server's send buffer for that page is full, or if the {@link EventHistory} no longer has
   * the events when the page reconnects.
   */
  static ServerSentEvent lost(long count) {
    return message("lost", JSON.objectNode().put("count", count));
  }

  /**
   * Creates the message that rejects a page because the maximum number of pages is already
   * connected.
   */
  static ServerSentEvent tooManyPages() {
    return message("full", JSON.objectNode());
  }

  static ServerSentEvent messageSamples(
      MessageSampler.Samples samples, SortedSet<PeerId> isolated) {
    var json = JSON.objectNode().put("total", samples.total());
    var list = json.putArray("samples");
    for (var messageSample : samples.messageSamples()) {
      list.add(
          messageSample.json(
              isolated.contains(messageSample.from()) || isolated.contains(messageSample.to())));
    }
    return message("samples", json);
  }

  /**
   * Converts a Raft event, such as a role change, to the JSON that the page displays.
   *
   * @param epochMillis the time of the event, in milliseconds since 1970
   */
  static ObjectNode event(RaftEvent event, long epochMillis) {
    var json =
        JSON.objectNode()
            .put("at", epochMillis)
            .put("peer", event.peer().value())
            .put("kind", event.getClass().getSimpleName())
            .put("description", event.description())
            .put("warning", event.isWarning());
    if (event instanceof RoleChanged changed) {
      json.put("role", changed.role().name())
          .put("term", changed.term().value())
          .put("leader", changed.leader().map(PeerId::value).orElse(null));
    }
    if (event instanceof ConfigurationChanged changed) {
      json.put("committed", changed.committed())
          .set("members", AdminJson.tree(GroupMembers.of(changed.configuration())));
    }
    return json;
  }

  static ServerSentEvent message(String type, JsonNode json) {
    return ServerSentEvent.create(json.toString(), type);
  }
}
