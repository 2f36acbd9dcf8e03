package io.pekkoraft.internal.eventstore.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** What the event store relies on. RocksDB and the simulated store must both keep it. */
abstract class StorageEngineContract {
  StorageEngine store;

  abstract StorageEngine open();

  /** Opens what a kill of the process would leave now. */
  abstract StorageEngine crashAndOpen() throws IOException;

  @BeforeEach
  void openStore() {
    store = open();
  }

  @AfterEach
  void closeStore() {
    store.close();
  }

  static byte[] hex(String text) {
    return HexFormat.of().parseHex(text);
  }

  void put(int range, String... keys) {
    store.write(changes -> List.of(keys).forEach(key -> changes.put(range, hex(key), hex(key))));
  }

  List<String> keys(int range) {
    try (var view = store.view()) {
      return keys(view, range);
    }
  }

  private static List<String> keys(StorageEngine.View view, int range) {
    var keys = new ArrayList<String>();
    view.scan(
        range, hex(""), Optional.empty(), (key, value) -> keys.add(HexFormat.of().formatHex(key)));
    return keys;
  }

  @Test
  @DisplayName("keys are sorted as unsigned bytes, and a scan stays within its range")
  void order() {
    put(255, "ff", "80", "", "7f00", "7f", "ffff");
    put(254, "ff");
    put(256, "");

    assertThat(keys(255)).containsExactly("", "7f", "7f00", "80", "ff", "ffff");
    assertThat(store.ranges()).containsExactly(254, 255, 256);
  }

  StorageEngine.Table table(int range, String... keys) {
    var table = store.newTable(range);
    List.of(keys).forEach(key -> table.add(put -> put.accept(hex(key), hex(key))));
    return table;
  }

  @Test
  @DisplayName("a table is seen from its ingestion on, and not by an older view")
  void ingestion() {

    put(2, "01");
    var table = table(2, "02", "80");
    try (var view = store.view()) {
      table.ingest();
      assertThat(keys(view, 2)).containsExactly("01");
    }
    table(2).ingest();
    store.write(changes -> changes.delete(2, hex("02")));

    assertThat(keys(2)).containsExactly("01", "80");
  }

  @Test
  @DisplayName("a table refuses keys that do not ascend, and adds nothing once it is closed")
  void closedTable() {

    var table = table(2, "02");
    assertThatThrownBy(() -> table.add(put -> put.accept(hex("02"), hex(""))))
        .isInstanceOf(StorageEngine.Failure.class);
    table.close();
    table.ingest();

    assertThat(keys(2)).isEmpty();
  }

  @Test
  @DisplayName("a crash keeps an ingested table, but no unfinished one, and not the writes before")
  void crashAfterIngestion() throws IOException {

    put(2, "01");
    table(3, "02").ingest();
    table(4, "03");

    store = crashAndOpen();

    assertThat(store.ranges()).containsExactly(3);
  }

  @Test
  @DisplayName("a scan includes its start, excludes its end, and stops when the visitor says so")
  void bounds() {
    put(2, "01", "02", "03", "04");
    var seen = new ArrayList<Integer>();
    try (var view = store.view()) {
      view.scan(
          2,
          hex("02"),
          Optional.of(hex("04")),
          (key, value) -> seen.add((int) view.get(2, key).orElseThrow()[0]));
      view.scan(2, hex("04"), Optional.of(hex("02")), (key, value) -> seen.add(-1));
      view.scan(2, hex(""), Optional.empty(), (key, value) -> !seen.add((int) value[0]));
    }
    assertThat(seen).containsExactly(2, 3, 1);
  }

  @Test
  @DisplayName("a backward scan has the same bounds, and sees only its range and its moment")
  void backward() {
    put(1, "ff");
    put(2, "", "02", "03", "80", "8000");
    put(3, "");
    store.flush();
    put(2, "7f");
    store.write(changes -> changes.delete(2, hex("03")));
    try (var view = store.view()) {
      put(2, "04");

      assertThat(backward(view, "", "ff", 9)).containsExactly("8000", "80", "7f", "02", "");
      assertThat(backward(view, "02", "80", 9)).containsExactly("7f", "02");
      assertThat(backward(view, "", "8000", 2)).containsExactly("80", "7f");
      assertThat(backward(view, "03", "7f", 9)).isEmpty();
      assertThat(backward(view, "02", "02", 9)).isEmpty();
      assertThat(backward(view, "80", "02", 9)).isEmpty();
    }
  }

  private static List<String> backward(StorageEngine.View view, String from, String to, int limit) {
    var keys = new ArrayList<String>();
    view.scanBackward(
        2,
        hex(from),
        hex(to),
        (key, value) -> keys.add(HexFormat.of().formatHex(key)) && keys.size() < limit);
    return keys;
  }

  @Test
  @DisplayName("the last change of a key in a write wins, and an empty value is a value")
  void lastChangeWins() {
    store.write(
        changes -> {
          changes.put(2, hex("01"), hex("01"));
          changes.delete(2, hex("01"));
          changes.delete(2, hex("02"));
          changes.put(2, hex("02"), hex(""));
        });
    try (var view = store.view()) {
      assertThat(view.get(2, hex("01"))).isEmpty();
      assertThat(view.get(2, hex("02")).orElseThrow()).isEmpty();
      assertThat(view.multiGet(2, List.of(hex("02"), hex("01"), hex("02"))))
          .map(value -> value.map(bytes -> bytes.length))
          .containsExactly(Optional.of(0), Optional.empty(), Optional.of(0));
    }
  }

  @Test
  @DisplayName("a view does not change, even if its range is dropped and compacted")
  void views() {
    put(2, "01");
    put(3, "");
    try (var view = store.view()) {
      put(2, "02");
      store.drop(2);
      store.compact(Set.of(2));

      assertThat(keys(view, 2)).containsExactly("01");
    }
    assertThat(store.ranges()).containsExactly(3);
  }

  @Test
  @DisplayName("a crash keeps flushed writes, and may lose later ones")
  void crash() throws IOException {
    put(2, "01");
    store.flush();
    put(2, "02");

    store = crashAndOpen();

    assertThat(keys(2)).containsExactly("01");
  }

  @Test
  @DisplayName("the size of a range is estimated from its own data")
  void size() {
    var value = new byte[100_000];
    new Random(1).nextBytes(value);
    store.write(changes -> changes.put(2, hex("01"), value));
    store.flush();

    assertThat(store.estimateSize(2)).isBetween(90_000L, 110_000L);
    assertThat(store.estimateSize(3)).isLessThan(10_000);
  }

  @Test
  @DisplayName("after the store is closed, its views fail instead of crashing the JVM")
  void closed() {
    try (var view = store.view()) {
      store.close();

      assertThatThrownBy(() -> keys(view, 2)).isInstanceOf(StorageEngine.Failure.class);

      assertThatThrownBy(() -> put(2, "01")).hasMessageContaining("closed");
    }
  }
}
