package io.pekkoraft.internal.eventstore.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.eventstore.BitFlips;
import io.pekkoraft.internal.eventstore.rocksdb.RocksEngine;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.StringJoiner;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three stores have two replicas of each of the groups g0 and g1. Two keys fill a table. */
class TableLoaderTest {
  @TempDir Path directory;
  private List<NewStore> stores;
  private TableLoader loader;

  @BeforeEach
  void open() {
    stores = List.of(storeWith("n1", 0), storeWith("n2", 0, 1), storeWith("n3", 1));
    loader = new TableLoader(stores, page("a", "b").size());
  }

  @AfterEach
  void close() {
    loader.close();
    stores.forEach(NewStore::close);
  }

  private NewStore storeWith(String node, int... groups) {
    var store = new NewStore(directory.resolve(node));
    for (var group : groups) {
      store.addReplica("g" + group, group, PeerId.of(node), new GroupId(group + 1));
    }
    return store;
  }

  private static Mutations page(String... keys) {
    var puts = Mutations.builder();
    List.of(keys).forEach(key -> puts.put(key.getBytes(UTF_8), new byte[1]));
    return puts.build();
  }

  private static String keysOf(StoreView view) {
    var keys = new StringJoiner("");
    view.scan(
        new byte[0], new byte[] {-1}, (key, value) -> keys.add(new String(key, UTF_8)) != null);
    return keys.toString();
  }

  private List<List<String>> content() {
    return stores.stream().map(store -> store.readAll(TableLoaderTest::keysOf)).toList();
  }

  @Test
  @DisplayName("each replica gets the data of its group alone, in sound files of its own")
  void replicas() throws IOException {
    loader.add("g0", page("a", "b"));
    loader.add("g1", page("c"));
    loader.add("g0", page("d"));
    loader.add("g1", page("x"));
    loader.finish();

    assertThat(content()).containsExactly(List.of("abd"), List.of("abd", "cx"), List.of("cx"));
    var tables = BitFlips.files(directory, ".*sst");
    assertThat(tables).hasSize(6);
    for (var table : tables) {
      assertThat(Files.getAttribute(table, "unix:nlink")).isEqualTo(1);
    }
    close();
    try (var engine = RocksEngine.open(directory.resolve("n2/state"), 16 << 20)) {
      engine.verify(size -> {});
    }
  }

  @Test
  @DisplayName("groups that a regrouping has merged may have interleaved keys")
  void merged() {
    loader.add("g0", page("a", "c"));
    loader.add("g0", page("d"));
    loader.finish();
    loader.add("g0", page("b"));
    loader.finish();

    assertThat(content().get(0)).containsExactly("abcd");
  }

  @Test
  @DisplayName("an interrupted load leaves no unfinished table, and can be repeated")
  void resumed() {
    loader.add("g1", page("a", "b"));
    loader.add("g1", page("c"));
    close();
    assertThat(BitFlips.files(directory, "incoming.*")).isEmpty();

    open();
    loader.add("g1", page("a", "b"));
    loader.add("g1", page("c"));
    loader.finish();
    stores.get(2).write("g1", Mutations.builder().delete("a".getBytes(UTF_8)).build());

    assertThat(content()).containsExactly(List.of(""), List.of("", "abc"), List.of("bc"));
  }

  @Test
  @DisplayName("a copy that fails in the background fails the load, even if later ones would pass")
  void failedCopy() {
    stores.get(2).close();
    loader.add("g1", page("a", "b"));
    loader.add("g0", page("c"));

    assertThatThrownBy(loader::finish).hasCauseInstanceOf(StorageEngine.Failure.class);
  }
}
