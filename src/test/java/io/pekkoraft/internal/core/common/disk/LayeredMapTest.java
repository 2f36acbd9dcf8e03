package io.pekkoraft.internal.core.common.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.DiskCounters;
import io.pekkoraft.DiskMap;
import io.pekkoraft.DiskStore;
import io.pekkoraft.FileStore;
import io.pekkoraft.FullTier;
import io.pekkoraft.SnapshotFormat;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullTier
class LayeredMapTest {
  private static final HexFormat HEX = HexFormat.of();
  private static final byte[] ALL = {};
  private static final byte[] A = {1};
  private static final byte[] B = {2};

  @TempDir Path directory;
  private final SnapshotFormat<DiskMap> format = new DiskCounters().snapshotFormat(null);

  private record Version(DiskMap map, TreeMap<String, String> expected) {}

  private DiskMap mapOn(DiskStore store) throws IOException {
    var machine =
        new DiskCounters() {
          @Override
          protected DiskStore open(Path directory) {
            return store;
          }
        };
    var map = machine.emptyState().remove(A); // Only a derived map can have a store.
    layersOf(map).store().attach(((DiskFormat<?>) machine.snapshotFormat(null)).open(directory));
    return map;
  }

  @SuppressWarnings("unchecked")
  private LayeredMap layersOf(DiskMap map) {
    return ((DiskFormat<DiskMap>) format).mapOf(map);
  }

  private void flush(DiskMap map) throws IOException {
    layersOf(map).flush(new byte[] {42}, List.of());
  }

  private byte[] exportOf(DiskMap map) throws IOException {
    var out = new ByteArrayOutputStream();
    format.write(map, out);
    return out.toByteArray();
  }

  private static byte[] randomKey(SplittableRandom random) {
    var key = new byte[random.nextInt(5)];
    for (var i = 0; i < key.length; i++) {
      key[i] = (byte) (random.nextInt(4) - 2);
    }
    return key;
  }

  private static void assertMatches(Version version, SplittableRandom random) {
    var prefix = random.nextBoolean() ? ALL : randomKey(random);
    var from = randomKey(random);
    assertThat(
            version
                .map()
                .entries(prefix, from)
                .map(it -> Map.entry(HEX.formatHex(it.getKey()), HEX.formatHex(it.getValue())))
                .toList())
        .isEqualTo(
            version.expected().tailMap(HEX.formatHex(from)).entrySet().stream()
                .filter(it -> it.getKey().startsWith(HEX.formatHex(prefix)))
                .toList());
    assertThat(version.map().get(from).map(HEX::formatHex))
        .isEqualTo(Optional.ofNullable(version.expected().get(HEX.formatHex(from))));
    assertThat(version.map().size()).isEqualTo(version.expected().size());
  }

  @Test
  @DisplayName("the current map and frozen maps equal a model, whenever changes are flushed")
  void model() {
    assertThatCode(this::runModel).doesNotThrowAnyException();
  }

  private void runModel() throws IOException {
    var random = new SplittableRandom(1);
    var store = new FileStore(directory);
    var map = mapOn(store);
    var expected = new TreeMap<String, String>();
    var frozen = new ArrayList<Version>();
    var toFlush = format.freeze(map);
    for (var step = 0; step < 2000; step++) {
      var key = randomKey(random);
      switch (random.nextInt(20)) {
        case 0 -> {
          flush(toFlush);
          format.release(toFlush);
          toFlush = format.freeze(map);
        }
        case 1 -> frozen.add(new Version(format.freeze(map), new TreeMap<>(expected)));
        case 2 -> {
          if (frozen.size() > 2) {
            format.release(frozen.remove(random.nextInt(frozen.size())).map());
          }
        }
        case 3, 4 -> assertThat(map.put(key, A).get(key)).contains(A); // A failed command.
        case 5, 6, 7, 8 -> {
          map = map.remove(key);
          expected.remove(HEX.formatHex(key));
        }
        default -> {
          var value = randomKey(random);
          map = map.put(key, value);
          expected.put(HEX.formatHex(key), HEX.formatHex(value));
        }
      }
      assertMatches(new Version(map, expected), random);
      if (!frozen.isEmpty()) {
        assertMatches(frozen.get(random.nextInt(frozen.size())), random);
      }
    }

    var copy = format.read(new ByteArrayInputStream(exportOf(map)));
    assertMatches(new Version(copy, expected), random);
    assertThat(format.digest(copy, 0)).isEqualTo(format.digest(map, 0));
    frozen.forEach(it -> format.release(it.map()));
    format.release(toFlush);
    flush(map);
    assertThat(layersOf(map).unflushedBytes()).isZero();
    assertThat(store.openViews).hasValue(1);
    layersOf(map).store().close();
    layersOf(map).store().close();
    assertThat(store.openViews).hasValue(0);
    assertThat(store.closes).hasValue(1);
  }

  @Test
  @DisplayName("a map that a reader derives from a frozen map shows no later change")
  void derivedFromFrozen() throws IOException {
    var map = mapOn(new FileStore(directory));
    var derived = format.freeze(map).put(B, new byte[1000]);
    flush(map.put(A, A));
    assertThat(derived.put(B, B).get(A)).isEmpty();
  }

