package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.ClusterNodes;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.internal.node.http.RaftHttp;
import io.pekkoraft.internal.node.http.RaftRoutes;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.view.StoredProjection;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.EventEnvelope;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Tests the output of {@code ctl} by running each {@link Transcript} in {@code
 * cli/src/test/resources/transcripts} against real nodes. After changing the output of a command,
 * run this test with {@code -Dgolden=write} to update the transcripts, and review the diff.
 */
@FullTier
class CtlTranscriptsTest {
  /** No pause of a busy machine may fail a command, because most of them run only once. */
  private static final String PATIENCE =
      """
      pekko-raft { client.timeout = 60s, leadership.disk-timeout = 60s }
      """;

  @TempDir private Path directory;

  /** The actor system of a test with one node. */
  private ActorSystem<Void> system;

  record ItemAdded(String item, int quantity) implements CborSerializable {}

  record Cart(List<String> items) implements CborSerializable {}

  record Stock(int sold) implements CborSerializable {}

  /** No peer can apply a command of this machine. */
  private static final class BrokenSum extends SumMachine {
    @Override
    public CommandHandler<Long> commandHandler() {
      return (context, sum, command) -> {
        throw new NoClassDefFoundError("com/example/Addition");
      };
    }
  }

  @Test
  @DisplayName("each subcommand of ctl is in a transcript")
  void coversAllSubcommands() throws Exception {
    var commands = new ArrayList<List<String>>();
    try (var files = Files.list(Transcript.DIRECTORY)) {
      for (var file : files.toList()) {
        commands.addAll(Transcript.commandsIn(file));
      }
    }
    var shown = commands.stream().map(words -> String.join(" ", words) + " ").toList();

    assertThat(subcommandsOf(Main.commandLine().getSubcommands().get("ctl")))
        .filteredOn(name -> shown.stream().noneMatch(command -> command.startsWith(name + " ")))
        .isEmpty();
  }

  private static Stream<String> subcommandsOf(CommandLine command) {
    return command.getSubcommands().entrySet().stream()
        .flatMap(sub ->
            Stream.concat(
                Stream.of(sub.getKey()),
                subcommandsOf(sub.getValue()).map(name -> sub.getKey() + " " + name)));
  }

