package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.TestSettings;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.protocol.ClientMessage.GetStatus;
import io.pekkoraft.tool.cli.Shell;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that nodes find the members that join a group later, although their map of peer addresses
 * contains only the group's founding members.
 */
@FullTier
class LaterMembersTest {
  private static final PeerId N1 = PeerId.of("n1");
  private static final PeerId N2 = PeerId.of("n2");
  private static final PeerId N3 = PeerId.of("n3");
  private static final PeerId N4 = PeerId.of("n4");
  private static final PeerId N5 = PeerId.of("n5");
  private static final PeerId N6 = PeerId.of("n6");
  private static final String SETTINGS =
      """
      pekko-raft {
        election-timeout { min = 1s, max = 2s }
        leadership.disk-timeout = 10s
        node.unreachable-after = 3s
        client.timeout = 20s
      }
      """;

  @AutoClose
  private final ConnectedNodes open =
      new ConnectedNodes(
          SETTINGS + "pekko-raft.node.accept-newcomers = on", "n1", "n2", "n4", "n5");

  /** These nodes accept no newcomers. */
  @AutoClose
  private final ConnectedNodes strict = new ConnectedNodes(SETTINGS, "n3", "n6", "client");

  private final Map<PeerId, Address> founders =
      Map.of(N1, open.address("n1"), N2, open.address("n2"), N3, strict.address("n3"));
  private final Map<PeerId, Address> members = new HashMap<>(founders);

  @Test
  @DisplayName("a client and a peer with the founders' map find each later member of their group")
  void findsLaterMembers() throws Exception {
    var admin = spawn(open, N1).admin();
    spawn(open, N2);
    var onN3 = spawn(strict, N3);
    var system = strict.system("client");
    var group = RaftGroup.of(system, "sum", founders, RaftSettings.create(system));
    var client = RaftClient.start(group);
    lead(admin, N1);
    assertThat(await(client.propose(new Add(1)))).isEqualTo(1);

    // An announcement alone makes n4 known only to the nodes that accept newcomers.
    var adminOnN4 = join(open, N4).admin();
    awaitUntil(() -> await(admin.status(N4)).isPresent());
    assertThat(group.admin().peers()).containsExactly(N1, N2, N3);

    await(admin.changeMembership(await(admin.members()).change().add(N4)));
    lead(admin, N4);
    assertThat(await(group.propose(new Add(1)))).isEqualTo(2);
    assertThat(await(client.propose(new Add(1)))).isEqualTo(3);
    assertThat(await(group.admin().leader()).orElseThrow().id()).isEqualTo(N4);
    assertThat(await(onN3.propose(new Add(1)))).isEqualTo(4);
    awaitUntil(() -> await(onN3.admin().status(N3)).orElseThrow().leader().equals(Optional.of(N4)));
    n4HasNoAccessToOtherGroupsOfN3();
    ctlOnN3ReachesN4();

    // The client is idle while the founders are replaced.
    retire(adminOnN4, open, N1);
    add(adminOnN4, open, N5);
    retire(adminOnN4, open, N2);
    add(adminOnN4, strict, N6);
    retire(adminOnN4, strict, N3);
    lead(adminOnN4, N5);
    assertThat(await(group.propose(new Add(1)))).isEqualTo(5);
    assertThat(await(client.propose(new Add(1)))).isEqualTo(6);
    assertThat(await(group.read(new Get(), ReadConsistency.follower()))).isEqualTo(6);
    assertThat(await(group.admin().members()).configuration().peers()).containsExactly(N4, N5, N6);

    // n6 does not know the client, and so does not answer it.
    lead(adminOnN4, N6);
    var impatient =
        RaftGroup.of(system, "sum", founders, TestSettings.of(system, "client.timeout = 300ms"));
    var impatientClient = RaftClient.start(impatient);
    awaitFailureThatNamesN6(() -> impatient.propose(new Add(1)));
    awaitFailureThatNamesN6(() -> impatientClient.propose(new Add(1)));
  }

  private void n4HasNoAccessToOtherGroupsOfN3() throws Exception {
    var system = strict.system("n3");
    var own = Map.of(N3, strict.address("n3"));
    RaftGroup.spawn(system, "private", N3, own, SumMachine::new, RaftSettings.create(system));
    var n3 = RaftNode.get(system);
    var n4 = RaftNode.get(open.system("n4"));
    var request = new GetStatus(system.ignoreRef());
    var droppedBefore = n3.counters().unknownSenders();

    var refused = n4.ask(n3.address(), "private", N3, request, Duration.ofMinutes(1));
    await(n4.ask(n3.address(), "sum", N3, request, Duration.ofMinutes(1)));

    awaitUntil(() -> n3.counters().unknownSenders() > droppedBefore);
    assertThat(refused).isNotDone();
  }

  private void ctlOnN3ReachesN4() throws Exception {
    var server = await(RaftManagement.bind(strict.system("n3"), "127.0.0.1", 0));
    var endpoint = "http://127.0.0.1:" + server.localAddress().getPort();

    var status = Shell.run("ctl", "status", "--group", "sum", "-e", endpoint, "--timeout", "60");
    var members = Shell.run("ctl", "members", "--group", "sum", "-e", endpoint, "--timeout", "60");

    assertThat(status.exits(0).out()).contains("n4 leads");
    assertThat(members.exits(0).out()).containsPattern("n4 +voter");
  }

  private void awaitFailureThatNamesN6(Supplier<CompletionStage<Long>> request) throws Exception {
    var message =
        awaitValue(
            () -> await(request.get().handle((sum, failure) -> String.valueOf(failure))),
            // The first request can time out while the client is still connecting to n6.
            text -> text.contains("names n6 as the leader") && !text.contains("no connection"));
    assertThat(message)
        .contains(strict.address("n6").toString(), "accept-newcomers")
        .doesNotContain("quorum");
  }

  private RaftGroup spawn(ConnectedNodes nodes, PeerId id) {
    var system = nodes.system(id.value());
    return RaftGroup.spawn(
        system, "sum", id, founders, SumMachine::new, RaftSettings.create(system));
  }

  private RaftGroup join(ConnectedNodes nodes, PeerId id) {
    var system = nodes.system(id.value());
    members.put(id, nodes.address(id.value()));
    return RaftGroup.join(system, "sum", id, members, SumMachine::new, RaftSettings.create(system));
  }

  private void add(RaftAdmin admin, ConnectedNodes nodes, PeerId id) throws Exception {
    join(nodes, id);
    awaitUntil(() -> await(admin.status(id)).isPresent());
    await(admin.changeMembership(await(admin.members()).change().add(id)));
  }

  private void retire(RaftAdmin admin, ConnectedNodes nodes, PeerId id) throws Exception {
    await(admin.changeMembership(await(admin.members()).change().remove(id)));
    members.remove(id);
    nodes.stop(id.value());
  }

  /** Repeats the transfer, which fails until a quorum knows the successor's address. */
  private static void lead(RaftAdmin admin, PeerId id) throws Exception {
    awaitUntil(
        () -> await(admin.transferLeadership(id).handle((leader, failure) -> id.equals(leader))));
  }
}
