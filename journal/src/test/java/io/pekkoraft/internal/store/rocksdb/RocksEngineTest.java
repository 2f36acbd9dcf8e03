package io.pekkoraft.internal.store.rocksdb;

import static io.pekkoraft.Futures.awaitUntil;
import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.BATCHES;
import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.DATA;
import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.RECORD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import io.pekkoraft.Marker;
import io.pekkoraft.internal.store.BitFlips;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@FullTier
class RocksEngineTest extends StorageEngineContract {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;
  @TempDir Path other;

  private final LocalFiles disk = new LocalFiles(16 * MIB);

  @Override
  StoreFiles disk() {
    return disk;
  }

  @Override
  Path directory(String name) {
    return name.equals("db") ? directory : other.resolve(name);
  }

  @Override
  StorageEngine crashAndOpen() throws IOException {
    for (var file : files(directory, "")) {
      Files.copy(file, other.resolve(file.getFileName()));
    }
    store.close();
    return disk.open(other);
  }

  private static List<Path> files(Path parent, String part) throws IOException {
    try (var files = Files.list(parent)) {
      return files.filter(file -> file.getFileName().toString().contains(part)).toList();
    }
  }

  private long bytesOnDisk() throws IOException {
    return files(directory, ".sst").stream().mapToLong(file -> file.toFile().length()).sum();
  }