  @Test
  @DisplayName("changing an array that went in or came out does not change the map")
  void copiesArrays() {
    var key = A.clone();
    var value = B.clone();
    var map = new DiskCounters().emptyState().put(key, value);
    key[0] = 9;
    value[0] = 9;
    map.get(A).orElseThrow()[0] = 9;
    map.entries(ALL).forEach(entry -> entry.getKey()[0] = entry.getValue()[0] = 9);
    assertThat(map.get(A)).contains(B);
  }

  @Test
  @DisplayName("a failed read is an Error, and a released or closed map never shows wrong data")
  void failedReads() throws IOException {
    var store = new FileStore(directory);
    var map = mapOn(store);
    var released = format.freeze(map);
    format.release(released);
    var current = map.put(A, A);
    flush(current);
    assertThatThrownBy(() -> released.get(A)).isInstanceOf(IllegalStateException.class);
    assertThat(layersOf(map).store().takeSuspicion()).isFalse();
    store.closes.incrementAndGet();
    assertThatThrownBy(() -> current.get(B)).isInstanceOf(IOError.class);
    assertThat(layersOf(map).store().takeSuspicion()).as("the scrub starts").isTrue();
    store.closes.set(0);
    var frozen = format.freeze(current);
    layersOf(map).store().close();
    assertThatThrownBy(() -> frozen.get(B)).hasMessageContaining("is closed");
  }

  @Test
  @DisplayName("a stream that ends after one large value reads no other from the store")
  void largeValues() throws IOException {
    var keysRead = new ArrayList<byte[]>();
    var map =
        mapOn(
            new FileStore(directory) {
              @Override
              protected void onScan(byte[] key) {
                keysRead.add(key);
              }
            });
    for (byte key = 0; key < 20; key++) {
      map = map.put(new byte[] {key}, new byte[64 << 10]);
    }
    flush(map);
    keysRead.clear();
    assertThat(map.entries(ALL).findFirst()).isPresent();
    assertThat(keysRead).hasSize(1);
  }

  @Test
  @DisplayName("the stream of a map has a fixed format")
  void storedFormat() throws IOException {
    assertThat(HEX.formatHex(exportOf(new DiskCounters().emptyState().put(A, B))))
        .isEqualTo("4d4150310000000000000001db5835254f1e9e4700000001010000000102");
  }

  @Test
  @DisplayName("a corrupt or incomplete stream is rejected")
  void corruptStream() throws IOException {
    var export = exportOf(new DiskCounters().emptyState().put(A, B).put(B, A));
    for (var i = 0; i < export.length; i++) {
      var changed = export.clone();
      changed[i] ^= (byte) 0x80;
      for (var bytes : List.of(changed, Arrays.copyOf(export, i))) {
        assertThatThrownBy(() -> format.read(new ByteArrayInputStream(bytes)))
            .isInstanceOf(IOException.class);
      }
    }
  }

  @Test
  @DisplayName("a store whose views show later writes fails its first flush")
  void viewsWithoutIsolation() throws IOException {
    var map =
        mapOn(
            new FileStore(directory) {
              @Override
              protected NavigableMap<byte[], byte[]> visibleIn(NavigableMap<byte[], byte[]> old) {
                return content;
              }
            });
    assertThatThrownBy(() -> flush(map)).hasMessageContaining("a view shows a later write");
  }

  @Test
  @DisplayName("a store that compares signed bytes fails its first flush")
  void signedOrder() throws IOException {
    var store =
        new FileStore(directory) {
          {
            content = new TreeMap<>(Arrays::compare);
          }
        };
    var map = mapOn(store);
    assertThatThrownBy(() -> flush(map)).hasMessageContaining("unsigned bytes");
  }

  @Test
  @DisplayName("a store that ignores deletions is not exported")
  void ignoredDeletion() throws IOException {
    var store =
        new FileStore(directory) {
          @Override
          public void write(List<Map.Entry<byte[], byte[]>> changes) throws IOException {
            super.write(changes.stream().filter(it -> it.getValue() != null).toList());
          }
        };
    var map = mapOn(store).put(A, A);
    flush(map);
    map = map.remove(A);
    flush(map);
    var faulty = map.put(B, B);
    assertThatThrownBy(() -> exportOf(faulty)).hasMessageContaining("has lost or changed data");
  }

  @Test
  @DisplayName("a batch that a crash has torn is detected when the store is opened")
  void tornBatch() throws IOException {
    flush(mapOn(new FileStore(directory)).put(A, A));
    assertThat(reopened().flushed()).isPresent();
    var tearing =
        new FileStore(directory) {
          @Override
          public void write(List<Map.Entry<byte[], byte[]>> changes) throws IOException {
            super.write(changes.subList(0, 3));
            throw new IOException("killed");
          }
        };
    var map = mapOn(tearing).put(B, B).put(new byte[] {3}, B);
    assertThatThrownBy(() -> flush(map)).hasMessageContaining("killed");
    assertThat(reopened().flushed()).isEmpty();
  }

  private MapStore reopened() throws IOException {
    return layersOf(mapOn(new FileStore(directory))).store();
  }
}
