package io.pekkoraft.internal.store.rocksdb;

import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.DATA;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.testkit.SimulatedFiles;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SimulatedEngineTest extends StorageEngineContract {
  private final SimulatedFiles files = new SimulatedFiles();

  @Override
  StoreFiles disk() {
    return files;
  }

  @Override
  Path directory(String name) {
    return Path.of("/", name);
  }

  @Override
  StorageEngine crashAndOpen() {
    files.losePower();
    return open();
  }

  @Test
  @DisplayName("a power cut keeps a file only if its content and its directory are synced")
  void powerCut() {
    var directory = directory("db");
    for (var name : List.of("synced", "empty", "unlisted")) {
      files.append(directory.resolve(name), Bytes.wrap(hex("01")));
      if (!name.equals("empty")) {
        files.sync(directory.resolve(name));
      }
      if (!name.equals("unlisted")) {
        files.sync(directory);
      }
    }

    files.losePower();

    assertThat(files.size(directory.resolve("synced"))).hasValue(1);
    assertThat(files.size(directory.resolve("empty"))).hasValue(0);
    assertThat(files.size(directory.resolve("unlisted"))).isEmpty();
  }

  @Test
  @DisplayName("a table with a flipped value opens, and only the read of that value fails")
  void flippedValue() {
    put(DATA, "01", "02");
    store.flush();
    var table = store.tables().get(0);
    files.flipBit(directory("db").resolve(table.name()), 8 * (table.size() - 5));

    store = crashAndOpen();

    try (var handle = store.handle()) {
      assertThat(handle.get(DATA, hex("01"))).isPresent();
      assertThatThrownBy(() -> handle.get(DATA, hex("02")))
          .isInstanceOf(StorageEngine.Damaged.class);
    }
  }
}
