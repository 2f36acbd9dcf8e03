package io.pekkoraft.internal.eventstore.rocksdb;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.Marker;
import io.pekkoraft.internal.eventstore.BitFlips;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RocksEngineTest extends StorageEngineContract {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;
  @TempDir Path other;

  @Override
  StorageEngine open() {
    return RocksEngine.open(directory, 16 * MIB);
  }

  @Override
  StorageEngine crashAndOpen() throws IOException {
    for (var file : files(directory, "")) {
      Files.copy(file, other.resolve(file.getFileName()));
    }
    store.close();
    return RocksEngine.open(other, 16 * MIB);
  }

  private static List<Path> files(Path parent, String part) throws IOException {
    try (var files = Files.list(parent)) {
      return files.filter(file -> file.getFileName().toString().contains(part)).toList();
    }
  }

  private long bytesOnDisk() throws IOException {
    return files(directory, ".sst").stream().mapToLong(file -> file.toFile().length()).sum();
  }

  private void putOneMib(int range) {
    var random = new SplittableRandom(range);
    store.write(
        changes -> {
          for (var i = 0; i < 256; i++) {
            var value = new byte[4096];
            random.nextBytes(value);
            changes.put(range, new byte[] {(byte) i}, value);
          }
        });
    store.flush();
  }

  @Test
  @DisplayName("a compaction frees the disk space of deleted keys and of a dropped range")
  void freesSpace() throws IOException {
    putOneMib(2);
    putOneMib(3);
    assertThat(bytesOnDisk()).isGreaterThan(2 * MIB);

    store.write(
        changes -> IntStream.range(1, 256).forEach(i -> changes.delete(2, new byte[] {(byte) i})));
    store.drop(3);
    store.compact(Set.of(2, 3));

    store.close(); // Waits until obsolete files are deleted.
    assertThat(bytesOnDisk()).isLessThan(MIB / 50);
  }

  @Test
  @DisplayName(
      "a damaged file fails a scan and the verification, and does not look like the end of the"
          + " data")
  void damage() throws IOException {
    putOneMib(2);
    store.close();
    var file = files(directory, ".sst").get(0);
    var bytes = Files.readAllBytes(file);
    bytes[MIB / 2] ^= 1;
    Files.write(file, bytes);

    try (var readOnly = RocksEngine.openReadOnly(directory)) {
      assertThatThrownBy(() -> readOnly.verify(size -> {})).hasMessageContaining("is damaged");
    }
    store = open();
    assertThatThrownBy(() -> keys(2)).isInstanceOf(StorageEngine.Damaged.class);
    assertThatThrownBy(store::view).isInstanceOf(StorageEngine.Damaged.class);
    store.close();
    assertThatThrownBy(this::open)
        .hasMessageContainingAll("is damaged", file.getFileName().toString());
  }

  @Test
  @DisplayName(
      "a damaged value fails a lookup of several keys, and does not look like a missing one")
  void damageAmongKeys() throws IOException {
    putOneMib(2);
    BitFlips.flipMiddle(files(directory, ".sst").get(0));
    var keys = IntStream.range(0, 256).mapToObj(i -> new byte[] {(byte) i}).toList();

    try (var view = store.view()) {
      assertThatThrownBy(() -> view.multiGet(2, keys)).isInstanceOf(StorageEngine.Damaged.class);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {".sst", "MANIFEST", "CURRENT"})
  @DisplayName("the scrub finds a bit near the end of any file, also of a cached table")
  void scrub(String name) throws IOException {
    put(3, "03");
    store.flush();
    assertThat(keys(3)).containsExactly("03");
    store.verify(size -> {});
    var file = Collections.max(files(directory, name));
    BitFlips.flip(file, 8 * (Files.size(file) - 14));
    assertThatThrownBy(() -> store.verify(size -> {})).hasMessageContainingAll("is damaged", name);
  }

  @Test
  @DisplayName(
      "a MANIFEST of several blocks passes, as do tables that are replaced during the scrub")
  void noFalseAlarm() {
    for (var range : List.of(2, 2, 3)) {
      store.write(changes -> changes.put(range, new byte[20_000], hex("")));
      store.flush();
    }
    store.verify(size -> store.compact(Set.of(2)));
  }

  @Test
  @DisplayName("a MANIFEST record with a wrong length is refused, but an interrupted write is not")
  void wrongLength() throws IOException {
    var manifest = Collections.max(files(directory, "MANIFEST"));
    var nextRecord = (int) Files.size(manifest);
    putOneMib(2);
    store.close();
    var bytes = Files.readAllBytes(manifest);
    assertThat(IntStream.range(0, bytes.length))
        .noneMatch(size -> new ManifestCheck(Arrays.copyOf(bytes, size)).hasWrongLength());
    BitFlips.flip(manifest, 8 * (nextRecord + 5) + 4);
    assertThatThrownBy(this::open).hasMessageContaining("wrong length");
    assertThat(bytesOnDisk()).isGreaterThan(MIB);
  }

  @ParameterizedTest
  @ValueSource(strings = {"CURRENT", "MANIFEST"})
  @DisplayName("a store that has lost its list of files is refused, and keeps its tables")
  void lostList(String name) throws IOException {
    putOneMib(2);
    store.close();
    Files.delete(Collections.max(files(directory, name)));

    assertThatThrownBy(this::open).hasMessageContaining("is damaged");
    assertThat(bytesOnDisk()).isGreaterThan(MIB);
  }

  @Test
  @DisplayName("a directory that is in use is refused")
  void locked() {
    assertThatThrownBy(this::open).hasMessageContaining("in use by another actor system");
  }

  @Test
  @DisplayName("a store in memory can flush and ingest")
  void inMemory() {
    store.close();
    store = RocksEngine.inMemory(16 * MIB);
    put(3, "03");
    store.flush();
    table(3, "04").ingest();

    assertThat(keys(3)).containsExactly("03", "04");
  }

  @Test
  @DisplayName(
      "an unfinished table leaves no file when it or its store is closed, or after a crash")
  void unfinishedTables() throws IOException {

    table(2, "01").close();
    table(2, "01").ingest();
    table(2, "02");
    assertThat(files(directory, "incoming")).hasSize(1);

    store = crashAndOpen();

    assertThat(files(directory, "incoming")).isEmpty();
    assertThat(files(other, "incoming")).isEmpty();
  }

  @Test
  @DisplayName("a power cut during an ingestion leaves the table whole or in no file")
  void powerCutDuringIngestion() throws IOException {

    put(2, "01");
    store.flush();
    var manifest = Collections.max(files(directory, "MANIFEST"));
    var before = (int) Files.size(manifest);
    table(2, "02", "03").ingest();
    var bytes = Files.readAllBytes(manifest);
    store.close();

    for (var size :
        List.of(before, before + 3, (before + bytes.length) / 2, bytes.length - 1, bytes.length)) {
      var cut = Files.createDirectory(other.resolve("cut-" + size));
      for (var file : files(directory, "")) {
        Files.copy(file, cut.resolve(file.getFileName()));
      }
      Files.write(cut.resolve(manifest.getFileName()), Arrays.copyOf(bytes, size));
      store = RocksEngine.open(cut, 16 * MIB);
      assertThat(keys(2))
          .isEqualTo(size == bytes.length ? List.of("01", "02", "03") : List.of("01"));
      store.close();
      assertThat(files(cut, ".sst")).hasSize(size == bytes.length ? 2 : 1);
    }
  }

  @Test
  @DisplayName(
      "a copy of a table is a file of its own, and the scrub finds damage in an ingested one")
  void copiedTable() throws IOException {

    try (var second = RocksEngine.open(other, 16 * MIB)) {
      var table = (RocksEngine.RocksTable) table(2, "01");
      table.copyTo(second);
      table.ingest();
      BitFlips.flipMiddle(files(directory, ".sst").get(0));

      assertThatThrownBy(() -> store.verify(size -> {})).isInstanceOf(StorageEngine.Damaged.class);
      second.verify(size -> {});
      assertThat(second.ranges()).containsExactly(2);
    }
  }

  @Test
  @DisplayName(
      "a killed process keeps its flushed writes, and leaves no copy of the native library")
  void killed() throws Exception {
    store.close();
    var process =
        ChildJvm.process(
                "-Djava.io.tmpdir=" + other,
                "-cp",
                System.getProperty("java.class.path"),
                Victim.class.getName(),
                directory.toString())
            .start();
    try {
      assertThat(process.inputReader().readLine()).isEqualTo("flushed");
    } finally {
      process.destroyForcibly().waitFor();
    }

    assertThat(files(other, "")).isEmpty();
    assertThat(files(directory, "rocksdbjni")).isEmpty();
    store = open();
    assertThat(keys(2)).containsExactly("01");
  }

  static final class Victim {
    public static void main(String[] arguments) throws IOException {
      var store = RocksEngine.open(Path.of(arguments[0]), 16 * MIB);
      store.write(changes -> changes.put(2, hex("01"), hex("")));
      store.flush();
      System.out.println("flushed");
      System.in.read();
    }
  }

  @RepeatedTest(20)
  @DisplayName("an erasure ends in an idle store, also if a lookup was the last user of a table")
  void erasesBesideLookups() {
    store.write(changes -> changes.put(2, hex("01"), hex("02")));
    var waits = new AtomicInteger();
    var lookups =
        CompletableFuture.runAsync(
            () -> {
              while (waits.get() < 2) {
                try (var view = store.view()) {
                  view.get(2, hex("01"));
                }
              }
            });

    store.eraseDeleted(
        Set.of(2),
        (subject, condition) -> {
          if (waits.incrementAndGet() == 2) { // The compaction has ended.
            lookups.join();
          }
          assertThatCode(() -> awaitUntil(condition::getAsBoolean)).doesNotThrowAnyException();
        });
  }

  @Test
  @DisplayName("an erasure waits for older views, and removes what a compaction has kept for them")
  void erases() throws IOException {
    var deleted = Marker.random();
    var compressed = new Marker("AB".repeat(300));
    store.write(
        changes -> {
          changes.put(2, hex("01"), deleted.bytes());
          changes.put(2, hex("02"), compressed.bytes());
        });
    var view = store.view();
    store.write(changes -> changes.put(2, hex("01"), hex("")));
    store.compact(Set.of(2));
    assertThat(deleted.filesIn(directory)).isNotEmpty();

    store.eraseDeleted(
        Set.of(2, 3, 5),
        (subject, condition) -> {
          while (!condition.getAsBoolean()) {
            view.close();
          }
        });

    assertThat(deleted.filesIn(directory)).isEmpty();
    var table = directory.resolve(compressed.filesIn(directory).get(0));
    assertThat(compressed.isIn(Files.readAllBytes(table)))
        .as("visible without unpacking")
        .isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName("an erasure removes a key that was at the edge of a table, also from the MANIFEST")
  void erasesKeys(boolean dropsRange) throws IOException {
    var key = Marker.random();
    put(1, "01");
    store.write(changes -> changes.put(2, key.bytes(), hex("")));
    store.flush();
    if (dropsRange) {
      store.drop(2);
    } else {
      store.write(changes -> changes.delete(2, key.bytes()));
    }
    assertThat(key.filesIn(directory))
        .anyMatch(file -> file.startsWith("MANIFEST"))
        .anyMatch(file -> file.endsWith(".sst"));

    erase(2);

    assertThat(key.filesIn(directory)).isEmpty();
    var manifest = files(directory, "MANIFEST");
    put(1, "02");
    store.flush();
    assertThat(files(directory, "MANIFEST")).as("after an ordinary flush").isEqualTo(manifest);
    store.verify(size -> {});
    store = crashAndOpen();
    assertThat(store.ranges()).containsExactly(1);
    assertThat(keys(1)).containsExactly("01", "02");
  }

  @Test
  @DisplayName("an erasure removes a tombstone that overlaps no table, and disturbs no scrub")
  void erasesTombstones() throws IOException {
    var key = Marker.random();
    store.write(changes -> changes.delete(2, key.bytes()));
    store.flush();
    assertThat(key.filesIn(directory)).anyMatch(file -> file.endsWith(".sst"));

    store.verify(size -> erase(2));

    assertThat(key.filesIn(directory)).isEmpty();
  }

  @Test
  @DisplayName("an erasure reaches an ingested table, and spares an unfinished one")
  void erasesIngestedKeys() throws IOException {
    var key = Marker.random();
    var table = table(2, "01");
    table.add(put -> put.accept(key.bytes(), key.bytes()));
    table.ingest();
    var unfinished = table(3, "02");
    assertThat(store.size().keys()).isEqualTo(2);
    store.write(changes -> changes.delete(2, key.bytes()));
    assertThat(key.filesIn(directory)).anyMatch(file -> file.startsWith("MANIFEST"));

    erase(2);

    assertThat(key.filesIn(directory)).isEmpty();
    unfinished.ingest();
    assertThat(store.ranges()).containsExactly(2, 3);
  }

  @Test
  @DisplayName("a table that the disk has damaged is not copied to another store")
  void damagedBeforeCopying() throws IOException {
    var value = new byte[2 * MIB];
    new SplittableRandom(1).nextBytes(value);
    var table = (RocksEngine.RocksTable) table(2);
    for (var key : List.of("01", "02", "03", "04")) {
      table.add(put -> put.accept(hex(key), value));
    }
    BitFlips.flip(files(directory, "incoming").get(0), 8L * 3 * MIB);

    try (var second = RocksEngine.open(other, 16 * MIB)) {
      assertThatThrownBy(() -> table.copyTo(second)).hasMessageContaining("checksum");
      assertThat(second.ranges()).isEmpty();
      assertThat(store.ranges()).isEmpty();
    }
  }

  private void erase(int range) {
    store.eraseDeleted(
        Set.of(range),
        (subject, condition) ->
            assertThatCode(() -> awaitUntil(condition::getAsBoolean)).doesNotThrowAnyException());
  }
}
