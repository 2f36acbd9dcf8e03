package io.pekkoraft.projection;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import io.pekkoraft.projection.javadsl.RaftProjection;
import io.pekkoraft.projection.javadsl.ShardedProjection;
import io.pekkoraft.projection.javadsl.ViewReader;
import io.pekkoraft.store.javadsl.Backups;
import io.pekkoraft.store.javadsl.RaftStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a view stays complete when entities are erased, also across a restore, a change in the
 * number of instances and a rebuild. A sharded projection over customers and orders fills the view,
 * and concatenates the events of each entity in one row.
 */
@FullTier
class ShardedErasureTest {
  private static final String NAME = "book";
  private static final String FORGET = "forget";
  private static final List<String> TYPES = List.of("Customer", "Order");
  private static final View<String> VIEW = View.of(NAME, String.class);
  private static final Duration LONG = Duration.ofHours(1);

  /** The row of each entity that is not erased. Each event is one character. */
  private final Map<String, String> expected = new TreeMap<>();

  private ActorSystem<Void> system;

  @Test
  @DisplayName("erasures leave the view complete through a restore, a rescaling and a rebuild")
  void erasures(@TempDir Path directory) throws Exception {
    try (var systems = new PersistenceSystems(directory)) {
      start(systems, "old", 3);
      for (var i = 0; i < 8; i++) {
        for (var type : TYPES) {
          expected.put(type + "|" + i, "");
        }
      }
      writeToEach("a");
      erase("Customer|0");
      startView(4);
      assertComplete();
      erase("Order|0");
      assertComplete();

      await(RaftStore.get(system).projections().pause(NAME));
      writeToEach("b");
      forget("Customer|1");
      await(RaftStore.get(system).storedEntities().delete("Customer|1"));
      await(RaftStore.get(system).backups().create(directory.resolve("backup")));
      PersistenceSystems.stop(system);
      Backups.restore(
          directory.resolve("backup"),
          RestoreTarget.of(List.of(directory.resolve("new"))).withGroups(2));

      start(systems, "new", 2);
      await(RaftStore.get(system).projections().resume(NAME));
      startView(2);
      writeToEach("c");
      erase("Order|1");
      assertComplete();

      await(RaftStore.get(system).projections().rebuild(NAME, /* force= */ false));
      erase("Customer|2");
      awaitValue(
          () -> await(RaftStore.get(system).projections().status(NAME)).rebuild(),
          Optional::isEmpty);
      assertComplete();
    }
  }

  private void start(PersistenceSystems systems, String data, int groups) throws Exception {
    var settings =
        """
        include "pekko-raft"
        pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %1$s }
        pekko.cluster { seed-nodes = ["pekko://app@127.0.0.1:%1$s"], jmx.enabled = off }
        pekko.coordinated-shutdown.run-by-actor-system-terminate = off
        pekko-raft.placement { node-name = n1, replicas = 1 }
        pekko-raft.event-store.groups = %2$s
        """;
    system = systems.start(data, settings.formatted(FreePorts.next(), groups));
    await(RaftStore.get(system).ready());
  }

  private void startView(int instances) {
    var node = system;
    ShardedProjection.init(
        node,
        NAME,
        instances,
        (id, minSlice, maxSlice) ->
            RaftProjection.exactlyOnce(
                id,
                RaftProjection.<String>eventsBySlices(
                    node, RaftReadJournal.Identifier(), TYPES, minSlice, maxSlice),
                VIEW,
                (rows, it) -> {
                  if (it.event().equals(FORGET)) {
                    rows.delete(it.persistenceId());
                  } else {
                    rows.update(it.persistenceId(), "", row -> row + it.event());
                  }
                }));
  }

  private void write(String id, String text) throws Exception {
    var store = PluginStore.get(system);
    var highest = expected.get(id).length();
    var payload = await(store.encode(text));
    var event = new EventRecord(highest + 1, 0, "writer", payload, "", Optional.empty(), Set.of());
    await(store.ask(new Append(id, highest, List.of(event))));
  }

  private void writeToEach(String text) throws Exception {
    for (var entity : expected.entrySet()) {
      write(entity.getKey(), text);
      entity.setValue(entity.getValue() + text);
    }
  }

  private void forget(String id) throws Exception {
    write(id, FORGET);
    expected.remove(id);
  }

  private void erase(String id) throws Exception {
    forget(id);
    await(RaftStore.get(system).storedEntities().erase(id, LONG, Set.of(NAME)));
    assertThat(await(ViewReader.of(system, VIEW).get(id))).isEmpty();
  }

  private void assertComplete() throws Exception {
    var reader = ViewReader.of(system, VIEW);
    await(reader.awaitCurrent(TYPES, LONG));
    var rows = new TreeMap<String, String>();
    await(reader.page(VIEW.byKey(), 100)).rows().forEach(it -> rows.put(it.key(), it.value()));
    assertThat(rows).isEqualTo(expected);
    assertThat(await(RaftStore.get(system).projections().status(NAME)).isIncomplete()).isFalse();
  }
}
