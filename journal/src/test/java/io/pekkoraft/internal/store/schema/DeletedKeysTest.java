package io.pekkoraft.internal.store.schema;

import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.DATA;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests reading feeds (the ordered entries of a query, such as the events with one tag) from a
 * RocksDB database with many deleted keys. RocksDB keeps deleted keys until a compaction, so a scan
 * has to step over them.
 */
@FullTier
class DeletedKeysTest {
  private static final long DELETED = 500_000;

  @TempDir Path directory;

  /** Fails if a scan passes more deleted keys than a step may. */
  private record BoundedHandle(StorageEngine.Handle handle) implements ReadHandle {
    @Override
    public void scanBackward(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
      throw new AssertionError("No feed reads backward.");
    }

    @Override
    public long lastBatch() {
      return 1;
    }

    @Override
    public Optional<byte[]> get(byte[] key) {
      return handle.get(DATA, key);
    }

    @Override
    public void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
      assertThat(tryScan(from, to, IndexScan.MAX_SKIPPED, visitor)).isTrue();
    }

    @Override
    public boolean tryScan(
        byte[] from, byte[] to, int maxSkipped, BiPredicate<byte[], byte[]> visitor) {
      return handle.tryScan(DATA, from, to, maxSkipped, visitor);
    }
  }

  private static void put(StorageEngine.Changes changes, InMemoryEventGroup group) {
    group.scan(
        new byte[0],
        new byte[] {-1},
        (key, value) -> {
          changes.put(DATA, key, value);
          return true;
        });
  }

  private static void deleteEntries(StorageEngine.Changes changes, String type, long count) {
    for (var offset = 1; offset <= count; offset++) {
      changes.delete(DATA, Keys.indexEntry(FeedIndex.EVENTS_BY_TYPE, type, offset));
    }
  }

  @Test
  @DisplayName("a sweep mark behind many deleted ones still hides its events")
  void behindDeletedMarks() {
    var group = new InMemoryEventGroup(ProjectionRules.DECIDER, 1 << 20, () -> 1);
    group.execute(TestEvents.append("A|1", 1, 3000));
    var change = new MutationBuilder(0, 0, 1, 1 << 20);
    TestEvents.decide(new DeleteEvents("A|1", 2999), group).decision().applyTo(change);
    change.finish().forEach(group::write);

    try (var files = new LocalFiles(16 << 20);
        var engine = files.open(directory)) {
      engine.write(changes -> {
        for (var i = 0; i < 10_000; i++) {
          changes.delete(DATA, new Keys("B|" + i).sweepMark());
        }
        put(changes, group);
      });

      var feed = new Feed(Feed.Kind.EVENTS_BY_TYPE, "A");
      assertThat(TestEvents.entries(new BoundedHandle(engine.handle()), feed)).hasSize(1);
    }
  }

  @Test
  @DisplayName("a feed passes deleted keys in several pages, and finds the events between them")
  void betweenDeletedKeys() {
    var group = new InMemoryEventGroup(ProjectionRules.DECIDER, 1 << 20, () -> 1);
    var ids = List.of("Order|1", "Cart|1", "Cart|2", "A|1", "Order|2", "Cart|3");
    var offsets = List.of(7L, 20_000L, 20_001L, 30_000L, DELETED - 1, DELETED + 1);
    for (var i = 0; i < ids.size(); i++) {
      group.execute(
          Append.imported(
              ids.get(i), List.of(TestEvents.event(1, "w", 1)), List.of(offsets.get(i))));
    }
    try (var files = new LocalFiles(256 << 20);
        var engine = files.open(directory)) {
      engine.write(changes -> {
        deleteEntries(changes, "Cart", DELETED);
        deleteEntries(changes, "Gone", 10_000);
        deleteEntries(changes, "B", 3);
        put(changes, group);
      });
      var handle = new BoundedHandle(engine.handle());
      var carts = new Feed(Feed.Kind.EVENTS_BY_TYPE, "Cart");

      assertThat(TestEvents.pages(handle, carts))
          .hasSizeBetween(2, 6)
          .flatMap(FeedPage::entries)
          .map(FeedPage.Entry::persistenceId)
          .containsExactly("Cart|1", "Cart|2", "Cart|3");
      assertThat(TestEvents.entries(handle, new Feed(Feed.Kind.ALL_EVENTS, "")))
          .map(FeedPage.Entry::persistenceId)
          .isEqualTo(ids);
    }
  }
}
