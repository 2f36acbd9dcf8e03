package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Marker;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.store.javadsl.RaftStore;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests reading and erasing stored data with {@code ctl}, including persistence ids of unusual
 * forms. The tests run against one node with a data directory.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class StoredDataTest {
  private static final List<String> IDS =
      List.of(
          "customer-17",
          "thing:org.example:lamp",
          "/user/a b/?x=%20",
          "-17",
          "--yes",
          "a|b|c",
          "Zo\u00eb",
          "@ann",
          "@b:customer-17",
          ProjectionIds.idOf("view"));

  private static final String SETTINGS =
      """
      pekko-raft.client.timeout = 60s
      pekko.actor.serialization-bindings {
        "io.pekkoraft.tool.cli.StoredDataTest$Gzipped" = jackson-json
        "io.pekkoraft.tool.cli.StoredDataTest$Lz4Packed" = jackson-cbor
      }
      pekko.serialization.jackson {
        jackson-json.compression { algorithm = gzip, compress-larger-than = 1 KiB }
        jackson-cbor.compression { algorithm = lz4, compress-larger-than = 1 KiB }
      }
      """;

  record Gzipped(String text, int number) {}

  record Lz4Packed(String text, int number) {}

  private Path directory;
  private PersistenceSystems systems;
  private ActorSystem<?> system;
  private String endpoint;

  @BeforeAll
  void serve(@TempDir Path temporary) throws Exception {
    directory = temporary;
    systems = new PersistenceSystems(directory, 2);
    system = systems.start("node", SETTINGS);
    await(RaftStore.get(system).ready());
    var binding = await(RaftManagement.bind(system, "127.0.0.1", 0));
    endpoint = "http://127.0.0.1:" + binding.localAddress().getPort();
  }

  @AfterAll
  void stop() {
    systems.close();
  }

  private Shell.Outcome ctl(String... arguments) {
    return Shell.run(new String[] {"ctl", "-e", endpoint, "--timeout=60"}, arguments);
  }

  private List<String> lines(String... arguments) {
    return ctl(arguments).exits(ExitCode.OK).out().lines().toList();
  }

  private void store(IdRequest<?> request) throws Exception {
    await(JournalNode.get(system).client().ask(request, Notebook.TIMEOUT));
  }

  private static Payload json(String className, String text) {
    return new Payload(
        31, "shop." + className, Bytes.wrap(text.replace('\'', '"').getBytes(UTF_8)));
  }

  private void storeEvent(String id, long number, long time, Payload payload) throws Exception {
    var event = new EventRecord(number, time, "w", payload, "", Optional.empty(), Set.of("carts"));
    store(new Append(id, number - 1, List.of(event)));
  }

  private void storeState(String id, long time, Payload payload) throws Exception {
    store(new SaveState(id, new StateRecord(1, time, 1, Optional.of(payload), "")));
  }

  @Test
  @DisplayName("ids of any form are listed, shown and erased, without touching a tenant or a view")
  void anyId() throws Exception {
    var secret = Marker.random();
    store(TestRows.register("view", TestRows.INDEXES));
    store(TestRows.commit("view", TestRows.put("key", "value", "index")));
    for (var id : IDS) {
      await(Notebook.write(system, id, secret.text()));
      storeEvent("@b:" + id, 1, 0, json("OfTenant", "{}"));
    }
    assertThat(secret.filesIn(directory)).isNotEmpty();
    assertThat(lines("entities")).containsOnlyOnceElementsOf(IDS);
    for (var prefix : List.of("@", "@a", "@b", "@b:", "@:", "-", "thing:")) {
      var expected = IDS.stream().filter(id -> id.startsWith(prefix)).toList();
      assertThat(idsOneByOne("", prefix)).as(prefix).containsExactlyInAnyOrderElementsOf(expected);
      assertThat(idsOneByOne("b", prefix)).as(prefix).containsExactlyInAnyOrderElementsOf(expected);
    }

    for (var id : IDS) {
      assertThat(lines("events", "--", id)).singleElement().asString().contains(secret.text());
      lines("delete-entity", "--yes", "--", id);
    }
    lines("erase", "--wait", "90");

    assertThat(secret.filesIn(directory)).isEmpty();
    assertThat(lines("entities")).filteredOn(IDS::contains).isEmpty();
    assertThat(lines("rows", "view")).hasSize(1);
    assertThat(lines("entities", "-n", "b")).containsExactlyInAnyOrderElementsOf(IDS);
    lines("delete-entity", "--yes", "-n", "b", "customer-17");
    assertThat(lines("events", "-n", "b", "--tag", "carts")).hasSize(IDS.size() - 1);
  }

  private List<String> idsOneByOne(String namespace, String prefix) throws Exception {
    var stored = RaftStore.get(system).storedEntities().inNamespace(namespace);
    var ids = new ArrayList<String>();
    var last = Optional.<String>empty();
    do {
      last = await(stored.ids(prefix, last, 1)).stream().findAny();
      last.ifPresent(ids::add);
    } while (last.isPresent());
    return ids;
  }

  @Test
  @DisplayName("a namespace with only a snapshot is listed; that of a migration can't be named")
  void namespaces() throws Exception {
    var reserved = Namespace.MIGRATION_MARKS;
    store(new SaveSnapshot("@c:lamp", new SnapshotRecord(0, 0, json("Lamp", "{}"))));
    storeState(reserved.qualify("c"), 0, json("Mark", "{}"));

    assertThat(lines("namespaces")).contains("c").doesNotContain("", reserved.name());
    assertThat(lines("snapshots", "-n", "c", "lamp")).hasSize(1);
    assertThat(lines("state", reserved.qualify("c"))).isEmpty();
    assertThat(ctl("state", "-n", reserved.name(), "c").exits(ExitCode.FAILED).err())
        .contains("reserved");
    assertThat(ctl("entities", "-n", "c:l").exits(ExitCode.FAILED).err()).contains("ASCII letters");
  }

  @Test
  @DisplayName("the examples of stored-data.md print events, all snapshots and a durable state")
  void page() throws Exception {
    var first = Instant.parse("2026-03-02T09:14:07.120Z").toEpochMilli();
    var second = Instant.parse("2026-03-02T10:02:41.875Z").toEpochMilli();
    var cart = "@page:Cart|17";
    storeEvent(cart, 1, first, json("ItemAdded", "{'item':'tea'}"));
    storeEvent(cart, 2, second, json("CheckedOut", "{'total':7.90}"));
    var open = json("Cart", "{'items':['tea'],'open':true}");
    var closed = json("Cart", "{'items':['tea'],'open':false}");
    store(new SaveSnapshot(cart, new SnapshotRecord(1, first, open)));
    store(new SaveSnapshot(cart, new SnapshotRecord(2, second, closed)));
    storeState("@page:profile-ann", first, json("Profile", "{'name':'Ann'}"));

    PageScripts.run(
        Path.of("docs/journal/stored-data.md"),
        directory,
        words -> Shell.run(words, "-e", endpoint, "--timeout=60", "-n", "page"));
  }

  @Test
  @DisplayName("events points to the command for a durable state, and a deleted state is not shown")
  void durableState() throws Exception {
    storeState("profile", 0, json("Profile", "{}"));
    assertThat(ctl("events", "profile").exits(ExitCode.OK).err()).contains("`ctl state`");
    assertThat(ctl("state", "profile", "--json").json().get("revision").asInt()).isOne();

    store(new DeleteState("profile", 2, 2));

    assertThat(ctl("state", "profile").exits(ExitCode.OK).err()).contains("no durable state");
  }

  @Test
  @DisplayName("a compressed payload is shown without its class, unless it has had more than 4 MiB")
  void compressed() throws Exception {
    var number = 0;
    for (var text : List.of("x".repeat(2000), "x".repeat(5 << 20))) {
      for (var value : List.of(new Gzipped(text, 1), new Lz4Packed(text, 1))) {
        var written = await(new PayloadCodec(system).encodeAsync(value));
        assertThat(written.bytes().size()).isLessThan(text.length());
        storeEvent(
            "packed", ++number, 0, new Payload(written.serializerId(), "Gone", written.bytes()));
      }
    }

    var lines = lines("events", "packed");

    assertThat(lines.subList(0, 2)).allMatch(line -> line.contains("Gone {\"text\":\"xxx"));
    assertThat(lines.subList(2, 4)).allMatch(line -> line.contains("exceeds 4 MiB"));
  }

  @Test
  @DisplayName(
      "the events of a tag are printed once, across pages and with --follow, up to --limit")
  void followsTag() throws Exception {
    store(TestEvents.append("@many:first", 1, 1001));
    var out = new ByteArrayOutputStream();
    var command = "ctl -e " + endpoint + " --timeout=60 events -n many --tag a -f --limit 1002";
    var follower = CompletableFuture.runAsync(() -> Shell.run(out, command.split(" ")));
    awaitUntil(() -> out.toString(UTF_8).lines().count() >= 1001);

    store(TestEvents.append("@many:second", 1, 2));

    await(follower);
    assertThat(out.toString(UTF_8).lines())
        .hasSize(1002)
        .doesNotHaveDuplicates()
        .allMatch(line -> line.endsWith("tags: a, b"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "events",
        "events Cart 17",
        "entities Cart",
        "events a --tag b",
        "events --tag b --from 2",
        "events --until 2027-01-01T00:00Z -f",
        "events a --limit 0"
      })
  @DisplayName("a type before the id is refused, and so is an option that would be ignored")
  void usage(String command) {
    ctl(command.split(" ")).exits(ExitCode.USAGE);
  }

  @Test
  @DisplayName("a time range that ends before it begins is refused")
  void reversedRange() {
    var outcome = ctl("events", "--since=2027-01-02T00:00Z", "--until=2027-01-01T00:00Z");

    assertThat(outcome.exits(ExitCode.FAILED).err()).contains("before it begins");
  }
}
