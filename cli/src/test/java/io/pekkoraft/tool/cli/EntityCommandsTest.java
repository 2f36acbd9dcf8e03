package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.cluster.placement.LocalPlacement;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell.Outcome;
import io.pekkoraft.tool.demo.TicketOffice;
import io.pekkoraft.tool.demo.TicketOffice.Buy;
import io.pekkoraft.tool.demo.TicketOffice.Reply;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.time.Duration;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class EntityCommandsTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("pekko-raft.event-store.groups = 2")
              .withFallback(ConfigFactory.parseString(LocalPlacement.TEST_REPLICAS + " = 3"))
              .withFallback(ConfigFactory.parseResources("pekko-raft-persistence.conf"))
              .withFallback(ConfigFactory.load("in-memory-long-timeouts.conf")));

  private String endpoint;

  @BeforeAll
  void serve() throws Exception {
    var system = kit.system();
    await(RaftStore.get(system).ready());
    var binding = await(RaftManagement.bind(system, "127.0.0.1", 0));
    endpoint = "http://127.0.0.1:" + binding.localAddress().getPort();
  }

  /** Writes once to a new entity. */
  private void createEntity(String entityId) throws Exception {
    buy(entityId, "A1", "ann");
  }

  private void buy(String entityId, String seat, String customer) {
    var replies = kit.<Reply>createTestProbe();
    var show = kit.spawn(TicketOffice.create(entityId));
    show.tell(new Buy(seat, customer, replies.ref()));
    replies.receiveMessage(Duration.ofSeconds(20));
    kit.stop(show, Duration.ofSeconds(20));
  }

  private Outcome ctl(String... arguments) {
    return Shell.run(new String[] {"ctl", "-e", endpoint}, arguments);
  }

  @Test
  @DisplayName("the application gets the status that ctl prints, and can serve its own routes too")
  void publicEntryPoints() throws Exception {
    var own = Directives.path("shop", () -> Directives.complete("open"));
    var binding = await(RaftManagement.bind(kit.system(), "127.0.0.1", 0, own, 1024));
    var server = "http://127.0.0.1:" + binding.localAddress().getPort();
    try (var page = URI.create(server + "/shop").toURL().openStream()) {
      assertThat(page).hasContent("open");
    }
    // A status is shared for a second, so it may be from before the groups started.
    kit.createTestProbe()
        .awaitAssert(
            Duration.ofSeconds(20),
            () ->
                assertThat(
                        ClusterMonitor.get(kit.system())
                            .status()
                            .toCompletableFuture()
                            .join()
                            .groups())
                    .hasSize(3));
    assertThat(Shell.run("ctl", "-e", server, "groups").exits(ExitCode.OK).out())
        .contains("events-1");
  }

  @Test
  @DisplayName("--group selects one group")
  void selectsGroup() {
    ctl("members", "--group", "events-1").exits(ExitCode.OK); // Waits for the group's leader.

    var selected = ctl("status", "--group", "events-1", "--json").exits(ExitCode.OK).json();

    assertThat(selected.findValuesAsText("group")).hasSize(4).containsOnly("events-1");
  }

  @Test
  @DisplayName("without --group, status, groups, explain and snapshot cover all groups")
  void coversAllGroups() throws Exception {
    createEntity("othello");
    kit.createTestProbe()
        .awaitAssert(
            Duration.ofSeconds(20),
            () ->
                assertThat(ctl("status").exits(ExitCode.OK).out())
                    .startsWith("All groups are available")
                    .containsPattern("local +up +- +6 +2")
                    .containsPattern("Show +[0-9.]+"));

    assertThat(ctl("groups", "--json").exits(ExitCode.OK).out().lines()).hasSize(3);
    assertThat(ctl("explain").exits(ExitCode.OK).out()).contains("All 3 groups make progress.");
    assertThat(ctl("snapshot", "--json").exits(ExitCode.OK).json().fieldNames())
        .toIterable()
        .containsExactly("events-0", "events-1", "raft-placement");
  }

  @Test
  @DisplayName("events --follow prints each event once, also those written after its start")
  void followsEvents() throws Exception {
    createEntity("lear");
    var out = new ByteArrayOutputStream();
    var follower =
        new Thread(
            () -> Shell.run(out, "ctl", "-e", endpoint, "events", "Show|lear", "-f", "--json"));
    follower.start();
    try {
      var probe = kit.createTestProbe();
      probe.awaitAssert(Duration.ofSeconds(20), () -> assertThat(out.toString()).contains("A1"));
      buy("lear", "B2", "bob");

      probe.awaitAssert(
          Duration.ofSeconds(20),
          () -> assertThat(out.toString()).contains("\"seat\":\"B2\"").hasLineCount(2));
    } finally {
      while (follower.isAlive()) {
        follower.interrupt();
        follower.join(100);
      }
    }
  }

  @Test
  @DisplayName("a change affects the selected group")
  void changesSelectedGroup() throws Exception {
    var admin = RaftStore.get(kit.system()).groups().get(1).admin();
    await(admin.members());
    var before = await(admin.leader()).orElseThrow();

    Shell.untilSuccess(() -> ctl("transfer", "--group", "events-1"));

    assertThat(await(admin.status(before.id())).orElseThrow().term()).isGreaterThan(before.term());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "status",
        "watch -n 1",
        "explain",
        "members",
        "add r4",
        "remove r1",
        "promote r1",
        "transfer",
        "snapshot"
      })
  @DisplayName("a command for an unknown group fails and names the groups of the node")
  void refusesUnknownGroup(String command) {
    var outcome = ctl((command + " --group events-2").split(" ")).exits(ExitCode.FAILED);

    assertThat(outcome.out() + outcome.err())
        .contains("This endpoint serves 3 groups, which `ctl groups` lists, not events-2.");
  }

  @Test
  @DisplayName("a type is shown without its classes, and removed with --yes")
  void removesType() throws Exception {
    var client = JournalNode.get(kit.system()).client();
    for (var written :
        IntStream.range(0, 1200)
            .mapToObj(
                id -> client.ask(TestEvents.append("Old|" + id, 1, 2), Duration.ofSeconds(60)))
            .toList()) {
      await(written);
    }
    assertThat(
            ctl("events", "Old|7", "--from", "2", "--json")
                .exits(ExitCode.OK)
                .json()
                .get("payload")
                .has("unreadable"))
        .isTrue();
    assertThat(ctl("entities", "--prefix=Old|", "--count").exits(ExitCode.OK).out())
        .isEqualToIgnoringNewLines("1200");
    assertThat(ctl("cleanup", "--prefix=Old|").exits(ExitCode.FAILED).err()).contains("1200");

    assertThat(ctl("cleanup", "--prefix=Old|", "--yes").exits(ExitCode.OK).out()).contains("1200");

    assertThat(ctl("entities", "--prefix=Old|").exits(ExitCode.OK).out()).isEmpty();
  }
}
