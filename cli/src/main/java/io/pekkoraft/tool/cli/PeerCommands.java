package io.pekkoraft.tool.cli;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import io.pekkoraft.internal.ops.adminapi.GroupApi.SkipRequest;
import io.pekkoraft.internal.ops.adminapi.GroupApi.SnapshotPositions;
import io.pekkoraft.internal.ops.adminapi.GroupApi.SnapshotRequest;
import io.pekkoraft.internal.ops.adminapi.GroupApi.TransferRequest;
import io.pekkoraft.internal.ops.adminapi.GroupApi.Transferred;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The subcommands of {@code ctl} that transfer leadership, make peers take a snapshot, and make a
 * group skip a log entry that no peer can apply.
 */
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
    private PeerId newLeader;

    @Override
    public Integer call() {
      var request = new TransferRequest(Optional.ofNullable(newLeader));
      var response =
          ctl.endpoints().post(inGroup("/raft/transfer"), request, Transferred.class).value();
      return ctl.show(
          response, () -> ctl.println("Leadership transferred to " + response.to() + "."));
    }
  }

  @Command(
      name = "snapshot",
      description = "Makes peers take a snapshot now and compact their logs.")
  static final class TakeSnapshot extends CtlCommand.GroupSubcommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Parameters(
        arity = "0..1",
        paramLabel = "PEER",
        description = "The peer that takes a snapshot. Default: all peers.")
    private PeerId peer;

    @Override
    public Integer call() {
      var endpoints = ctl.endpoints(TIMEOUT);
      return cluster(ctl.endpoints())
          .filter(cluster -> peer == null)
          .map(cluster -> inAllGroups(endpoints, cluster))
          .orElseGet(() -> inOneGroup(endpoints));
    }

    private Map<PeerId, LogPosition> take(Endpoints endpoints, String path) {
      var request = new SnapshotRequest(Optional.ofNullable(peer));
      return endpoints.post(path, request, SnapshotPositions.class).value().byPeer();
    }

    private int inAllGroups(Endpoints endpoints, ClusterStatus cluster) {
      var byGroup = new LinkedHashMap<String, Map<PeerId, LogPosition>>();
      for (var group : cluster.groups()) {
        var name = group.name();
        byGroup.put(name, take(endpoints, CtlCommand.inGroup("/raft/snapshot", name)));
        if (!ctl.isJson()) {
          ctl.println(name + ": " + byGroup.get(name).size() + " peers have taken a snapshot.");
          ctl.out().flush();
        }
      }
      return ctl.show(byGroup, () -> {});
    }

    private int inOneGroup(Endpoints endpoints) {
      var response = take(endpoints, inGroup("/raft/snapshot"));
      var table = new TextTable("PEER", "INDEX", "TERM");
      response.forEach((id, position) -> table.row(id, position.index(), position.term()));
      return ctl.show(response, () -> table.print(ctl.out()));
    }
  }

  @Command(
      name = "skip-entry",
      description = {
        "Makes all peers of a group skip a command in the Raft log that none of them can apply.",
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
    private SortedSet<PeerId> lostPeers = new TreeSet<>();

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
      var request = new SkipRequest(group, LogIndex.of(index), lostPeers);
      return ctl.show(
          ctl.endpoints(TIMEOUT).post("/raft/skip-entry", request, LogPosition.class).value(),
          () -> ctl.out().println("All peers skip the command at index " + index + "."));
    }
  }
}
