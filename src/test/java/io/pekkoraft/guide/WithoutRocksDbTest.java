package io.pekkoraft.guide;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.IsolatedClassPath;
import io.pekkoraft.PeerId;
import io.pekkoraft.StateMachine;
import io.pekkoraft.SumMachine;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import io.pekkoraft.lock.Locks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What docs/guide/dependencies.md promises to an application that excludes RocksDB. */
@FullTier
class WithoutRocksDbTest {
  @TempDir private Path directory;

  @Test
  @DisplayName("plain groups on two nodes grant a lock, take snapshots, and survive a restart")
  void plainGroups() throws Exception {
    assertThat(runWithoutRocksDb(PlainGroups.class, directory.toString()))
        .isEqualTo("The sum is 42");
  }

  @ParameterizedTest
  @ValueSource(strings = {"pekko-raft", "pekko-raft-persistence"})
  @DisplayName("with an include for the journal, the actor system does not start, and says why")
  void journal(String include) {
    assertThatThrownBy(() -> runWithoutRocksDb(StartWithInclude.class, include))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("org.rocksdb:rocksdbjni", "Add it to the dependencies");
  }

  private static String runWithoutRocksDb(
      Class<? extends Callable<String>> program, String argument) throws Exception {
    return IsolatedClassPath.run(
        program, jar -> !jar.startsWith("rocksdbjni"), List.of(), argument);
  }

  public record StartWithInclude(String include) implements Callable<String> {
    @Override
    public String call() throws Exception {
      var config =
          ConfigFactory.parseString(
              "include \"%s\"\ninclude \"pekko-raft-test\"".formatted(include));
      var system = ActorSystem.create("app", ConfigFactory.load(config));
      system.terminate();
      await(system.getWhenTerminated());
      return "started";
    }
  }

  public record PlainGroups(String directory) implements Callable<String> {
    private static final List<String> IDS = List.of("p1", "p2");

    @Override
    public String call() throws Exception {
      assertThatThrownBy(() -> Class.forName("org.rocksdb.RocksDB"))
          .isInstanceOf(ClassNotFoundException.class);
      var settings =
          """
          include classpath("long-timeouts.conf")
          pekko-raft.wal.journal-plugin-id = auto
          pekko-raft.data-dir = "%s/"${pekko.remote.artery.canonical.port}
          """;
      try (var nodes = new ConnectedNodes(settings.formatted(directory), "p1", "p2")) {
        var locks = Locks.start(nodes.system("p1"), spawn(nodes, "locks", Locks::stateMachine));
        await(await(locks.acquire("invoices")).release());

        var sum = spawn(nodes, "sum", SumMachine::new);
        await(sum.propose(new SumMachine.Add(40)));
        var leader = awaitValue(() -> await(sum.admin().leader()), Optional::isPresent).get().id();
        await(sum.admin().takeSnapshot(leader, Duration.ofSeconds(60)));
        await(sum.propose(new SumMachine.Add(2)));

        for (var id : IDS) {
          nodes.stop(id);
        }
        for (var id : IDS) {
          nodes.start(PeerId.of(id), nodes.address(id).getPort().orElseThrow());
        }
        var restarted = spawn(nodes, "sum", SumMachine::new);
        return "The sum is " + await(restarted.read(new SumMachine.Get()));
      }
    }

    /** Starts a peer on each node, and returns the group of the first when it has a leader. */
    private static RaftGroup spawn(
        ConnectedNodes nodes, String name, Supplier<? extends StateMachine<?>> machine)
        throws Exception {
      var groups = new ArrayList<RaftGroup>();
      for (var id : IDS) {
        var system = nodes.system(id);
        var settings = RaftSettings.create(system);
        groups.add(
            RaftGroup.spawn(system, name, PeerId.of(id), nodes.addresses(), machine, settings));
      }
      var first = groups.get(0);
      awaitUntil(() -> await(first.admin().leader()).isPresent());
      return first;
    }
  }
}
