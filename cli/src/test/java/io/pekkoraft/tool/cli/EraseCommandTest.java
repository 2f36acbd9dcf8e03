package io.pekkoraft.tool.cli;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.Marker;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.management.RaftManagement;
import io.pekkoraft.internal.ops.status.ClusterMonitor;
import io.pekkoraft.internal.recovery.standby.ReturnedData;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code ctl erase} for a customer who has a row in a view, and a restore afterward. */
@FullTier
class EraseCommandTest {
  private static final String ANN = "Customer|ann";
  private static final String BOB = "Customer|bob";
  private static final View<String> NAMES = View.of("names", String.class);

  @TempDir Path directory;
  private ActorSystem<Void> system;
  private String endpoint;

  private void start(PersistenceSystems systems, String data, String settings) throws Exception {
    system = systems.start(data, "include \"long-timeouts\"\n" + settings);
    await(RaftStore.get(system).ready());
    var binding = await(RaftManagement.bind(system, "127.0.0.1", 0));
    endpoint = "http://127.0.0.1:" + binding.localAddress().getPort();
  }

  private Shell.Outcome ctl(String arguments) {
    return Shell.run(("ctl --timeout 90 -e " + endpoint + " " + arguments).split(" "));
  }

  private void append(String id, String text) throws Exception {
    var store = PluginStore.get(system);
    var last = await(store.ask(new Inspect(id))).highest();
    var payload = await(store.encode(text));
    var event = new EventRecord(last + 1, 0, "w", payload, "", Optional.empty(), Set.of());
    await(store.ask(new Append(id, last, List.of(event))));
  }

  private void startView() {
    var projection =
        RaftProjection.exactlyOnce(
            ProjectionId.of("names", "all"),
            RaftProjection.<String>eventsBySlices(
                system, RaftReadJournal.Identifier(), List.of("Customer"), 0, 1023),
            NAMES,
            (rows, it) -> rows.put(it.persistenceId(), it.event()));
    system.systemActorOf(ProjectionBehavior.create(projection), "names", Props.empty());
  }

  private Instant awaitArchived() throws Exception {
    var now = Instant.now();
    // A restore has a precision of one second.
    awaitValue(
        () -> Backups.of(system).archive().orElseThrow().newest(),
        newest -> newest.filter(now.plusSeconds(1)::isBefore).isPresent());
    return now;
  }

  private boolean reportsWaitingErasure() throws Exception {
    return await(ClusterMonitor.get(system).status()).problems().stream()
        .anyMatch(it -> it.kind() == Problem.Kind.ERASURE_WAITING && it.text().contains("names"));
  }

  @Test
  @DisplayName("an erasure fails until its views are confirmed, and a restore does not undo it")
  void viewAndRestore() throws Exception {
    var archive = directory.resolve("archive").toString();
    var secret = Marker.random();
    try (var systems = new PersistenceSystems(directory, 2)) {
      start(
          systems,
          "old",
          "pekko-raft.archive { interval = 200ms, location = \"" + archive + "\" }");
      awaitValue(() -> Backups.of(system).archive().orElseThrow().newest(), Optional::isPresent);
      append(ANN, "Ann");
      append(ANN, secret.text());
      append(ANN, "Ann");
      append(BOB, "Bob");
      startView();
      await(ViewReader.of(system, NAMES).awaitCurrent(List.of("Customer"), Duration.ofHours(1)));
      var before = awaitArchived();

      assertThat(ctl("erase " + ANN + " --yes").exits(1).err())
          .contains("View names may have rows", "--confirm-deleted names");
      assertThat(ctl("entities").out()).contains(BOB).doesNotContain(ANN);
      var stored = RaftStore.get(system).storedEntities();
      assertThatThrownBy(() -> await(stored.erase(ANN, Duration.ofHours(1))))
          .hasMessageContaining("Set.of(\"names\")");
      ctl("delete-row names " + ANN + " --yes").exits(0);
      ctl("erase " + ANN + " --yes --confirm-deleted names").exits(0);

      // A view whose offset was set by hand may not have processed a last event.
      ctl("pause names").exits(0);
      awaitUntil(() -> ctl("set-offset names all --after 0 --force --yes").exitCode() == 0);
      ctl("resume names").exits(0);
      ctl("erase " + BOB + " --yes --wait 0").exits(1);
      awaitUntil(this::reportsWaitingErasure);
      PersistenceSystems.stop(system);

      var data = directory.resolve("new");
      var restore = "backup restore " + archive + " " + data + " --time " + before;
      assertThat(Shell.run(restore.split(" ")).exits(1).err()).contains("views", "names");
      assertThat(Shell.run((restore + " --even-if-erased").split(" ")).exits(0).out())
          .contains("rows of views may be back", "rebuild the views", "ctl erase");
      assertThat(secret.filesIn(data)).isEmpty();
      start(systems, "new", "");
      assertThat(ctl("entities").out()).contains(BOB).doesNotContain(ANN);
      assertThat(ReturnedData.fileIn(data).read().orElseThrow()).contains("names");
      append(ANN, "Another Ann");
      startView();
      await(RaftStore.get(system).projections().rebuild("names", /* force= */ false));
      awaitValue(() -> ctl("rows names").out(), rows -> rows.contains("Another Ann"));
    }
  }

  @Test
  @DisplayName("the status shows what a restore has brought back, until an erasure without an id")
  void returnedData() throws Exception {
    var note = ReturnedData.fileIn(directory.resolve("data"));
    try (var systems = new PersistenceSystems(directory, 2)) {
      start(systems, "data", "");
      append(ANN, "Ann");
      PersistenceSystems.stop(system);
      note.write("Rows of the view names.");
      start(systems, "data", "");

      ctl("erase " + ANN + " --yes").exits(0);
      assertThat(ctl("status").err()).contains("brought back erased data. Rows of the view names.");

      ctl("erase").exits(0);
      assertThat(note.path()).doesNotExist();
      awaitValue(() -> ctl("status").err(), it -> !it.contains("brought back"));
    }
  }
}
