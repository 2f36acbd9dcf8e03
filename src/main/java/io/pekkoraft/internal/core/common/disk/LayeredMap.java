package io.pekkoraft.internal.core.common.disk;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.TreeMap;
import scala.jdk.javaapi.CollectionConverters;
import scala.math.Ordering$;

/**
 * An immutable sorted map: the changes since the last flush, above a {@link MapStore}.
 *
 * <p>If handlers wrote to a database directly, a crash could leave it at any command, while the
 * sessions and timers are known only for the last snapshot. Replaying the log would then apply
 * commands twice. Here, the database changes only in a {@link #flush}, together with that metadata.
 */
public final class LayeredMap {
  /** The heap that a change occupies in addition to its key and value, in bytes. */
  private static final int CHANGE_BYTES = 128;

  private static final int FIRST_PAGE_ENTRIES = 16;
  private static final int MAX_PAGE_ENTRIES = 4096;
  private static final TreeMap<byte[], Change> NO_CHANGES =
      new TreeMap<>(Ordering$.MODULE$.<byte[]>comparatorToOrdering(Arrays::compareUnsigned));

  private final MapStore store;
  private final TreeMap<byte[], Change> changes;
  private final ContentSum sum;

  /** The total size of all changes so far, so that a difference of versions measures memory. */
  private final long version;

  /** The version of the flush whose changes have been dropped from {@link #changes}. */
  private final long baseVersion;

  private final @Nullable Pin pin;

  /** A put, or a deletion if {@code value} is null. */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  private record Change(byte[] key, byte @Nullable [] value, long hash, long version) {}

  /** Keeps a view open for a frozen map, and for the maps that a reader derives from it. */
  private record Pin(long version, AtomicBoolean isHeld) {}

  private LayeredMap(
      MapStore store,
      TreeMap<byte[], Change> changes,
      ContentSum sum,
      long version,
      long baseVersion,
      @Nullable Pin pin) {
    this.store = store;
    this.changes = changes;
    this.sum = sum;
    this.version = version;
    this.baseVersion = baseVersion;
    this.pin = pin;
  }

  /** Returns an empty map with a {@link MapStore} of its own. */
  public static LayeredMap empty() {
    return of(new MapStore(), ContentSum.EMPTY);
  }

  /** Returns the content of a store that has not been flushed since it was attached. */
  public static LayeredMap of(MapStore store, ContentSum sum) {
    return new LayeredMap(store, NO_CHANGES, sum, 0, 0, null);
  }

  /** Returns the result of the last flush as a frozen map. For the flushing thread. */
  public static LayeredMap flushedTo(MapStore store) throws IOException {
    ContentSum sum =
        store
            .flushed()
            .orElseThrow(() -> new IOException("The DiskStore has lost or changed its metadata."))
            .sum();
    long version = store.flushedVersion();
    return new LayeredMap(store, NO_CHANGES, sum, version, version, null).freeze();
  }

  public MapStore store() {
    return store;
  }

  public ContentSum sum() {
    return sum;
  }

  /** Returns an upper bound for the heap that the next flush frees, in bytes. */
  public long unflushedBytes() {
    return Math.max(0, version - store.flushedVersion());
  }

  private MapStore.Window window() {
    return new MapStore.Window(baseVersion, pin == null ? version : pin.version(), pin != null);
  }

  /** Returns a copy of the value. */
  public Optional<byte[]> get(byte[] key) {
    var change = changes.get(key);
    return change.isEmpty()
        ? store.get(window(), key)
        : Optional.ofNullable(change.get().value()).map(byte[]::clone);
  }

  /** Puts {@code value}, or deletes the key if it is null. The map keeps both arrays. */
  public LayeredMap with(byte[] key, byte @Nullable [] value) {
    var former = changes.get(key);
    long before = former.isEmpty() ? store.hashOf(window(), key) : former.get().hash();
    if (value == null && before == ContentSum.ABSENT) {
      return this;
    }
    long next = version + key.length + (value == null ? 0 : value.length) + CHANGE_BYTES;
    var change = new Change(key, value, ContentSum.hashOf(key, value), next);
    long flushed = store.flushedVersion();
    boolean dropsFlushed = pin == null && flushed > baseVersion && flushed <= version;
    return new LayeredMap(
        store,
        (dropsFlushed ? changesAfter(flushed) : changes).updated(key, change),
        sum.replacing(before, change.hash()),
        next,
        dropsFlushed ? flushed : baseVersion,
        pin);
  }

