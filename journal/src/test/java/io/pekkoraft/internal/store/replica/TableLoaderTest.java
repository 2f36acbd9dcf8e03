package io.pekkoraft.internal.store.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.store.BitFlips;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how {@link TableLoader} bulk-loads keys into RocksDB table files during a restore. The
 * groups g0 and g1 have two replicas each, and a table file is full after two keys.
 */
@FullTier
class TableLoaderTest {
  @TempDir Path directory;
  private LocalFiles files;
  private List<NewStore> stores;
  private TableLoader loader;

  @BeforeEach
  void open() {
    files = new LocalFiles(16 << 20);
    stores =
        Stream.of("a", "b", "c", "d")
            .map(it -> new NewStore(files, directory.resolve(it)))
            .toList();
    var replicas = Map.of("g0", stores.subList(0, 2), "g1", stores.subList(2, 4));
    loader =
        new TableLoader(group -> replicas.getOrDefault(group, List.of()), page("a", "b").size());
  }

  @AfterEach
  void close() {
    loader.close();
    stores.forEach(NewStore::close);
    files.close();
  }

  private static Mutations page(String... keys) {
    var puts = Mutations.builder();
    List.of(keys).forEach(key -> puts.put(key.getBytes(UTF_8), new byte[1]));
    return puts.build();
  }

  private static String keysOf(ReadHandle handle) {
    var keys = new StringJoiner("");
    handle.scan(
        new byte[0], new byte[] {-1}, (key, value) -> keys.add(new String(key, UTF_8)) != null);
    return keys.toString();
  }

  private List<String> content() {
    return stores.stream().map(store -> store.read(TableLoaderTest::keysOf)).toList();
  }

  @Test
  @DisplayName("each replica gets the data of its group alone, in sound files of its own")
  void replicas() throws IOException {
    loader.add("g0", page("a", "b"));
    loader.add("g1", page("c"));
    loader.add("g0", page("d"));
    loader.add("g1", page("x"));
    loader.add("elsewhere", page("y"));
    loader.finish();

    assertThat(content()).containsExactly("abd", "abd", "cx", "cx");
    var tables = BitFlips.files(directory, ".*sst");
    assertThat(tables).as("beside one with each record").hasSize(6 + 4);
    for (var table : tables) {
      assertThat(Files.getAttribute(table, "unix:nlink")).isEqualTo(1);
    }
    stores.forEach(store -> store.engine().verify());
  }

  @Test
  @DisplayName("groups that a regrouping has merged may have interleaved keys")
  void merged() {
    loader.add("g0", page("a", "c"));
    loader.add("g0", page("d"));
    loader.finish();
    loader.add("g0", page("b"));
    loader.finish();

    assertThat(content().get(0)).isEqualTo("abcd");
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
    stores.get(3).write(Mutations.builder().delete("a".getBytes(UTF_8)).build());

    assertThat(content()).containsExactly("", "", "abc", "bc");
  }

  @Test
  @DisplayName("a copy that fails in the background fails the load, even if later ones would pass")
  void failedCopy() {
    stores.get(3).close();
    loader.add("g1", page("a", "b"));
    loader.add("g0", page("c"));

    assertThatThrownBy(loader::finish).hasCauseInstanceOf(StorageEngine.Failure.class);
  }
}