  @Test
  @DisplayName("the commands for one group print what group.txt records")
  void group() throws Throwable {
    // A single voter elects itself at once, and no later election comes before the test asks for
    // it.
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                    PATIENCE + "pekko-raft.election-timeout { min = 60s, max = 90s }")
                .withFallback(ConfigFactory.load("in-memory.conf")));
    try {
      var group = RaftGroup.spawn(kit.system(), "sum", PeerId.setOf("p1"), BrokenSum::new);
      var routes = RaftRoutes.of(group, group.admin()::spawnPeer);
      var binding = await(RaftHttp.bind(kit.system(), "127.0.0.1", 0, routes, 1024));
      var transcript = new Transcript("group", binding.localAddress().getPort(), directory);
      transcript
          .step(
              "a client proposes a command that no peer can apply",
              () -> group.propose(new SumMachine.Add(1)))
          .step(
              "that index is $INDEX",
              () -> {
                var peer = transcript.ctl("status --json").json().at("/peers/p1");
                transcript.set("$INDEX", peer.get("lastApplied").asLong() + 1);
              })
          .run();
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  @DisplayName("the commands for the nodes of a cluster print what cluster.txt records")
  void cluster() throws Throwable {
    var settings = PATIENCE + ClusterNodes.LONG_LEASE + "\npekko-raft.event-store.groups = 3";
    try (var nodes = new ClusterNodes(directory, settings)) {
      var names = List.of("n1", "n2", "n3");
      names.forEach(nodes::start);
      for (var name : names) {
        await(RaftStore.get(nodes.system(name)).ready());
      }
      var transcript = transcript("cluster", nodes.system("n1"));
      transcript
          .step(
              "the operator lowers the replicas to 2",
              () -> Shell.untilSuccess(() -> transcript.ctl("replicas 2 --yes")))
          .step("n3 dies", () -> nodes.kill("n3"))
          .run();
    }
  }

  @Test
  @DisplayName("the commands for stored data print what stored-data.txt records")
  void storedData() throws Throwable {
    try (var systems = new PersistenceSystems(directory, 2)) {
      var transcript = start(systems, "stored-data", "");
      fillCart("Cart|1", "tea", "milk", "rice");
      fillCart("Cart|2", "salt");
      fillCart("@shop-b:Cart|1", "soap");
      snapshot("Cart|1", 1, new Cart(List.of("tea")));
      snapshot("Cart|1", 2, new Cart(List.of("tea", "milk")));
      saveState("Wishes|ann", new Cart(List.of("bicycle")));
      append("Image|1", new byte[] {10, -1}, Set.of());
      snapshot("Image|1", 1, new byte[] {10, -1, 0});
      saveState("Image|1", new byte[] {7});
      transcript
          .step(
              "the operator saves event 3 of Cart|1 as event.json, with oats instead of rice",
              () ->
                  Files.writeString(
                      directory.resolve("event.json"),
                      transcript
                          .ctl("events Cart|1 --from 3 --json")
                          .out()
                          .replace("rice", "oats")))
          .step(
              "the operator saves the event of Image|1 as event.json, and new bytes as image.bin",
              () -> {
                var event = transcript.ctl("events Image|1 --json").out();
                Files.writeString(directory.resolve("event.json"), event);
                Files.write(directory.resolve("image.bin"), new byte[] {1, 2});
              })
          .step(
              "the application has initialized the machine group sum",
              () ->
                  await(
                      ClusterRaft.get(system)
                          .init("sum", SumMachine::new)
                          .propose(new SumMachine.Add(1))))
          .run();
    }
  }

  @Test
  @DisplayName("the commands for projections print what projections.txt records")
  void projections() throws Throwable {
    try (var systems = new PersistenceSystems(directory, 2)) {
      var transcript = start(systems, "projections", "");
      fillCart("Cart|1", "tea", "milk", "tea");
      transcript
          .step("the view stock starts, whose handler fails on caviar", this::startStock)
          .step("the view labels starts, whose rows are bytes", this::startLabels)
          .step(
              "the view visits has an instance for the tag carts that no node runs",
              this::registerVisits)
          .step(
              "the view late starts after retention has deleted an event",
              () -> {
                store(new DeleteEvents("Cart|1", 1));
                store(new Sweep("Cart|1", Optional.of(DeletionHolds.EXPIRED)));
                run(
                    RaftProjection.exactlyOnce(
                        ProjectionId.of("late", "all"),
                        addedItems(),
                        View.of("late", Stock.class),
                        (rows, envelope) -> {}));
              })
          .step(
              "retention deletes an event that the paused view stock has not processed",
              () -> {
                fillCart("Cart|3", "rice");
                store(new DeleteEvents("Cart|3", 1));
                store(new Sweep("Cart|3", Optional.of(DeletionHolds.EXPIRED)));
              })
          .step(
              "a customer adds caviar at $OFFSET",
              () -> {
                fillCart("Cart|2", "caviar");
                var event = transcript.ctl("events Cart|2 --json").json();
                transcript.set("$OFFSET", event.get("offset").asText());
              })
          .run();
    }
  }

  @Test
  @DisplayName("the commands for backups and the archive print what archive.txt records")
  void archive() throws Throwable {
    var location = directory.resolve("archive");
    var settings = "pekko-raft.archive { interval = 200ms, location = \"%s\" }".formatted(location);
    try (var systems = new PersistenceSystems(directory, 2)) {
      var transcript = start(systems, "archive", settings);
      transcript
          .step(
              "a restore drill runs",
              () -> Shell.run("backup", "verify", "--restore", location.toString()).exits(0))
          .step(
              "a customer fills a cart, which the archive has at $TIME",
              () -> {
                fillCart("Cart|1", "tea", "milk");
                var now = Instant.now();
                transcript.set("$TIME", now);
                // A restore has a precision of one second.
                awaitValue(
                    () -> RaftStore.get(system).backups().archive().orElseThrow().newest(),
                    newest -> newest.filter(now.plusSeconds(1)::isBefore).isPresent());
              })
          .step(
              "the archive's directory is emptied",
              () -> {
                Files.move(location, directory.resolve("former"));
                Files.createDirectories(location);
              })
          .run();
    }
  }

  /** Starts one node without Pekko Cluster. */
  private Transcript start(PersistenceSystems systems, String name, String settings)
      throws Exception {
    system = systems.start("node", "include \"long-timeouts\"\n" + PATIENCE + settings);
    await(RaftStore.get(system).ready());
    return transcript(name, system);
  }

  private Transcript transcript(String name, ActorSystem<?> node) throws Exception {
    var binding = await(RaftManagement.bind(node, "127.0.0.1", 0));
    return new Transcript(name, binding.localAddress().getPort(), directory);
  }

  private void startStock() {
    var backoff = Duration.ofMillis(200);
    run(
        RaftProjection.exactlyOnce(
                ProjectionId.of("stock", "all"),
                addedItems(),
                View.of("stock", Stock.class),
                (rows, envelope) -> {
                  var item = envelope.event().item();
                  if (item.equals("caviar")) {
                    throw new IllegalStateException("We have no caviar");
                  }
                  rows.update(item, new Stock(0), stock -> new Stock(stock.sold() + 1));
                })
            .withRestartBackoff(backoff, backoff, 0));
  }

  private void startLabels() {
    run(
        RaftProjection.exactlyOnce(
            ProjectionId.of("labels", "all"),
            addedItems(),
            View.of("labels", byte[].class),
            (rows, envelope) -> rows.put(envelope.event().item(), new byte[] {10, -1})));
  }

  private void registerVisits() throws Exception {
    var stored = StoredProjection.of(PluginStore.get(system), "visits");
    for (var tag : List.of("carts", "pages")) {
      var source = List.of(new Feed(Feed.Kind.EVENTS_BY_TAG, tag));
      await(stored.write(new Register("visits", 0, tag, Optional.of(List.of()), source)));
    }
  }

  private SourceProvider<Offset, EventEnvelope<ItemAdded>> addedItems() {
    return EventSourcedProvider.eventsByTag(system, RaftReadJournal.Identifier(), "carts");
  }

  private void run(Projection<?> projection) {
    var name = projection.projectionId().name();
    system.systemActorOf(ProjectionBehavior.create(projection), name, Props.empty());
  }

  private void fillCart(String id, String... items) throws Exception {
    for (var item : items) {
      append(id, new ItemAdded(item, 1), Set.of("carts"));
    }
  }

  private void append(String id, Object event, Set<String> tags) throws Exception {
    var last = store(new Inspect(id)).highest();
    var record =
        new EventRecord(
            last + 1, System.currentTimeMillis(), "w", payload(event), "", Optional.empty(), tags);
    store(new Append(id, last, List.of(record)));
  }

  private void snapshot(String id, long sequenceNr, Object state) throws Exception {
    var now = System.currentTimeMillis();
    store(new SaveSnapshot(id, new SnapshotRecord(sequenceNr, now, payload(state))));
  }

  private void saveState(String id, Object state) throws Exception {
    store(new SaveState(id, new StateRecord(1, 0, 5, Optional.of(payload(state)), "")));
  }

  private Payload payload(Object value) throws Exception {
    return await(PluginStore.get(system).encode(value));
  }

  private <R> R store(IdRequest<R> request) throws Exception {
    return await(PluginStore.get(system).ask(request));
  }
}
