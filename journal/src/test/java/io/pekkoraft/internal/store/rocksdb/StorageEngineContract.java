package io.pekkoraft.internal.store.rocksdb;

import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.BATCHES;
import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.DATA;
import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.RECORD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.util.Bytes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests the behavior of a storage engine on which the event store relies. Subclasses run these
 * tests against RocksDB and against the simulated store, which must both pass them.
 */
abstract class StorageEngineContract {
  StorageEngine store;

  abstract StoreFiles disk();

  /** A new directory on the {@link #disk}. */
  abstract Path directory(String name);

  StorageEngine open() {
    return disk().open(directory("db"));
  }

  /** Opens what a kill of the process would leave now. */
  abstract StorageEngine crashAndOpen() throws IOException;

  @BeforeEach
  void openStore() {
    store = open();
  }

  @AfterEach
  void closeStore() {
    store.close();
    disk().close();
  }

  static byte[] hex(String text) {
    return HexFormat.of().parseHex(text);
  }

  void put(StorageEngine.KeySpace space, String... keys) {
    store.write(changes -> List.of(keys).forEach(key -> changes.put(space, hex(key), hex(key))));
  }

  List<String> keys(StorageEngine.KeySpace space) {
    try (var handle = store.handle()) {
      return keys(handle, space);
    }
  }

  private static List<String> keys(StorageEngine.Handle handle, StorageEngine.KeySpace space) {
    var keys = new ArrayList<String>();
    handle.scan(
        space, hex(""), Optional.empty(), (key, value) -> keys.add(HexFormat.of().formatHex(key)));
    return keys;
  }

  @Test
  @DisplayName("keys are sorted as unsigned bytes, and a scan stays within its key space")
  void order() {
    put(DATA, "ff", "80", "", "7f00", "7f", "ffff");
    put(RECORD, "ff");
    put(BATCHES, "");

    assertThat(keys(DATA)).containsExactly("", "7f", "7f00", "80", "ff", "ffff");
  }

  StorageEngine.Table table(String... keys) {
    var table = store.newTable();
    List.of(keys).forEach(key -> table.add(put -> put.accept(hex(key), hex(key))));
    return table;
  }

  @Test
  @DisplayName("a table is seen from its ingestion on, and not by an older read handle")
  void ingestion() {

    put(DATA, "01");
    var table = table("02", "80");
    try (var handle = store.handle()) {
      table.ingest();
      assertThat(keys(handle, DATA)).containsExactly("01");
    }
    table().ingest();
    store.write(changes -> changes.delete(DATA, hex("02")));

    assertThat(keys(DATA)).containsExactly("01", "80");
  }

  @Test
  @DisplayName("a table refuses keys that do not ascend, and adds nothing once it is closed")
  void closedTable() {

    var table = table("02");
    assertThatThrownBy(() -> table.add(put -> put.accept(hex("02"), hex(""))))
        .isInstanceOf(StorageEngine.Failure.class);
    table.close();
    table.ingest();

    assertThat(keys(DATA)).isEmpty();
  }

  @Test
  @DisplayName("a crash keeps an ingested table, but no unfinished one")
  void crashAfterIngestion() throws IOException {
    table("02").ingest();
    table("03");

    store = crashAndOpen();

    assertThat(keys(DATA)).containsExactly("02");
  }

  @Test
  @DisplayName("a scan includes its start, excludes its end, and stops when the visitor says so")
  void bounds() {
    put(DATA, "01", "02", "03", "04");
    var seen = new ArrayList<Integer>();
    try (var handle = store.handle()) {
      handle.scan(
          DATA,
          hex("02"),
          Optional.of(hex("04")),
          (key, value) -> seen.add((int) handle.get(DATA, key).orElseThrow()[0]));
      handle.scan(DATA, hex("04"), Optional.of(hex("02")), (key, value) -> seen.add(-1));
      handle.scan(DATA, hex(""), Optional.empty(), (key, value) -> !seen.add((int) value[0]));
    }
    assertThat(seen).containsExactly(2, 3, 1);
  }

  @Test
  @DisplayName("a backward scan has the same bounds, and sees only its key space and its moment")
  void backward() {
    put(RECORD, "ff");
    put(DATA, "", "02", "03", "80", "8000");
    put(BATCHES, "");
    store.flush();
    put(DATA, "7f");
    store.write(changes -> changes.delete(DATA, hex("03")));
    try (var handle = store.handle()) {
      put(DATA, "04");

      assertThat(backward(handle, "", "ff", 9)).containsExactly("8000", "80", "7f", "02", "");
      assertThat(backward(handle, "02", "80", 9)).containsExactly("7f", "02");
      assertThat(backward(handle, "", "8000", 2)).containsExactly("80", "7f");
      assertThat(backward(handle, "03", "7f", 9)).isEmpty();
      assertThat(backward(handle, "02", "02", 9)).isEmpty();
      assertThat(backward(handle, "80", "02", 9)).isEmpty();
    }
  }

