package io.pekkoraft.internal.backup;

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
import io.pekkoraft.internal.common.clock.ClusterClock;
import io.pekkoraft.internal.common.util.EpochMicros;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Files;
import java.nio.file.Path;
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

  private List<RaftGroup> start(String... ids) {
    var nodes = new TreeMap<PeerId, Address>();
    for (var id : ids) {
      nodes.put(PeerId.of(id), new Address("pekko", "sums", "127.0.0.1", FreePorts.next()));
    }
    var groups = new ArrayList<RaftGroup>();
    nodes.forEach(
        (id, address) -> {
          var config =
              ConfigFactory.parseMap(
                      Map.of(
                          "pekko.remote.artery.canonical.hostname", "127.0.0.1",
                          "pekko.remote.artery.canonical.port", address.getPort().get(),
                          "pekko-raft.data-dir", directory.resolve(id.value()).toString()))
                  .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
                  .withFallback(ConfigFactory.load("pekko-raft-node"));
          var system = ActorSystem.<Void>create(Behaviors.empty(), "sums", config);
          systems.add(system);
          groups.add(
              RaftGroup.spawn(
                  system, "sum", id, nodes, SumMachine::new, RaftSettings.create(system)));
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
  @DisplayName("a node that has an event store, but has only started a plain group, refuses")
  void storeNotStarted() throws Exception {
    await(start("a").get(0).propose(new SumMachine.Add(1)));
    Files.createDirectory(directory.resolve("a").resolve(StorageEngine.DIRECTORY));

    assertThatThrownBy(
            () ->
                await(RaftStore.get(systems.get(0)).backups().create(directory.resolve("backup"))))
        .hasMessageContaining("has an event store, but has not started it");
  }
}
