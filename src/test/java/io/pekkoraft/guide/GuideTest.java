package io.pekkoraft.guide;

import static com.typesafe.config.ConfigValueFactory.fromAnyRef;
import static io.pekkoraft.UserPages.codeBlocks;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.Transfers;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.guide.Counter.Add;
import io.pekkoraft.guide.Counter.Get;
import io.pekkoraft.javadsl.RaftGroup;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the examples and the settings that the guide to the library shows. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class GuideTest {
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("pekko-raft.client.timeout = 40s")
              .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));

  @TempDir private Path directory;

  @AfterAll
  void shutdown() {
    kit.shutdownTestKit();
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  /** Runs a program with an in-memory journal until it has printed these texts. */
  private void awaitOutput(String applicationConf, Runnable program, String... expected)
      throws IOException {
    var file = directory.resolve("application.conf");
    Files.writeString(file, "include \"in-memory-long-timeouts\"\n" + applicationConf);
    var printed = new ByteArrayOutputStream();
    var originalOut = System.out;
    System.setProperty("config.file", file.toString());
    ConfigFactory.invalidateCaches();
    System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
    try {
      program.run();
      kit.createTestProbe()
          .awaitAssert(
              Duration.ofSeconds(60),
              () -> {
                assertThat(printed.toString(StandardCharsets.UTF_8)).contains(expected);
                return null;
              });
    } finally {
      System.setOut(originalOut);
      System.clearProperty("config.file");
      ConfigFactory.invalidateCaches();
    }
  }

  @Test
  @DisplayName("the counter prints the sum that getting-started.md promises")
  void counter() throws Exception {
    awaitOutput("", () -> Counter.main(new String[0]), "The sum is 42");
    assertThat(Files.readString(Path.of("docs/raft/getting-started.md")))
        .contains("`The sum is 42`");
  }

  @Test
  @DisplayName("the three nodes of getting-started.md form a group, and a fourth one joins it")
  void nodes() throws Exception {
    var applicationConf =
        codeBlocks(Path.of("docs/raft/getting-started.md"), "hocon").get(0)
            + codeBlocks(Path.of("docs/raft/membership.md"), "hocon").get(0);
    var nodes = new TreeMap<PeerId, Address>();
    for (var id : PeerId.setOf("n1", "n2", "n3")) {
      nodes.put(id, new Address("raft", "shop", "127.0.0.1", FreePorts.next()));
    }
    var systems = new ArrayList<ActorSystem<?>>();
    try {
      awaitOutput(
          applicationConf,
          () -> nodes.keySet().forEach(self -> systems.add(CounterNode.start(self, nodes))),
          "The sum is 1",
          "The sum is 2",
          "The sum is 3");

      var port = FreePorts.next();
      var added =
          ActorSystem.create(
              Behaviors.empty(),
              "shop",
              ConfigFactory.parseString(applicationConf)
                  .withValue("pekko-raft.node.tcp.port", fromAnyRef(port))
                  .withFallback(ConfigFactory.load("in-memory-long-timeouts")));
      systems.add(added);
      var n4 = PeerId.of("n4");
      var all = new TreeMap<>(nodes);
      all.put(n4, new Address("raft", "shop", "127.0.0.1", port));
      assertThat(await(GroupExamples.join(added, n4, all)).configuration().voters())
          .isEqualTo(all.keySet());
    } finally {
      terminate(systems);
    }
  }

  @Test
  @DisplayName("the examples of requests, sessions, events and administration work on one group")
  void group() throws Exception {
    var events = kit.<RaftEvent>createTestProbe();
    var counter = GroupExamples.spawnWithSettings(kit.system());

    assertThat(await(RequestExamples.proposeAndRead(counter))).isEqualTo(42);
    assertThat(await(RequestExamples.proposeAndHandleErrors(counter))).isEqualTo("The sum is 84");
    assertThat(await(RequestExamples.proposeAndReadInSession(counter))).isEqualTo(85);
    GroupExamples.subscribe(kit.system(), events.ref());
    assertThat(Transfers.untilSuccess(() -> GroupExamples.transferLeadership(counter)))
        .isEqualTo(PeerId.of("p2"));
    events.expectMessageClass(RaftEvent.class);
    assertThat(await(GroupExamples.replacePeer(counter)).configuration().voters())
        .isEqualTo(PeerId.setOf("p2", "p3", "p4"));
    assertThat(await(counter.read(new Get()))).isEqualTo(85);
    assertThat(await(counter.propose(new Add(1)))).isEqualTo(86);
  }

  @ParameterizedTest(name = "custom format: {0}")
  @CsvSource({"false", "true"})
  @DisplayName("a restarted peer reads the accounts from a snapshot")
  void accounts(boolean hasCustomFormat) throws Exception {
    var peers = PeerId.setOf("p1");
    var accounts =
        RaftGroup.spawn(
            kit.system(),
            "accounts-" + hasCustomFormat,
            peers,
            () -> hasCustomFormat ? new LargeAccounts() : new Accounts());

    await(accounts.propose(new Accounts.Deposit("alice", 100)));
    assertThat(await(accounts.propose(new Accounts.Withdraw("alice", 101))))
        .isEqualTo(new Accounts.InsufficientFunds(100));
    await(accounts.admin().takeSnapshot(PeerId.of("p1"), Duration.ofSeconds(30)));
    await(accounts.admin().restartPeer(PeerId.of("p1")));
    assertThat(await(accounts.read(new Accounts.GetBalance("alice"))))
        .isEqualTo(new Accounts.Balance(100));
  }

  private static void terminate(List<? extends ActorSystem<?>> systems) {
    systems.forEach(ActorSystem::terminate);
    systems.forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
  }

  @Test
  @DisplayName("the logback.xml of getting-started.md is valid and logs at INFO")
  void logback() throws Exception {
    var page = Path.of("docs/raft/getting-started.md");
    var xml =
        codeBlocks(page, "xml").stream()
            .filter(block -> block.startsWith("<configuration>"))
            .collect(Collectors.joining());
    var context = new LoggerContext();
    var configurator = new JoranConfigurator();
    configurator.setContext(context);
    configurator.doConfigure(new ByteArrayInputStream(xml.getBytes(StandardCharsets.UTF_8)));
    var log = context.getLogger("io.pekkoraft");
    assertThat(log.isInfoEnabled()).isTrue();
    assertThat(log.isDebugEnabled()).isFalse();
    assertThat(context.getLogger("ROOT").getAppender("console").isStarted()).isTrue();
  }

  @Test
  @DisplayName("the settings for another journal are those that JournalPluginTest runs with")
  void otherJournal() throws IOException {
    var page = Path.of("docs/raft/storage.md");
    var documented =
        codeBlocks(page, "hocon").stream()
            .filter(block -> block.startsWith("pekko-raft.wal"))
            .findFirst()
            .orElseThrow();
    var tested =
        ConfigFactory.parseResources("jdbc.conf")
            .withoutPath("pekko-persistence-jdbc")
            .withoutPath("jdbc-journal.use-shared-db")
            .withoutPath("jdbc-snapshot-store.use-shared-db");
    assertThat(ConfigFactory.parseString(documented).root().unwrapped())
        .isEqualTo(tested.root().unwrapped());
  }
}