  private static List<String> backward(
      StorageEngine.Handle handle, String from, String to, int limit) {
    var keys = new ArrayList<String>();
    handle.scanBackward(
        DATA,
        hex(from),
        hex(to),
        (key, value) -> keys.add(HexFormat.of().formatHex(key)) && keys.size() < limit);
    return keys;
  }

  @Test
  @DisplayName("the last change of a key in a write wins, and an empty value is a value")
  void lastChangeWins() {
    store.write(changes -> {
      changes.put(DATA, hex("01"), hex("01"));
      changes.delete(DATA, hex("01"));
      changes.delete(DATA, hex("02"));
      changes.put(DATA, hex("02"), hex(""));
    });
    try (var handle = store.handle()) {
      assertThat(handle.get(DATA, hex("01"))).isEmpty();
      assertThat(handle.get(DATA, hex("02")).orElseThrow()).isEmpty();
      assertThat(handle.multiGet(DATA, List.of(hex("02"), hex("01"), hex("02"))))
          .map(value -> value.map(bytes -> bytes.length))
          .containsExactly(Optional.of(0), Optional.empty(), Optional.of(0));
    }
  }

  @Test
  @DisplayName("a read handle does not change, even if its keys are deleted and compacted")
  void handles() {
    put(DATA, "01");
    put(BATCHES, "");
    try (var handle = store.handle()) {
      put(DATA, "02");
      store.write(changes -> changes.deleteBefore(DATA, hex("02")));
      store.compact(DATA);

      assertThat(keys(handle, DATA)).containsExactly("01");
    }
    assertThat(keys(DATA)).containsExactly("02");
    assertThat(keys(BATCHES)).containsExactly("");
  }

  @Test
  @DisplayName("a crash keeps flushed writes, and may lose later ones")
  void crash() throws IOException {
    put(DATA, "01");
    store.flush();
    put(DATA, "02");

    store = crashAndOpen();

    assertThat(keys(DATA)).containsExactly("01");
  }

  @Test
  @DisplayName("the size of a key space is estimated from its own data")
  void size() {
    var value = new byte[100_000];
    new Random(1).nextBytes(value);
    store.write(changes -> changes.put(DATA, hex("01"), value));
    store.flush();

    assertThat(store.estimateSize(DATA)).isBetween(90_000L, 110_000L);
    assertThat(store.estimateSize(BATCHES)).isLessThan(10_000);
  }

  @Test
  @DisplayName("a checkpoint has the flushed writes and true checksums, and outlasts its source")
  void checkpoint() {
    put(DATA, "01");
    store.flush();
    put(DATA, "02");
    var target = directory("checkpoint");
    disk().createDirectory(target);

    var listed = store.checkpoint(target);
    store.write(changes -> changes.delete(DATA, hex("01")));
    store.rewrite();
    store.close();

    assertThat(listed)
        .containsExactlyInAnyOrderElementsOf(
            disk().list(target).stream()
                .map(it -> StoredFile.of(it, disk().read(target.resolve(it), 0, 1 << 20).toArray()))
                .toList());
    store = disk().open(target);
    store.verify();
    assertThat(keys(DATA)).containsExactly("01");
  }

  @Test
  @DisplayName("a mark of damage fails all later calls, also after a restart")
  void marked() {
    assertThat(store.markDamaged("it differs")).hasMessageContaining("it differs");

    assertThatThrownBy(store::handle).isInstanceOf(StorageEngine.Damaged.class);
    store.close();
    assertThatThrownBy(this::open).isInstanceOf(StorageEngine.Damaged.class);
  }

  @Test
  @DisplayName("a small file is replaced as a whole, and is refused with a wrong checksum")
  void checkedFile() {
    var file = directory("db").resolve("note");
    assertThat(disk().readChecked(file)).isEmpty();
    disk().writeChecked(file, hex("0102"));
    disk().writeChecked(file, hex("03"));
    assertThat(disk().readChecked(file).orElseThrow()).containsExactly(3);
    assertThat(disk().read(file, 100, 1).size()).isZero();

    disk().append(file, Bytes.wrap(hex("00")));

    assertThatThrownBy(() -> disk().readChecked(file)).isInstanceOf(StorageEngine.Damaged.class);
  }

  @Test
  @DisplayName("after the store is closed, its read handles fail instead of crashing the JVM")
  void closed() {
    try (var handle = store.handle()) {
      store.close();

      assertThatThrownBy(() -> keys(handle, DATA)).isInstanceOf(StorageEngine.Failure.class);

      assertThatThrownBy(() -> put(DATA, "01")).hasMessageContaining("closed");
    }
  }
}
