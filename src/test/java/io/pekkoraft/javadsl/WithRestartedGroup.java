package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.admin.RaftEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.persistence.jdbc.testkit.javadsl.SchemaUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Restarts a group of one peer with other directories and journal plugins. */
abstract class WithRestartedGroup {
  static final PeerId P1 = PeerId.of("p1");
  static final String EMBEDDED = "";

  @TempDir Path directory;
  ActorTestKit kit;

  @AfterEach
  void stop() {
    if (kit != null) {
      kit.shutdownTestKit();
      kit = null;
    }
  }

  void start(String dataDir, String settings) throws Exception {
    stop();
    var data = Map.of("pekko-raft.data-dir", directory.resolve(dataDir).toString());
    kit =
        ActorTestKit.create(
            ConfigFactory.parseMap(data)
                .withFallback(ConfigFactory.parseString(settings))
                .withFallback(ConfigFactory.load("long-timeouts.conf"))
                .resolve());
    if (settings.contains("jdbc")) {
      await(SchemaUtils.createIfNotExists(kit.system()));
    }
  }

  String jdbc(String database) {
    return """
    include classpath("jdbc")
    pekko-persistence-jdbc.shared-databases.slick.db.url = "jdbc:h2:file:%s;DATABASE_TO_UPPER=false"
    """
        .formatted(directory.resolve(database));
  }

  String snapshotsOf(String dataDir) {
    return "pekko-raft.snapshots.dir = \"" + directory.resolve(dataDir + "/snapshots") + "\"";
  }

  RaftGroup spawn() {
    return RaftGroup.spawn(kit.system(), "g", Set.of(P1), SumMachine::new);
  }

  void add(long value, boolean withSnapshot) throws Exception {
    var group = spawn();
    await(group.propose(new Add(value)));
    if (withSnapshot) {
      await(group.admin().takeSnapshot(P1, Duration.ofSeconds(20)));
    }
  }

  long sum() throws Exception {
    return await(spawn().read(new Get()));
  }

  /** Spawns the group, and returns why its peer has failed. */
  String failure() throws Exception {
    var failures = kit.createTestProbe(RaftEvent.PeerFailed.class);
    kit.system()
        .eventStream()
        .tell(new EventStream.Subscribe<>(RaftEvent.PeerFailed.class, failures.ref()));
    spawn();
    return failures.receiveMessage().description();
  }

  List<Path> snapshots() throws IOException {
    stop();
    try (var files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(".snapshot")).sorted().toList();
    }
  }
}
