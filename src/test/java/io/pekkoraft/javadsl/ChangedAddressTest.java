package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.OnePortNodes;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.SumMachine;
import io.pekkoraft.Transfers;
import io.pekkoraft.internal.core.common.files.NodeFormat;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class ChangedAddressTest {
  private static final PeerId N1 = PeerId.of("n1");
  private static final PeerId N2 = PeerId.of("n2");
  private static final PeerId N3 = PeerId.of("n3");

  @TempDir Path directory;
  private final Map<PeerId, Address> old = OnePortNodes.freeAddresses("n1", "n2", "n3");
  private final Map<PeerId, RaftGroup> groups = new HashMap<>();
  private OnePortNodes nodes;

  @AfterEach
  void stopNodes() {
    nodes.close();
  }

  private void spawn(PeerId id, Map<PeerId, Address> map) {
    var system = nodes.start(id.value(), map.get(id), "");
    groups.put(
        id, RaftGroup.spawn(system, "sum", id, map, SumMachine::new, RaftSettings.create(system)));
  }

  private void startGroup(String settings) throws Exception {
    nodes = new OnePortNodes(directory, settings);
    old.keySet().forEach(id -> spawn(id, old));
    await(RaftClient.start(groups.get(N1)).propose(new SumMachine.Add(7)));
    awaitUntil(() -> await(groups.get(N1).admin().status()).size() == 3);
  }

  private Map<PeerId, Address> oldWith(PeerId id, Address address) {
    var map = new HashMap<>(old);
    map.put(id, address);
    return map;
  }

  private void stop(PeerId id) throws Exception {
    var address = RaftNode.get(nodes.system(id.value())).address();
    nodes.stop(id.value());
    awaitUntil(() -> !RaftNode.get(nodes.system("n1")).isReachable(address));
  }

  private static void awaitSum(RaftGroup group) throws Exception {
    awaitUntil(() -> await(group.read(new SumMachine.Get()).exceptionally(_ -> 0L)) == 7);
  }

  private Set<PeerId> changeUntilConfirmed(PeerId via, Address ofN3) throws Exception {
    var admin = groups.get(via).admin();
    return awaitValue(
        () -> await(admin.changeAddress(N3, ofN3).exceptionally(_ -> PeerId.setOf())),
        storedBy -> !storedBy.isEmpty());
  }

  private Optional<Address> addressOf(PeerId peer, String onNode) {
    return RaftNode.get(nodes.system(onNode)).nodeOf("sum", peer);
  }

  @Test
  @DisplayName(
      "an address that no quorum has stored is not confirmed, but reaches a member that was down"
          + " and survives restarts with the old map; the moved peer can complete the quorum")
  void movesToOnePort() throws Exception {
    old.put(N3, new Address("pekko", "nodes", "127.0.0.1", FreePorts.next()));
    startGroup("");
    var address = OnePortNodes.freeAddress();
    var admin = groups.get(N1).admin();
    assertThatThrownBy(() -> await(admin.changeAddress(N3, address)))
        .hasMessageContaining("Stop it first");
    assertThatThrownBy(() -> await(admin.changeAddress(N1, address)))
        .hasMessageContaining("the node of another peer");
    assertThatThrownBy(() -> await(admin.changeAddress(PeerId.of("n9"), address)))
        .hasMessageContaining("has no peer n9");

    stop(N3);
    for (var taken : List.of(N1, N2)) {
      assertThatThrownBy(() -> await(admin.changeAddress(N3, old.get(taken))))
          .hasMessageContaining("Peer " + taken + " runs on");
    }
    stop(N2);
    assertThatThrownBy(() -> await(admin.changeAddress(N3, address)))
        .hasCauseInstanceOf(OutcomeUnknown.class)
        .hasMessageContaining("in use on [n1], which is no quorum");
    spawn(N2, old);
    awaitUntil(() -> addressOf(N3, "n2").equals(Optional.of(address)));

    nodes.stop("n1");
    nodes.stop("n2");
    spawn(N2, old);
    spawn(N3, oldWith(N3, address));
    awaitSum(groups.get(N3));
    assertThat(changeUntilConfirmed(N2, address)).containsExactly(N2, N3);
    assertThat(directory.resolve("n3/snapshots/sum@addresses")).exists();

    var file = directory.resolve("n2/snapshots/sum@addresses");
    assertThat(file).exists();
    await(groups.get(N2).delete());
    assertThat(file).doesNotExist();
  }

  @Test
  @DisplayName("a node that can still be rolled back to 0.4.0 stores no address")
  void needsFinalizedUpgrade() {
    nodes = new OnePortNodes(directory, "");
    var system = nodes.start("n1", old.get(N1), "");
    NodeFormat.get(system).record(FormatVersions.SUPPORTED.oldest());
    var group =
        RaftGroup.spawn(system, "sum", N1, old, SumMachine::new, RaftSettings.create(system));

    assertThatThrownBy(() -> await(group.admin().changeAddress(N3, OnePortNodes.freeAddress())))
        .hasMessageContaining("has not been finalized");
    assertThat(addressOf(N3, "n1")).contains(old.get(N3));
  }

  @Test
  @DisplayName("a client with two right addresses of three reaches a leader that has moved")
  void clientFollows() throws Exception {
    startGroup("pekko-raft.node.accept-newcomers = on");
    var address = OnePortNodes.freeAddress();
    stop(N3);
    assertThat(changeUntilConfirmed(N1, address)).containsExactly(N1, N2);
    spawn(N3, oldWith(N3, address));
    Transfers.untilSuccess(() -> groups.get(N1).admin().transferLeadership(N3));

    var system = nodes.start("client", OnePortNodes.freeAddress(), "");
    awaitSum(RaftGroup.of(system, "sum", old, RaftSettings.create(system)));
    awaitUntil(() -> addressOf(N3, "client").equals(Optional.of(address)));
  }
}
