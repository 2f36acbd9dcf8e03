package io.pekkoraft.tool.cli;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.ops.adminapi.GroupApi.ChangeMembers;
import io.pekkoraft.internal.ops.adminapi.GroupApi.GroupMembers;
import io.pekkoraft.tool.cli.CtlCommand.GroupSubcommand;
import java.time.Duration;
import java.util.Locale;
import java.util.SortedSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The subcommands of {@code ctl} that add, remove and promote the members of a Raft group. Each
 * command first reads the version of the group's configuration, and sends that version with the
 * change. If the configuration has changed in the meantime, the request is rejected, so that it
 * cannot undo a concurrent change.
 */
final class MembershipCommands {
  /**
   * The default request timeout. It is longer than the 60 seconds that the node waits for a
   * membership change, so that the node's reply arrives first.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(75);

  private static final int CONFLICT = 409;
  private static final SortedSet<PeerId> NONE = PeerId.setOf();

  private MembershipCommands() {}

  /** Sends a change to a node, and prints the resulting members. */
  private static int post(GroupSubcommand command, ChangeMembers change) {
    var response =
        command
            .ctl
            .endpoints(TIMEOUT)
            .post(command.inGroup("/raft/members"), change, GroupMembers.class);
    if (response.status() == CONFLICT) {
      throw new CommandException(
          ExitCode.FAILED,
          response.problem().orElseThrow() + "\n`ctl members` prints the current members.");
    }
    return StatusCommands.Members.show(command.ctl, response.value());
  }

  @Command(
      name = "add",
      description = {
        "Adds peers to the group. New voters must catch up first.",
        "Start the node of each new peer before you add the peer."
      })
  static final class Add extends GroupSubcommand {
    @Parameters(
        arity = "1..*",
        paramLabel = "PEER",
        description = "The ids of the peers to add, such as p4.")
    private SortedSet<PeerId> peers;

    @Option(
        names = "--learner",
        description = "Adds the peers as learners, which receive the log and do not vote.")
    private boolean learner;

    @Override
    public Integer call() {
      var from = members().version();
      return post(
          this, new ChangeMembers(learner ? NONE : peers, NONE, learner ? peers : NONE, from));
    }
  }

  @Command(
      name = "remove",
      description = "Removes peers from the group, even if they are unreachable.")
  static final class Remove extends GroupSubcommand {
    @Parameters(
        arity = "1..*",
        paramLabel = "PEER",
        description = "The ids of the peers to remove, such as p1.")
    private SortedSet<PeerId> peers;

    @Override
    public Integer call() {
      return post(this, new ChangeMembers(NONE, peers, NONE, members().version()));
    }
  }

  @Command(
      name = "promote",
      description = "Promotes learners to voters, after they have caught up.")
  static final class Promote extends GroupSubcommand {
    @Parameters(arity = "1..*", paramLabel = "PEER", description = "Ids of learners.")
    private SortedSet<PeerId> peers;

    @Override
    public Integer call() {
      var current = members();
      for (var peer : peers) {
        if (!current.learners().contains(peer)) {
          throw new CommandException(
              ExitCode.FAILED,
              String.format(
                  Locale.ROOT,
                  "%s is not a learner. The voters are %s, the learners %s. `ctl add` adds a new"
                      + " peer.",
                  peer,
                  current.voters(),
                  current.learners()));
        }
      }
      return post(this, new ChangeMembers(peers, NONE, NONE, current.version()));
    }
  }
}
