package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands that transfer leadership, take snapshots and skip entries. */
final class PeerCommands {
  private PeerCommands() {}

  @Command(
      name = "transfer",
      description = "Makes another peer the leader without waiting for an election timeout.")
  static final class Transfer extends CtlCommand.GroupSubcommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "PEER",
        description = "New leader. By default, the current leader chooses a voter.")
    private String newLeader;

    @Override
    public Integer call() {
      var body = JsonNodeFactory.instance.objectNode();
      if (newLeader != null) {
        body.put("to", newLeader);
      }
      var response = ctl.post(CtlCommand.DEFAULT_TIMEOUT, inGroup("/raft/transfer"), body, "to");
      return ctl.show(
          response,
          () -> ctl.println("Leadership transferred to " + response.path("to").asText() + "."));
    }
  }

  @Command(
      name = "snapshot",
      description = "Makes peers take a snapshot now and compact their logs.")
  static final class TakeSnapshot extends CtlCommand.GroupSubcommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static boolean hasIndexForEachPeer(Endpoints.Response response) {
      var json = response.json();
      return json.isObject() && json.findValues("index").size() == json.size();
    }

    @Parameters(
        arity = "0..1",
        paramLabel = "PEER",
        description = "The peer that takes a snapshot. Default: all peers.")
    private String peer;

    @Override
    public Integer call() {
      var endpoints = ctl.endpoints(TIMEOUT);
      return cluster(ctl.endpoints())
          .filter(cluster -> peer == null)
          .map(cluster -> inAllGroups(endpoints, cluster))
          .orElseGet(() -> inOneGroup(endpoints));
    }

    private JsonNode take(Endpoints endpoints, String path) {
      var body = JsonNodeFactory.instance.objectNode();
      if (peer != null) {
        body.put("peer", peer);
      }
      return Endpoints.requireOk(endpoints.post(path, body, TakeSnapshot::hasIndexForEachPeer))
          .json();
    }

    private int inAllGroups(Endpoints endpoints, JsonNode cluster) {
      var byGroup = JsonNodeFactory.instance.objectNode();
      for (var group : cluster.path("groups")) {
        var name = group.path("name").asText();
        byGroup.set(name, take(endpoints, CtlCommand.inGroup("/raft/snapshot", name)));
        if (!ctl.isJson()) {
          ctl.println(name + ": " + byGroup.get(name).size() + " peers have taken a snapshot.");
          ctl.out().flush();
        }
      }
      return ctl.show(byGroup, () -> {});
    }

    private int inOneGroup(Endpoints endpoints) {
      var response = take(endpoints, inGroup("/raft/snapshot"));
      var table = new Table("PEER", "INDEX", "TERM");
      response
          .properties()
          .forEach(
              each ->
                  table.row(
                      each.getKey(),
                      each.getValue().path("index").asLong(),
                      each.getValue().path("term").asLong()));
      return ctl.show(response, () -> table.print(ctl.out()));
    }
  }

  @Command(
      name = "skip-entry",
      description = {
        "Makes all peers skip a command that none of them can apply.",
        "`ctl explain` prints the index of that command. The skipped command never takes effect."
      })
  static final class SkipEntry extends CtlCommand.Subcommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the group.")
    private String group;

    @Parameters(index = "1", paramLabel = "INDEX", description = "Log index of the command.")
    private long index;

    @Option(
        names = "--without",
        paramLabel = "PEER",
        split = ",",
        description =
            "Peers that are permanently lost. All other peers must confirm that they have not"
                + " applied the command. If a lost peer has applied it and replied to the client,"
                + " that write is lost.")
    private List<String> lostPeers = new ArrayList<>();

    @Mixin private Confirmation confirmation;

    @Override
    public Integer call() {
      confirmation.require(
          ctl,
          () ->
              "makes all peers of group "
                  + group
                  + " permanently skip the entry at index "
                  + index);
      var body = JsonNodeFactory.instance.objectNode().put("group", group).put("index", index);
      var without = body.putArray("without");
      lostPeers.forEach(without::add);
      return ctl.show(
          ctl.post(TIMEOUT, "/raft/skip-entry", body, "index"),
          () -> ctl.out().println("All peers skip the command at index " + index + "."));
    }
  }
}