  private TreeMap<byte[], Change> changesAfter(long flushed) {
    return changes.filter(entry -> entry._2().version() > flushed);
  }

  /** Returns copies of the entries whose keys are at least {@code from}, lazily and in order. */
  public Stream<Map.Entry<byte[], byte[]>> entriesFrom(byte[] from) {
    return StreamSupport.stream(new Merge(from), false);
  }

  /** Returns an equal map that stays readable after later flushes, until it is released. */
  public LayeredMap freeze() {
    var held = new Pin(window().newest(), new AtomicBoolean(true));
    store.pin(held.version());
    return new LayeredMap(store, changes, sum, version, baseVersion, held);
  }

  public void release() {
    if (pin != null && pin.isHeld().getAndSet(false)) {
      store.unpin(pin.version());
    }
  }

  /**
   * Makes this map the durable content of its store, atomically with {@code metadata}.
   *
   * @param attachments the changed attachments, in the order of their numbers
   */
  public void flush(byte[] metadata, List<StoreLayout.Attachment> attachments) throws IOException {
    List<Map.Entry<byte[], byte @Nullable []>> batch = new ArrayList<>();
    attachments.forEach(
        it -> batch.add(StoreLayout.change(StoreLayout.keyOfAttachment(it.number()), it.value())));
    CollectionConverters.asJava(changesAfter(store.flushedVersion()).valuesIterator())
        .forEachRemaining(change ->
            batch.add(StoreLayout.change(StoreLayout.keyOf(change.key()), change.value())));
    store.flush(version, batch, new StoreLayout.Flushed(sum, metadata));
  }

  /**
   * Merges the changes with the stored entries. It reads these in pages, so an abandoned stream
   * holds no resource of the store.
   */
  private final class Merge extends Spliterators.AbstractSpliterator<Map.Entry<byte[], byte[]>> {
    private final Iterator<Change> laterChanges;
    private Iterator<Map.Entry<byte[], byte[]>> page = Collections.emptyIterator();
    private int pageEntries = FIRST_PAGE_ENTRIES;

    /** The first key of the next page, or null after the last page. */
    private byte @Nullable [] nextPage;

    private @Nullable Change change;
    private Map.@Nullable Entry<byte[], byte[]> stored;

    Merge(byte[] from) {
      super(Long.MAX_VALUE, Spliterator.ORDERED | Spliterator.NONNULL);
      this.laterChanges = CollectionConverters.asJava(changes.valuesIteratorFrom(from));
      this.nextPage = from;
    }

    @Override
    public boolean tryAdvance(Consumer<? super Map.Entry<byte[], byte[]>> action) {
      while (true) {
        Change upper = peekChange();
        Map.Entry<byte[], byte[]> lower = peekStored();
        if (lower != null
            && (upper == null || Arrays.compareUnsigned(lower.getKey(), upper.key()) < 0)) {
          stored = null;
          action.accept(lower);
          return true;
        } else if (upper == null) {
          return false;
        }
        change = null;
        if (lower != null && Arrays.equals(lower.getKey(), upper.key())) {
          stored = null;
        }
        byte[] value = upper.value();
        if (value != null) {
          action.accept(Map.entry(upper.key().clone(), value.clone()));
          return true;
        }
      }
    }

    private @Nullable Change peekChange() {
      if (change == null && laterChanges.hasNext()) {
        change = laterChanges.next();
      }
      return change;
    }

    private Map.@Nullable Entry<byte[], byte[]> peekStored() {
      if (stored == null && !page.hasNext() && nextPage != null) {
        var entries = store.page(window(), nextPage, pageEntries);
        pageEntries = Math.min(MAX_PAGE_ENTRIES, 4 * pageEntries);
        page = entries.iterator();
        nextPage = entries.isEmpty() ? null : successorOf(entries.getLast().getKey());
      }
      if (stored == null && page.hasNext()) {
        stored = page.next();
      }
      return stored;
    }

    private static byte[] successorOf(byte[] key) {
      return Arrays.copyOf(key, key.length + 1);
    }
  }
}
