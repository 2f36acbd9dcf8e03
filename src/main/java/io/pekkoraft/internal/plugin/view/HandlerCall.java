package io.pekkoraft.internal.plugin.view;

import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Detail;
import io.pekkoraft.internal.eventstore.ProjectionRequests.RangeRead;
import io.pekkoraft.internal.eventstore.ProjectionRequests.RowChange;
import io.pekkoraft.internal.eventstore.ProjectionRequests.RowRead;
import io.pekkoraft.internal.eventstore.RowRange;
import io.pekkoraft.internal.eventstore.SizeLimit;
import io.pekkoraft.internal.plugin.view.LoadedRows.Misses;
import io.pekkoraft.internal.plugin.view.LoadedRows.Range;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import scala.util.control.NonFatal;

/**
 * The reads and writes of one call of a handler, by stored keys. They join the {@link RowBuffer}
 * only if the call succeeds and has missed no row. {@link TableCall} has the handler's view of it.
 */
public final class HandlerCall {
  /** An {@code Error}, so that few handlers catch it. If one does, its call is discarded anyway. */
  private static final Error NOT_LOADED =
      new Error("The row is not loaded yet. The handler will run again.", null, false, false) {};

  final RowChanges changes = new RowChanges();
  final Set<String> reads = new LinkedHashSet<>();
  final Set<Range> ranges = new LinkedHashSet<>();
  final Misses missed = new Misses();
  final ViewCodec codec;

  private final RowBuffer buffer;
  private final LoadedRows loaded;

  /** Whether the call waits for what it misses, instead of being discarded. */
  private final boolean waits;

  private long readBytes;
  private volatile @Nullable Thread caller;

  /** It is no failure of the handler, even if the handler catches it. */
  private @Nullable Throwable storeFailure;

  /** The handler with its envelope. */
  @FunctionalInterface
  public interface Step {
    void run(HandlerCall call) throws Exception;
  }

  HandlerCall(RowBuffer buffer, boolean waits) {
    this.buffer = buffer;
    this.codec = buffer.codec;
    this.loaded = buffer.loaded;
    this.waits = waits;
  }

  /** Returns what the handler has thrown. */
  Optional<Throwable> run(Step step) {
    var thrown = Optional.<Throwable>empty();
    caller = Thread.currentThread();
    try {
      step.run(this);
    } catch (Throwable e) {
      if (!NonFatal.apply(e)) {
        throw new CompletionException(e); // No recovery strategy may skip an envelope for it.
      }
      thrown = Optional.of(e);
    } finally {
      caller = null;
    }
    if (storeFailure != null) {
      throw new CompletionException(storeFailure);
    }
    return thrown;
  }

  /** About what the call adds to a commit. */
  long bytes() {
    return readBytes + changes.bytes();
  }

  boolean hasMissed() {
    return missed.size() > 0;
  }

  /** Ends the call unless a read that it needs now has succeeded. */
  static void requireLoaded(boolean isLoaded) {
    if (!isLoaded) {
      throw NOT_LOADED;
    }
  }

  /** Records the reads of rows, and returns whether all of them are known. */
  boolean read(Collection<String> keys) {
    var areKnown = true;
    for (var key : keys) {
      if (!isChanged(key)) {
        readBytes += reads.add(key) ? RowRead.bytesOf(key) : 0;
        if (!loaded.has(key)) {
          missed.keys.add(key);
          areKnown = false;
        }
      }
    }
    requireRoom();
    return areKnown || awaitMissed();
  }

  /** Of a row that is known. */
  Optional<Payload> valueOf(String key) {
    if (changes.has(key)) {
      return changes.valueOf(key);
    }
    return buffer.changes.has(key) ? buffer.changes.valueOf(key) : loaded.get(key).value();
  }

  /** Records the read of a range, and returns its first rows; empty if they are not known. */
  Optional<List<Match>> find(RowRange range, Detail detail, int limit) {
    var stored = loaded.rangeOf(range, detail);
    readBytes += ranges.add(stored) ? new RangeRead(range, Optional.empty(), 0, 0).bytes() : 0;
    requireRoom();
    while (true) {
      var found = merge(stored, range, limit);
      if (stored.isComplete() || found.size() == limit) {
        return Optional.of(found);
      }
      // Changes may hide any number of stored rows, so their number at least doubles.
      long has = stored.matches.size();
      missed.add(
          stored, (int) Math.min(Integer.MAX_VALUE, has + Math.max(has, limit - found.size())));
      if (!awaitMissed()) {
        return Optional.empty();
      }
    }
  }

  /** A changed row takes the place of the stored one, wherever its new value puts it. */
  private List<Match> merge(Range stored, RowRange range, int limit) {
    var found = changes.find(range, limit, key -> false);
    found.addAll(buffer.changes.find(range, limit, changes::has));
    found.removeIf(match -> !stored.reaches(match.position()));
    stored.matches.stream().filter(it -> !isChanged(it.key())).limit(limit).forEach(found::add);
    found.sort((one, other) -> range.compare(one.position(), other.position()));
    return found.subList(0, Math.min(limit, found.size()));
  }

  private boolean isChanged(String key) {
    return changes.has(key) || buffer.changes.has(key);
  }

  /** Returns whether all that the call has missed is loaded now. */
  private boolean awaitMissed() {
    try {
      while (waits && storeFailure == null && loaded.lacks(missed)) {
        Stages.await(loaded.fetch(missed)).run();
      }
    } catch (RuntimeException e) {
      storeFailure = e;
    }
    return !hasMissed();
  }

  <R> void put(RowCodec<R> table, String key, R row) {
    changes.put(table.encode(key, row, buffer.maxBytes));
    requireRoom();
  }

  void delete(String key) {
    changes.put(new RowChange(key, Optional.empty(), List.of()));
    requireRoom();
  }

  private void requireRoom() {
    if (bytes() > SizeLimit.VIEW_CHANGE.bytes()) {
      throw buffer.tooLarge();
    }
  }

  void requireUsable() {
    if (caller != Thread.currentThread()) {
      throw new IllegalStateException(
          "A transaction of view "
              + codec.view
              + " was used outside of its handler's call, so the change"
              + " would be lost. A view's handler must not be asynchronous.");
    }
  }
}
