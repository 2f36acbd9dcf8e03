package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CutJournal;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.PublishingMachine;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.javadsl.Raft;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.lock.Locks;
import io.pekkoraft.tool.demo.KeyValue;
import io.pekkoraft.tool.demo.KeyValue.Put;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class AcceptLossTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir Path data;

  private ActorTestKit startNode() {
    return ActorTestKit.create(
        ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", data.toString()))
            .withFallback(ConfigFactory.load("no-orderly-stop.conf")));
  }

  private static RaftGroup spawn(ActorTestKit kit) {
    return RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1"), KeyValue::new);
  }

  /** Returns the log index after the write. */
  private long startAndPut(String key) throws Exception {
    var kit = startNode();
    try {
      var group = spawn(kit);
      await(group.propose(new Put(key, "x")));
      return await(group.readWithIndex(new KeyValue.Get(key))).index().value();
    } finally {
      kit.shutdownTestKit();
    }
  }

  private void startAndAwaitReport() {
    startAndAwaitReport(AcceptLossTest::spawn);
  }

  private void startAndAwaitReport(Consumer<ActorTestKit> spawn) {
    var kit = startNode();
    try {
      var events = kit.<RaftEvent.DataLost>createTestProbe();
      kit.system()
          .classicSystem()
          .eventStream()
          .subscribe(Adapter.toClassic(events.getRef()), RaftEvent.DataLost.class);
      spawn.accept(kit);
      assertThat(events.receiveMessage(TIMEOUT).description()).contains("pekko-raft recover");
    } finally {
      kit.shutdownTestKit();
    }
  }

  private Shell.Outcome verify() {
    return Shell.run("journal", "verify", data.toString());
  }

  private Shell.Outcome recover(String... options) {
    return Shell.run(new String[] {"recover", "--data", data.toString()}, options);
  }

  @Test
  @DisplayName(
      "a sole voter that has lost writes stays incomplete until an operator accepts the loss")
  void soleVoter() throws Exception {
    startAndPut("lost-key");
    recover("--yes").exits(ExitCode.FAILED);
    CutJournal.at("lost-key", data);
    assertThat(verify().exits(ExitCode.DAMAGED).out()).doesNotContain("intact");
    recover("--yes").exits(ExitCode.DAMAGED);
    startAndAwaitReport();

    assertThat(recover("--yes").exits(ExitCode.FAILED).err())
        .contains("fencing tokens", "--new-group", "--reuse-indexes");
    assertThat(recover("--reuse-indexes").exits(ExitCode.FAILED).out())
        .containsPattern("kv +p1 .* has lost data");
    recover("--group", "kv", "--yes").exits(ExitCode.USAGE);
    recover("--reuse-indexes", "--new-group", "--yes").exits(ExitCode.USAGE);
    recover("--reuse-indexes", "--group", "other", "--yes").exits(ExitCode.FAILED);
    var eventStore = Files.createDirectory(data.resolve("state"));
    recover("--reuse-indexes", "--yes").exits(ExitCode.FAILED);
    Files.delete(eventStore);
    var store = Files.createDirectories(data.resolve("snapshots/kv/p1/state-1"));
    assertThat(recover("--reuse-indexes", "--yes").exits(ExitCode.FAILED).err())
        .contains("state on disk");
    Files.delete(store);
    recover("--actors", "--yes").exits(ExitCode.OK);
    assertThat(verify().exits(ExitCode.DAMAGED).out()).contains("INCOMPLETE: kv/p1");

    recover("--reuse-indexes", "--group", "kv", "--yes").exits(ExitCode.OK);
    startAndPut("later-key");
    verify().exits(ExitCode.OK);
  }

  @Test
  @DisplayName("a voter that has lost writes can continue as a new group, above the lost indexes")
  void withoutReusedIndexes() throws Exception {
    var lost = startAndPut("lost-key");
    CutJournal.at("lost-key", data);
    startAndAwaitReport();

    recover("--new-group", "--yes").exits(ExitCode.OK);

    assertThat(startAndPut("later-key")).isGreaterThan(lost + 1_000_000);
    verify().exits(ExitCode.OK);
  }

  @Test
  @DisplayName("a group of locks can't reuse its indexes, because they are its fencing tokens")
  void fencingTokens() throws Exception {
    startAndAcquire("lost-lock");
    CutJournal.at("lost-lock", data);
    startAndAwaitReport(AcceptLossTest::spawnLocks);

    assertThat(recover("--reuse-indexes", "--yes").exits(ExitCode.FAILED).err())
        .contains("fencing tokens", "Nothing was changed", "--new-group");

    recover("--new-group", "--yes").exits(ExitCode.OK);
  }

  @Test
  @DisplayName("a group that has published values can't reuse the indexes of its subscribers")
  void subscribers() throws Exception {
    var kit = startNode();
    try {
      var group = spawnPublisher(kit);
      await(group.propose(PublishingMachine.Post.of("kept")));
      await(group.admin().takeSnapshot(PeerId.of("p1"), TIMEOUT));
      await(group.propose(PublishingMachine.Post.of("other")));
      await(group.propose(PublishingMachine.Post.of("lost-text")));
    } finally {
      kit.shutdownTestKit();
    }
    CutJournal.at("lost-text", data);
    startAndAwaitReport(AcceptLossTest::spawnPublisher);

    assertThat(recover("--reuse-indexes", "--yes").exits(ExitCode.FAILED).err())
        .contains("subscribers", "Nothing was changed", "--new-group");
  }

  private static RaftGroup spawnPublisher(ActorTestKit kit) {
    return RaftGroup.spawn(kit.system(), "posts", PeerId.setOf("p1"), PublishingMachine::new);
  }

  private static RaftGroup spawnLocks(ActorTestKit kit) {
    return RaftGroup.spawn(kit.system(), "locks", PeerId.setOf("p1"), Locks::stateMachine);
  }

  private void startAndAcquire(String name) throws Exception {
    var kit = startNode();
    try {
      var lock = await(Locks.start(kit.system(), spawnLocks(kit)).acquire(name));
      await(lock.release());
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("a group that may have lost all its events is not founded again without an operator")
  void allEventsLost() throws Exception {
    startAndPut("lost-key");
    CutJournal.at(PeerPersistence.persistenceId("kv", PeerId.of("p1")), data);
    var kit = startNode();
    try {
      assertThatThrownBy(() -> spawn(kit)).hasMessageContaining("recover --data DIR --actors");
      var peer = kit.spawn(Raft.create("kv", PeerId.of("p1"), PeerId.setOf("p1"), KeyValue::new));
      kit.createTestProbe().expectTerminated(peer, TIMEOUT);
    } finally {
      kit.shutdownTestKit();
    }

    recover("--actors", "--yes").exits(ExitCode.OK);
    startAndPut("later-key");
  }
}
