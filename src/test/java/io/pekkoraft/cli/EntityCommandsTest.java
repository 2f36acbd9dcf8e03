package io.pekkoraft.cli;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.cli.Shell.Outcome;
import io.pekkoraft.demo.TicketOffice;
import io.pekkoraft.demo.TicketOffice.Buy;
import io.pekkoraft.demo.TicketOffice.Reply;
import io.pekkoraft.http.EntitiesRoute;
import io.pekkoraft.http.RaftHttp;
import io.pekkoraft.http.RaftRoutes;
import io.pekkoraft.sharding.Entity;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.server.Directives;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EntityCommandsTest {
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("pekko-raft.sharding.groups = 2")
              .withFallback(ConfigFactory.load("in-memory.conf")));
  private String endpoint;

  @BeforeAll
  void serve() throws Exception {
    var system = kit.system();
    var sharding = RaftSharding.get(system);
    await(sharding.init(Entity.of(TicketOffice.KEY, context -> new TicketOffice())));
    var route =
        Directives.concat(
            RaftRoutes.of(sharding.groups()), EntitiesRoute.of(sharding, TicketOffice.KEY));
    var binding = await(RaftHttp.bind(system, "127.0.0.1", 0, route, 1024 * 1024));
    endpoint = "http://127.0.0.1:" + binding.localAddress().getPort();
  }

  @AfterAll
  void shutdown() {
    kit.shutdownTestKit();
  }

  /** Writes once to a new entity, which then has version 1. */
  private void createEntity(String entityId) throws Exception {
    await(
        RaftSharding.get(kit.system())
            .entityRefFor(TicketOffice.KEY, entityId)
            .<Reply>ask(replyTo -> new Buy("A1", "ann", replyTo), Duration.ofSeconds(20)));
  }

  private Outcome ctl(String... arguments) {
    return Shell.run(new String[] {"ctl", "-e", endpoint}, arguments);
  }

  @Test
  @DisplayName("--group selects a group of the entity type, and the default is the first group")
  void selectsGroup() {
    ctl("members", "--group", "entities-1").exits(ExitCode.OK); // Waits for the group's leader.

    var selected = ctl("status", "--group", "entities-1", "--json").exits(ExitCode.OK).json();

    assertThat(selected.findValuesAsText("group")).hasSize(4).containsOnly("entities-1");
    assertThat(ctl("status").exits(ExitCode.OK).out()).startsWith("Group entities-0:");
  }

  @Test
  @DisplayName("a change affects the selected group")
  void changesSelectedGroup() throws Exception {
    var admin = RaftSharding.get(kit.system()).groups().get(1).admin();
    await(admin.members());
    var before = await(admin.leader()).orElseThrow();

    ctl("transfer", "--group", "entities-1").exits(ExitCode.OK);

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
    var outcome = ctl((command + " --group entities-2").split(" ")).exits(ExitCode.FAILED);

    assertThat(outcome.out() + outcome.err())
        .contains("This endpoint serves 2 groups from entities-0 to entities-1, not entities-2.");
  }

  @Test
  @DisplayName("an entity that can be loaded is not listed as set aside")
  void listsOnlySetAside() throws Exception {
    createEntity("hamlet");
    assertThat(ctl("entities").exits(ExitCode.OK).out()).doesNotContain("hamlet");
  }

  @Test
  @DisplayName("an export contains the version, the state and the writer epoch of the entity")
  void exportsEntity() throws Exception {
    createEntity("macbeth");
    var exported = ctl("export-entity", "macbeth").exits(ExitCode.OK);
    assertThat(exported.json().path("version").asLong()).isEqualTo(1);
    assertThat(exported.json().path("state").asText()).isNotEmpty();
    assertThat(exported.json().path("writerEpoch").isTextual())
        .as("writerEpoch is text, because many JSON tools round 64-bit numbers")
        .isTrue();
  }

  @Test
  @DisplayName("an export replaces an entity only while the entity has the exported version")
  void replacesOnlyExportedVersion(@TempDir Path directory) throws Exception {
    createEntity("othello");
    var exported = ctl("export-entity", "othello").exits(ExitCode.OK);
    var file = Files.writeString(directory.resolve("othello.json"), exported.out()).toString();
    ctl("replace-entity", file).exits(ExitCode.OK);
    // The replacement has increased the entity's version, so the export is outdated.
    assertThat(ctl("replace-entity", file).exits(ExitCode.FAILED).err())
        .contains("has changed since version 1");
  }

  @Test
  @DisplayName("a deleted entity can no longer be exported")
  void deletesEntity() throws Exception {
    createEntity("tempest");
    assertThat(ctl("delete-entity", "tempest").exits(ExitCode.OK).out())
        .isEqualToIgnoringNewLines("Entity tempest: deleted");
    ctl("export-entity", "tempest").exits(ExitCode.FAILED);
  }
}
