package io.pekkoraft.internal.store.scrub;

import static io.pekkoraft.Futures.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Notebook;
import io.pekkoraft.PersistenceSystems;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.store.BitFlips;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.scrub.ScrubPosition.KeyPlace;
import io.pekkoraft.internal.store.scrub.ScrubPosition.Pass;
import io.pekkoraft.internal.store.scrub.ScrubPosition.TablePlace;
import io.pekkoraft.store.javadsl.RaftStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how {@link ScrubPosition} saves and loads the progress of the scrub, the background check
 * of a node's stored data. The tests use the store of a real node whose own scrub is turned off.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class ScrubPositionTest {
  private static final Pass PASS = new Pass(7, List.of("wal"));

  @AutoClose private PersistenceSystems systems;
  private ActorSystem<?> node;
  private NodeStore store;
  private Replica replica;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    systems = new PersistenceSystems(directory);
    node = systems.start("one", "pekko-raft.event-store { groups = 1, scrub.interval = off }");
    commit(TestRows.put("a", "kept"));
    store = NodeStore.get(node);
    replica = store.replicas().get(0);
  }

  private void commit(RowChange change) throws Exception {
    await(JournalNode.get(node).client().ask(TestRows.commit("view", change), Notebook.TIMEOUT));
  }

  private ScrubPosition loaded() {
    var position = new ScrubPosition(store);
    position.load();
    return position;
  }

  private String savedKey() {
    return new String(loaded().keysOf(replica, Instant.EPOCH).nextKey(), ISO_8859_1);
  }

  /** A position right after the first key that has this text. */
  private ScrubPosition positionAfter(String text) {
    var position = new ScrubPosition(store);
    try (var handle = replica.pin()) {
      var next = Bytes.EMPTY;
      while (!new String(next.toArray(), ISO_8859_1).contains(text)) {
        var page = handle.page(next, 1);
        assertThat(page.puts().size()).as("a key with %s", text).isPositive();
        next = page.nextKey();
      }
      position.setKeys(replica, position.keysOf(replica, Instant.EPOCH).at(next));
    }
    return position;
  }

  @Test
  @DisplayName("an erasure removes a deleted key from the position, and no save brings it back")
  void erasure() throws Exception {
    commit(TestRows.put("secret", ""));
    var position = positionAfter("secret");
    position.save(PASS);
    assertThat(savedKey()).contains("secret");

    commit(TestRows.delete("secret"));
    await(RaftStore.get(node).erase());
    assertThat(savedKey()).doesNotContain("secret");
    position.save(PASS);
    assertThat(savedKey()).isNotEmpty().doesNotContain("secret");
  }

  @Test
  @DisplayName("a copy is read from its beginning, wherever the scrub was in the former replica")
  void copy() {
    var former = replica.databaseNumber() - 1;
    var position = new ScrubPosition(store);
    position.setKeys(replica, new KeyPlace(former, 0, new byte[] {-1}));
    position.setTables(replica, new TablePlace(former, 0, 1));
    position.save(PASS);

    assertThat(savedKey()).isEmpty();
    assertThat(loaded().tablesOf(replica, Instant.EPOCH).lastTable()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  @DisplayName("the scrub reads the newest table first, and after a restart only those it had left")
  void tables() throws Exception {
    for (var key : List.of("b", "c")) {
      commit(TestRows.put(key, ""));
      replica.flush();
    }
    var all = tablesRead(Long.MAX_VALUE);
    var position = new ScrubPosition(store);
    position.setTables(replica, new TablePlace(replica.databaseNumber(), 0, all.get(0)));
    position.save(PASS);

    assertThat(all).isSortedAccordingTo(Comparator.reverseOrder());
    assertThat(new ScrubPosition(store).load()).isEqualTo(PASS);
    assertThat(tablesRead(loaded().tablesOf(replica, Instant.EPOCH).lastTable()))
        .isSubsetOf(all.subList(1, all.size()));
  }

  private List<Long> tablesRead(long lastTable) {
    var numbers = new ArrayList<Long>();
    for (var scan = new TableScan(replica, lastTable, numbers::add); !scan.hasEnded(); ) {
      scan.readNext();
    }
    return numbers;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("after a damaged file or a failed save, the scrub begins again")
  void unusable(boolean isDamaged) throws IOException {
    var position = positionAfter("view");
    position.save(PASS);
    var file = store.directory().resolve("SCRUB");
    var unfinished = store.directory().resolve("SCRUB.new");
    if (isDamaged) {
      BitFlips.flipMiddle(file);
    } else {
      Files.delete(file);
      Files.createDirectories(file.resolve("obstacle"));
      position.save(PASS);
    }

    assertThat(savedKey()).isEmpty();
    assertThat(new ScrubPosition(store).load()).isEqualTo(Pass.NONE);
    assertThat(unfinished).doesNotExist();
  }
}