  private void putOneMib(StorageEngine.KeySpace space) {
    var random = new SplittableRandom(space.ordinal());
    store.write(changes -> {
      for (var i = 0; i < 256; i++) {
        var value = new byte[4096];
        random.nextBytes(value);
        changes.put(space, new byte[] {(byte) i}, value);
      }
    });
    store.flush();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @DisplayName(
      "a scan that jumps over deleted keys finds a new key among them, and an older read handle"
          + " those keys")
  void scanChanging(boolean isBackward) {
    IntFunction<byte[]> key = number -> ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    Function<StorageEngine.Handle, List<Integer>> scan =
        handle -> {
          var found = new ArrayList<Integer>();
          try (handle) {
            handle.scanChanging(
                DATA,
                key.apply(0),
                key.apply(9999),
                isBackward,
                (it, value) -> found.add(ByteBuffer.wrap(it).getInt()));
          }
          return found.stream().sorted().toList();
        };
    store.write(changes ->
        IntStream.rangeClosed(0, 5000)
            .forEach(it -> changes.put(DATA, key.apply(it), new byte[0])));
    var older = store.handle();
    store.write(
        changes -> IntStream.range(1, 5000).forEach(it -> changes.delete(DATA, key.apply(it))));

    assertThat(scan.apply(store.handle())).containsExactly(0, 5000);
    assertThat(scan.apply(store.handle())).containsExactly(0, 5000);
    assertThat(scan.apply(older)).hasSize(5001);
    store.write(changes -> changes.put(DATA, key.apply(2000), new byte[0]));
    assertThat(scan.apply(store.handle())).containsExactly(0, 2000, 5000);
    try (var table = store.newTable()) {
      table.add(put -> put.accept(key.apply(3000), new byte[0]));
      table.ingest();
    }
    assertThat(scan.apply(store.handle())).containsExactly(0, 2000, 3000, 5000);
  }

  @Test
  @DisplayName("a compaction frees the disk space of deleted keys and of released batches")
  void freesSpace() throws IOException {
    putOneMib(DATA);
    putOneMib(BATCHES);
    assertThat(bytesOnDisk()).isGreaterThan(2 * MIB);

    store.write(changes ->
        IntStream.range(1, 256).forEach(i -> changes.delete(DATA, new byte[] {(byte) i})));
    store.write(changes -> changes.deleteBefore(BATCHES, hex("ffff")));
    store.compact(DATA);
    store.compact(BATCHES);

    store.close(); // Waits until obsolete files are deleted.
    assertThat(bytesOnDisk()).isLessThan(MIB / 50);
  }

  @Test
  @DisplayName(
      "a damaged file fails a scan and the verification, and does not look like the end of the"
          + " data")
  void damage() throws IOException {
    putOneMib(DATA);
    store.close();
    var file = files(directory, ".sst").get(0);
    var bytes = Files.readAllBytes(file);
    bytes[MIB / 2] ^= 1;
    Files.write(file, bytes);

    try (var readOnly = disk.openReadOnly(directory)) {
      assertThatThrownBy(() -> readOnly.verify()).hasMessageContaining("is damaged");
    }
    store = open();
    assertThatThrownBy(() -> keys(DATA)).isInstanceOf(StorageEngine.Damaged.class);
    assertThatThrownBy(store::handle).isInstanceOf(StorageEngine.Damaged.class);
    store.close();
    assertThatThrownBy(this::open)
        .hasMessageContainingAll("is damaged", file.getFileName().toString());
  }

  @Test
  @DisplayName(
      "a damaged value fails a lookup of several keys, and does not look like a missing one")
  void damageAmongKeys() throws IOException {
    putOneMib(DATA);
    BitFlips.flipMiddle(files(directory, ".sst").get(0));
    var keys = IntStream.range(0, 256).mapToObj(i -> new byte[] {(byte) i}).toList();

    try (var handle = store.handle()) {
      assertThatThrownBy(() -> handle.multiGet(DATA, keys))
          .isInstanceOf(StorageEngine.Damaged.class);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {".sst", "MANIFEST", "CURRENT"})
  @DisplayName("the scrub finds a bit near the end of any file, also of a cached table")
  void scrub(String name) throws IOException {
    put(BATCHES, "03");
    store.flush();
    assertThat(keys(BATCHES)).containsExactly("03");
    store.verify();
    var file = Collections.max(files(directory, name));
    BitFlips.flip(file, 8 * (Files.size(file) - 14));
    assertThatThrownBy(() -> store.verify()).hasMessageContainingAll("is damaged", name);
  }

  @Test
  @DisplayName(
      "a MANIFEST of several blocks passes, as do tables that are replaced during the scrub")
  void noFalseAlarm() {
    for (var space : List.of(DATA, DATA, BATCHES)) {
      store.write(changes -> changes.put(space, new byte[20_000], hex("")));
      store.flush();
    }
    var tables = store.tables();
    store.verifyManifest();
    store.compact(DATA);
    tables.forEach(store::verify);
  }

  @Test
  @DisplayName("a MANIFEST record with a wrong length is refused, but an interrupted write is not")
  void wrongLength() throws IOException {
    var manifest = Collections.max(files(directory, "MANIFEST"));
    var nextRecord = (int) Files.size(manifest);
    putOneMib(DATA);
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
    putOneMib(DATA);
    store.close();
    Files.delete(Collections.max(files(directory, name)));

    assertThatThrownBy(this::open).hasMessageContaining("is damaged");
    assertThat(bytesOnDisk()).isGreaterThan(MIB);
  }

  @Test
  @DisplayName("a directory that is in use is refused")
  void locked() {
    disk.claim(other.resolve("state"));

    try (var second = new LocalFiles(16 * MIB)) {
      assertThatThrownBy(() -> second.claim(other.resolve("state")))
          .hasMessageContaining("in use by another actor system");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"MANIFEST", "short table", "missing table"})
  @DisplayName("no checkpoint is made of a wrong MANIFEST, or without a table")
  void checkpointOfDamage(String fault) throws IOException {
    putOneMib(DATA);
    var table = files(directory, ".sst").get(0);
    switch (fault) {
      case "MANIFEST" -> BitFlips.flipMiddle(Collections.max(files(directory, fault)));
      case "short table" -> Files.write(table, new byte[1]);
      default -> Files.delete(table);
    }

    assertThatThrownBy(() -> store.checkpoint(other)).isInstanceOf(StorageEngine.Damaged.class);
  }

  @Test
  @DisplayName("a checkpoint has the checksum from before a bit has flipped, so its reader notices")
  void checkpointOfFlippedBit() throws IOException {
    putOneMib(DATA);
    var sound = store.tables().get(0);
    BitFlips.flipMiddle(directory.resolve(sound.name()));

    assertThat(store.checkpoint(other)).contains(sound);
    assertThat(StoredFile.of(sound.name(), Files.readAllBytes(other.resolve(sound.name()))))
        .isNotEqualTo(sound);
  }

  @Test
  @DisplayName("idle databases don't use up the shared buffers, which would force tiny tables")
  void sharedBuffers() throws IOException {
    var idle = IntStream.range(0, 15).mapToObj(i -> disk.open(other.resolve("idle-" + i))).toList();
    try {
      // Together they write more than all buffers hold.
      for (var database : idle) {
        for (var i = 0; i < 9; i++) {
          var key = new byte[] {(byte) i};
          database.write(changes -> changes.put(DATA, key, new byte[100_000]));
        }
      }
      awaitUntilMemoryIsBelow(10 * MIB);

      IntStream.range(0, 100).forEach(i -> put(DATA, "01"));

      assertThat(files(directory, ".sst")).isEmpty();
    } finally {
      idle.forEach(StorageEngine::close);
    }
  }

  /** A full buffer counts until its flush has ended. */
  private void awaitUntilMemoryIsBelow(long bytes) {
    assertThatCode(() -> awaitUntil(() -> disk.usedMemory() < bytes)).doesNotThrowAnyException();
  }

  @Test
  @DisplayName(
      "an unfinished table leaves no file when it or its store is closed, or after a crash")
  void unfinishedTables() throws IOException {

    table("01").close();
    table("01").ingest();
    table("02");
    assertThat(files(directory, "incoming")).hasSize(1);

    store = crashAndOpen();

    assertThat(files(directory, "incoming")).isEmpty();
    assertThat(files(other, "incoming")).isEmpty();
  }

  @Test
  @DisplayName("a power cut during an ingestion leaves the table whole or in no file")
  void powerCutDuringIngestion() throws IOException {

    put(DATA, "01");
    store.flush();
    var manifest = Collections.max(files(directory, "MANIFEST"));
    var before = (int) Files.size(manifest);
    table("02", "03").ingest();
    var bytes = Files.readAllBytes(manifest);
    store.close();

    for (var size :
        List.of(before, before + 3, (before + bytes.length) / 2, bytes.length - 1, bytes.length)) {
      var cut = Files.createDirectory(other.resolve("cut-" + size));
      for (var file : files(directory, "")) {
        Files.copy(file, cut.resolve(file.getFileName()));
      }
      Files.write(cut.resolve(manifest.getFileName()), Arrays.copyOf(bytes, size));
      store = disk.open(cut);
      assertThat(keys(DATA))
          .isEqualTo(size == bytes.length ? List.of("01", "02", "03") : List.of("01"));
      store.close();
      assertThat(files(cut, ".sst")).hasSize(size == bytes.length ? 2 : 1);
    }
  }

  @Test
  @DisplayName(
      "a copy of a table is a file of its own, and the scrub finds damage in an ingested one")
  void copiedTable() throws IOException {

    try (var second = disk.open(other)) {
      var table = table("01");
      table.copyTo(second);
      table.ingest();
      BitFlips.flipMiddle(files(directory, ".sst").get(0));

      assertThatThrownBy(() -> store.verify()).isInstanceOf(StorageEngine.Damaged.class);
      second.verify();
      assertThat(second.tables()).hasSize(1);
    }
  }

  @Test
  @DisplayName(
      "a killed process keeps its flushed writes, and leaves no copy of the native library")
  void killed(@TempDir Path data) throws Exception {
    store.close();
    var state = data.resolve("state");
    var process =
        ChildJvm.process(
                "-Djava.io.tmpdir=" + other,
                "-cp",
                System.getProperty("java.class.path"),
                Victim.class.getName(),
                state.toString())
            .start();
    try {
      assertThat(process.inputReader().readLine()).isEqualTo("flushed");
    } finally {
      process.destroyForcibly().waitFor();
    }

    assertThat(files(other, "")).isEmpty();
    assertThat(files(state, "rocksdbjni")).isEmpty();
    store = disk.open(state.resolve("db"));
    assertThat(keys(DATA)).containsExactly("01");
  }

  static final class Victim {
    public static void main(String[] arguments) throws IOException {
      var disk = new LocalFiles(16 * MIB);
      var state = Path.of(arguments[0]);
      disk.claim(state);
      var store = disk.open(state.resolve("db"));
      store.write(changes -> changes.put(DATA, hex("01"), hex("")));
      store.flush();
      System.out.println("flushed");
      System.in.read();
    }
  }

  @RepeatedTest(20)
  @DisplayName("an erasure ends in an idle store, also if a lookup was the last user of a table")
  void erasesBesideLookups() {
    store.write(changes -> changes.put(DATA, hex("01"), hex("02")));
    var isRewritten = new AtomicBoolean();
    var lookups =
        CompletableFuture.runAsync(() -> {
          while (!isRewritten.get()) {
            try (var handle = store.handle()) {
              handle.get(DATA, hex("01"));
            }
          }
        });

    var areGone = store.rewrite();
    isRewritten.set(true);
    lookups.join();

    assertThatCode(() -> awaitUntil(areGone::getAsBoolean)).doesNotThrowAnyException();
  }

  @Test
  @DisplayName(
      "an erasure waits for older read handles, and removes what a compaction has kept for them")
  void erases() throws IOException {
    var deleted = Marker.random();
    var compressed = new Marker("AB".repeat(300));
    store.write(changes -> {
      changes.put(DATA, hex("01"), deleted.bytes());
      changes.put(DATA, hex("02"), compressed.bytes());
    });
    var handle = store.handle();
    store.write(changes -> changes.put(DATA, hex("01"), hex("")));
    store.compact(DATA);
    assertThat(deleted.filesIn(directory)).isNotEmpty();

    var haveEnded = store.whenHandlesEnd();
    assertThat(haveEnded.getAsBoolean()).isFalse();
    handle.close();
    assertThat(haveEnded.getAsBoolean()).isTrue();
    erase();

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
    put(RECORD, "01");
    store.write(changes -> changes.put(DATA, key.bytes(), hex("")));
    store.flush();
    if (dropsRange) {
      store.write(changes -> changes.deleteBefore(DATA, hex("ff")));
    } else {
      store.write(changes -> changes.delete(DATA, key.bytes()));
    }
    assertThat(key.filesIn(directory))
        .anyMatch(file -> file.startsWith("MANIFEST"))
        .anyMatch(file -> file.endsWith(".sst"));

    erase();

    assertThat(key.filesIn(directory)).isEmpty();
    var manifest = files(directory, "MANIFEST");
    put(RECORD, "02");
    store.flush();
    assertThat(files(directory, "MANIFEST")).as("after an ordinary flush").isEqualTo(manifest);
    store.verify();
    store = crashAndOpen();
    assertThat(keys(DATA)).isEmpty();
    assertThat(keys(RECORD)).containsExactly("01", "02");
  }

  @Test
  @DisplayName("an erasure removes a tombstone that overlaps no table, and disturbs no scrub")
  void erasesTombstones() throws IOException {
    var key = Marker.random();
    store.write(changes -> changes.delete(DATA, key.bytes()));
    store.flush();
    assertThat(key.filesIn(directory)).anyMatch(file -> file.endsWith(".sst"));

    var tables = store.tables();
    erase();
    tables.forEach(store::verify);

    assertThat(key.filesIn(directory)).isEmpty();
  }

  @Test
  @DisplayName("an erasure reaches an ingested table, and spares an unfinished one")
  void erasesIngestedKeys() throws IOException {
    var key = Marker.random();
    var table = table("01");
    table.add(put -> put.accept(key.bytes(), key.bytes()));
    table.ingest();
    var unfinished = table("02");
    assertThat(store.size().keys()).isEqualTo(2);
    store.write(changes -> changes.delete(DATA, key.bytes()));
    assertThat(key.filesIn(directory)).anyMatch(file -> file.startsWith("MANIFEST"));

    erase();

    assertThat(key.filesIn(directory)).isEmpty();
    unfinished.ingest();
    assertThat(keys(DATA)).containsExactly("01", "02");
  }

  @Test
  @DisplayName("a table that the disk has damaged is not copied to another store")
  void damagedBeforeCopying() throws IOException {
    var value = new byte[2 * MIB];
    new SplittableRandom(1).nextBytes(value);
    var table = table();
    for (var key : List.of("01", "02", "03", "04")) {
      table.add(put -> put.accept(hex(key), value));
    }
    BitFlips.flip(files(directory, "incoming").get(0), 8L * 3 * MIB);

    try (var second = disk.open(other)) {
      assertThatThrownBy(() -> table.copyTo(second)).hasMessageContaining("checksum");
      assertThat(second.tables()).isEmpty();
      assertThat(store.tables()).isEmpty();
    }
  }

  private void erase() {
    var areGone = store.rewrite();
    assertThatCode(() -> awaitUntil(areGone::getAsBoolean)).doesNotThrowAnyException();
  }
}
