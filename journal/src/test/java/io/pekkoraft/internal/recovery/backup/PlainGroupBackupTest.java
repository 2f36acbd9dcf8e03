package io.pekkoraft.internal.recovery.backup;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.util.EpochMicros;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.lock.LockException;
import io.pekkoraft.lock.Locks;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
@FourEventLoops
class PlainGroupBackupTest {
  @TempDir Path directory;

  private final List<ActorSystem<Void>> systems = new ArrayList<>();

  private static Address freeAddress() {
    return new Address("pekko", "sums", "127.0.0.1", FreePorts.next());
  }

  private ActorSystem<Void> startNode(String data, Address address) {
    var config =
        ConfigFactory.parseMap(
                Map.of(
                    "pekko.remote.artery.canonical.hostname",
                    "127.0.0.1",
                    "pekko.remote.artery.canonical.port",
                    address.getPort().get(),
                    "pekko-raft.node.accept-newcomers",
                    "on",
                    "pekko-raft.data-dir",
                    directory.resolve(data).toString()))
            .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
            .withFallback(ConfigFactory.load("pekko-raft-node"));
    var system = ActorSystem.<Void>create(Behaviors.empty(), "sums", config);
    systems.add(system);
    return system;
  }

  private List<RaftGroup> start(String... ids) {
    var nodes = new TreeMap<PeerId, Address>();
    for (var id : ids) {
      nodes.put(PeerId.of(id), freeAddress());
    }
    var groups = new ArrayList<RaftGroup>();
    nodes.forEach((id, address) -> {
      var system = startNode(id.value(), address);
      groups.add(
          RaftGroup.spawn(system, "sum", id, nodes, SumMachine::new, RaftSettings.create(system)));
    });
    return groups;
  }

  @AfterEach
  void stop() {
    systems.forEach(ActorSystem::terminate);
    systems.forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
    systems.clear();
  }

  @Test
  @DisplayName(
      "a follower's backup has all acknowledged commands, and founds a group of other peers")
  void otherPeers() throws Exception {
    var group = start("a", "b").get(0);
    await(group.propose(new SumMachine.Add(1)));
    var leader = awaitValue(() -> await(group.admin().leader()), Optional::isPresent).get();
    var follower = leader.id().equals(PeerId.of("a")) ? 1 : 0;
    await(group.propose(new SumMachine.Add(2)));

    var backup =
        await(RaftStore.get(systems.get(follower)).backups().create(directory.resolve("backup")));
    awaitValue(
        RaftStore.get(systems.get(1 - follower)).backups()::last, Optional.of(backup)::equals);
    stop();
    assertThat(
            new LastBackup(
                    directory.resolve("a"), new ClusterClock(EpochMicros::now, System::nanoTime))
                .get())
        .contains(backup);

    var ids = List.of("x", "y", "z");
    Backups.restore(
        directory.resolve("backup"),
        RestoreTarget.of(ids.stream().map(directory::resolve).toList())
            .withPeers(ids.stream().map(PeerId::of).toList()));
    var restored = start("x", "y", "z").get(0);

    assertThat(await(restored.propose(new SumMachine.Add(4)))).isEqualTo(7);
    assertThat(awaitValue(() -> await(restored.admin().status()).values(), all -> all.size() == 3))
        .noneMatch(status -> status.groupId().equals(leader.groupId()));
  }

  @Test
  @DisplayName("a backup has the other group of a member's node, which never uses backups itself")
  void groupOfOtherNode() throws Exception {
    await(start("a", "b").get(0).propose(new SumMachine.Add(1)));
    var other = RaftGroup.spawn(systems.get(1), "other", PeerId.setOf("p1"), SumMachine::new);
    await(other.propose(new SumMachine.Add(1)));

    var backup = await(Backups.of(systems.get(0)).create(directory.resolve("backup")));

    assertThat(backup.plainGroups()).containsExactly("sum", "other");
  }

  @Test
  @DisplayName("a backup without remoting includes a group for whose start it has waited")
  void spawnedDuringBackup() throws Exception {
    var config =
        ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.resolve("a").toString()))
            .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
            .withFallback(ConfigFactory.load());
    var system = ActorSystem.<Void>create(Behaviors.empty(), "sums", config);
    systems.add(system);
    var early = RaftGroup.spawn(system, "early", PeerId.setOf("p1"), SumMachine::new);
    var late = RaftGroup.spawn(system, "late", PeerId.setOf("p1"), SumMachine::new);
    await(early.propose(new SumMachine.Add(1)));
    await(late.propose(new SumMachine.Add(1)));
    await(late.stop());

    var backup = Backups.of(system).create(directory.resolve("backup"));
    awaitValue(() -> await(early.admin().leader()).orElseThrow().snapshotBytes(), it -> it > 0);
    RaftGroup.spawn(system, "late", PeerId.setOf("p1"), SumMachine::new);

    assertThat(await(backup).plainGroups()).containsExactly("early", "late");
  }

  @Test
  @DisplayName("a node that has an event store, but has only started a plain group, refuses")
  void storeNotStarted() throws Exception {
    await(start("a").get(0).propose(new SumMachine.Add(1)));
    FormatMarker.claim(directory.resolve("a"), FormatMarker.Mode.ONE_JVM);

    assertThatThrownBy(() ->
            await(RaftStore.get(systems.get(0)).backups().create(directory.resolve("backup"))))
        .hasMessageContaining("has an event store or machine groups, but has not started them");
  }

  private RaftGroup serveLocks(String data, Map<PeerId, Address> nodes) {
    var system = startNode(data, nodes.get(PeerId.of("a")));
    return RaftGroup.spawn(
        system, "locks", PeerId.of("a"), nodes, Locks::stateMachine, RaftSettings.create(system));
  }

  @Test
  @DisplayName("the holders of locks lose them in a restore, whether or not the backup knows them")
  void formerHolders() throws Exception {
    var nodes = Map.of(PeerId.of("a"), freeAddress());
    serveLocks("former", nodes);
    var server = systems.get(0);
    var client = startNode("client", freeAddress());
    var locks =
        Locks.start(client, RaftGroup.of(client, "locks", nodes, RaftSettings.create(client)))
            .withTimeToLive(Duration.ofMinutes(2));
    var known = await(locks.acquire("before"));
    await(RaftStore.get(server).backups().create(directory.resolve("backup")));
    var unknown = await(locks.acquire("after"));

    Backups.restore(
        directory.resolve("backup"), RestoreTarget.of(List.of(directory.resolve("restored"))));
    server.terminate();
    await(server.getWhenTerminated());
    var restored = serveLocks("restored", nodes);

    for (var held : List.of(known, unknown)) {
      assertThat(await(held.lost()).reason()).isEqualTo(LockException.Reason.REVOKED);
    }
    assertThat(await(restored.admin().leader()).orElseThrow().firstIndex().value())
        .isGreaterThan(unknown.token());
    assertThat(await(locks.tryAcquire("before"))).as("while a former holder may live").isEmpty();
  }
}
