package io.pekkoraft.tool.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.pekkoraft.tool.cli.CtlCommand.GroupSubcommand;
import java.time.Duration;
import java.util.List;
import java.util.stream.StreamSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Commands that change the members of a group. They read the version of the configuration first and
 * send it with the change, so that a concurrent change is not undone.
 */
final class MembershipCommands {
  /**
   * Longer than the node's default {@code change-timeout} of 60 s, so that the node replies first.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(75);

  private static final int CONFLICT = 409;

  private MembershipCommands() {}

  /**
   * Sends a change to a node, and prints the resulting members.
   *
   * @param current the configuration on which the change is based
   * @param field the JSON field that lists {@code peers} and selects the kind of change
   */
  private static int postChange(
      GroupSubcommand command, JsonNode current, String field, List<String> peers) {
    var body = JsonNodeFactory.instance.objectNode().put("from", current.path("version").asLong());
    var ids = body.putArray(field);
    peers.forEach(ids::add);
    var response =
        command
            .ctl
            .endpoints(TIMEOUT)
            .post(command.inGroup("/raft/members"), body, each -> each.has("voters"));
    if (response.status() == CONFLICT) {
      throw new CommandException(
          ExitCode.FAILED, response.detail() + "\n`ctl members` prints the current members.");
    }
    return StatusCommands.Members.show(command.ctl, Endpoints.requireOk(response).json());
  }

  private static JsonNode fetchMembers(GroupSubcommand command) {
    return command.ctl.get(command.inGroup("/raft/members"), response -> response.has("voters"));
  }

  private static boolean contains(JsonNode ids, String id) {
    return StreamSupport.stream(ids.spliterator(), false)
        .anyMatch(each -> each.asText().equals(id));
  }

  @Command(
      name = "add",
      description = {
        "Adds peers to the group. New voters must catch up first.",
        "Start the node of each new peer before you add the peer."
      })
  static final class Add extends GroupSubcommand {
    @Parameters(arity = "1..*", paramLabel = "PEER", description = "Ids, such as p4.")
    private List<String> peers;

    @Option(
        names = "--learner",
        description = "Adds the peers as learners, which receive the log and do not vote.")
    private boolean learner;

    @Override
    public Integer call() {
      return postChange(this, fetchMembers(this), learner ? "learners" : "add", peers);
    }
  }

  @Command(
      name = "remove",
      description = "Removes peers from the group, even if they are unreachable.")
  static final class Remove extends GroupSubcommand {
    @Parameters(arity = "1..*", paramLabel = "PEER", description = "Ids, such as p1.")
    private List<String> peers;

    @Override
    public Integer call() {
      return postChange(this, fetchMembers(this), "remove", peers);
    }
  }

  @Command(
      name = "promote",
      description = "Promotes learners to voters, after they have caught up.")
  static final class Promote extends GroupSubcommand {
    @Parameters(arity = "1..*", paramLabel = "PEER", description = "Ids of learners.")
    private List<String> peers;

    @Override
    public Integer call() {
      var current = fetchMembers(this);
      for (var peer : peers) {
        if (!contains(current.path("learners"), peer)) {
          throw new CommandException(
              ExitCode.FAILED,
              peer
                  + " is not a learner. The group has the voters ["
                  + StatusCommands.commaSeparated(current.path("voters"))
                  + "] and the learners ["
                  + StatusCommands.commaSeparated(current.path("learners"))
                  + "]. To add a new peer, use `ctl add`.");
        }
      }
      return postChange(this, current, "add", peers);
    }
  }
}
