package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.admin.RaftStatus;
import java.util.Map;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The sole founding member of a group that has grown returns with an empty disk. */
@FullTier
class GrownGroupTest {
  private static final PeerId N1 = PeerId.of("n1");
  private static final PeerId N2 = PeerId.of("n2");

  @AutoClose
  private final ConnectedNodes nodes =
      new ConnectedNodes(
          "pekko-raft { node.accept-newcomers = on, client.timeout = 20s }", "n1", "n2");

  private RaftGroup spawnFirst() {
    var system = nodes.system("n1");
    Map<PeerId, Address> alone = Map.of(N1, nodes.address("n1"));
    return RaftGroup.spawn(system, "sum", N1, alone, SumMachine::new, RaftSettings.create(system));
  }

  @Test
  @DisplayName("a founder that lists only itself is replaced by the runbook, and founds no group")
  void replaceFounder() throws Exception {
    await(spawnFirst().propose(new Add(20)));
    var system = nodes.system("n2");
    var second =
        RaftGroup.join(
            system, "sum", N2, nodes.addresses(), SumMachine::new, RaftSettings.create(system));
    var admin = second.admin();
    await(admin.changeMembership(await(admin.members()).change().add(N2).remove(N1)));
    nodes.stop("n1");

    nodes.start(N1, nodes.address("n1").getPort().orElseThrow());
    var first = spawnFirst();

    assertThat(await(first.propose(new Add(1)))).isEqualTo(21);
    assertThat(await(first.admin().status(N1)).orElseThrow().role())
        .isEqualTo(RaftStatus.Role.JOINING);
    await(admin.changeMembership(await(admin.members()).change().add(N1)));
    assertThat(await(first.propose(new Add(1)))).isEqualTo(22);
  }

  @Test
  @DisplayName("a group that a removed founder has bootstrapped again stops beside the original")
  void removedFounder() throws Exception {
    var duplicate = spawnFirst();
    var n0 = PeerId.of("n0");
    var elsewhere = nodes.start(n0, 0);
    var original =
        RaftGroup.spawn(
            elsewhere,
            "sum",
            n0,
            Map.of(n0, nodes.address("n0")),
            SumMachine::new,
            RaftSettings.create(elsewhere));
    await(duplicate.propose(new Add(1)));
    await(original.propose(new Add(20)));

    // The later member lists n1 like a former member, and so connects the two groups.
    var system = nodes.system("n2");
    RaftGroup.join(
        system, "sum", N2, nodes.addresses(), SumMachine::new, RaftSettings.create(system));
    var admin = original.admin();
    await(admin.changeMembership(await(admin.members()).change().add(N2).remove(n0)));

    var status =
        awaitValue(() -> await(duplicate.admin().status(N1)).orElseThrow(), it -> !it.isLeader());
    assertThat(status.groupProblem().orElseThrow()).contains("n2 leads group");
  }
}
