package io.pekkoraft.tool.demo;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.tool.dashboard.Dashboard;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.server.Directives;

/** A key-value store, with one peer on each node. */
final class KeyValueService implements DemoService {
  private static final String GROUP = "kv";
  private static final String USAGE =
      """
        %1$s/kv/{key}      GET and PUT, on any node
        %1$s/console       the nodes and the group, in a browser
        %1$s/raft/status   the leader's status; see also /raft/members, /raft/explain, /raft/transfer
      """;

  @Override
  public Running start(ActorSystem<?> system, NodeArguments arguments, Map<PeerId, Address> nodes) {
    var group = spawn(system, arguments, nodes);
    var route =
        Directives.concat(
            KeyValueRoute.of(group),
            Dashboard.of(system, group, /* peerControls= */ false, KeyValue::label),
            RaftManagement.route(system));
    return new Running(route, KeyValueRoute.MAX_VALUE_BYTES, USAGE, group::stop);
  }

  @Override
  public Optional<String> consoleLine(RaftEvent event) {
    return Optional.of(RaftEventPrinter.line(event));
  }

  private static RaftGroup spawn(
      ActorSystem<?> system, NodeArguments arguments, Map<PeerId, Address> nodes) {
    var settings = RaftSettings.create(system);
    var self = arguments.id();
    return arguments.joins()
        ? RaftGroup.join(system, GROUP, self, nodes, KeyValue::new, settings)
        : RaftGroup.spawn(system, GROUP, self, nodes, KeyValue::new, settings);
  }
}
