package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/**
 * A {@link ReadHandle} that shows the data of another handle as if some additional changes had been
 * applied. The changes are kept in memory and are never stored. Not thread-safe.
 *
 * <p>For example, an update of a view (the read model that a projection fills) is applied in
 * several steps if it is too large for one Raft command. An export that finds such an update half
 * applied uses this class to read the view as it will be after the last step.
 */
public final class OverlayHandle implements ReadHandle {
  private final ReadHandle stored;

  /**
   * The changed keys and their new values. An empty {@code Optional} means that the key is deleted.
   */
  private final NavigableMap<byte[], Optional<byte[]>> changes =
      new TreeMap<>(Arrays::compareUnsigned);

  public OverlayHandle(ReadHandle stored) {
    this.stored = stored;
  }

  public void write(Mutations batch) {
    batch.forEach(
        (key, value) -> changes.put(key, Optional.of(value)),
        key -> changes.put(key, Optional.empty()));
  }

  @Override
  public long lastBatch() {
    return stored.lastBatch();
  }

  @Override
  public Optional<byte[]> get(byte[] key) {
    return changes.containsKey(key) ? changes.get(key) : stored.get(key);
  }

  @Override
  public void scan(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
    var merge = new Merge(new TreeMap<>(changes.subMap(from, true, to, false)), visitor);
    stored.scan(from, to, merge::visit);
    merge.visitChangesTo(to);
  }

  @Override
  public void scanBackward(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
    var rest = new TreeMap<>(changes.subMap(from, true, to, false)).descendingMap();
    var merge = new Merge(rest, visitor);
    stored.scanBackward(from, to, merge::visit);
    merge.visitChangesTo(from);
  }

  /**
   * Merges the in-memory changes into a scan of the stored keys, so that the visitor receives all
   * keys in scan order.
   */
  private final class Merge {
    private final NavigableMap<byte[], Optional<byte[]>> rest;
    private final BiPredicate<byte[], byte[]> visitor;
    private boolean goesOn = true;

    Merge(NavigableMap<byte[], Optional<byte[]>> rest, BiPredicate<byte[], byte[]> visitor) {
      this.rest = rest;
      this.visitor = visitor;
    }

    boolean visit(byte[] key, byte[] value) {
      visitChangesTo(key);
      goesOn = goesOn && (changes.containsKey(key) || visitor.test(key, value));
      return goesOn;
    }

    void visitChangesTo(byte[] last) {
      while (goesOn && rest.floorKey(last) != null) {
        var change = rest.pollFirstEntry();
        goesOn = change.getValue().map(value -> visitor.test(change.getKey(), value)).orElse(true);
      }
    }
  }
}
