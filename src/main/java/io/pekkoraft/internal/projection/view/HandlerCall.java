package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RangeRead;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowRead;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.projection.view.LoadedRows.Misses;
import io.pekkoraft.internal.projection.view.LoadedRows.Range;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SizeLimit;
import java.util.Collection;
import java.util.HashSet;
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

  private final Mode mode;

  /**
   * The keys whose puts were left out, because the call is discarded anyway. A read that might
   * depend on them ends it, or a handler that loops until it sees its own change would never end.
   */
  private final Set<String> leftOut = new HashSet<>();

  private long readBytes;
  private volatile @Nullable Thread caller;

  /** It is no failure of the handler, even if the handler catches it. */
  private @Nullable Throwable storeFailure;

  /** The call fails with it even if the handler catches it, or half a change would be committed. */
  private @Nullable RuntimeException overflow;

  /** What a call does about rows that are not loaded. */
  enum Mode {
    /** It records them, and is discarded. */
    RECORD,
    /** The same, but it is discarded in any case. */
    TRIAL,
    /** It waits for them. */
    WAIT
  }

  /** The handler with its envelope. */
  @FunctionalInterface
  public interface Step {
    void run(HandlerCall call) throws Exception;
  }

  HandlerCall(RowBuffer buffer, Mode mode) {
    this.buffer = buffer;
    this.codec = buffer.codec;
    this.loaded = buffer.loaded;
    this.mode = mode;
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
    return overflow == null ? thrown : Optional.of(overflow);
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
      if (leftOut.contains(key)) {
        areKnown = false;
      } else if (!isChanged(key)) {
        readBytes += reads.add(key) ? RowRead.bytesOf(key) : 0;
        if (!loaded.has(key)) {
          missed.keys.add(key);
          areKnown = false;
        }
      }
    }
    requireRoom();
    return areKnown || mode == Mode.WAIT && awaitMissed();
  }

  /** Of a row that is known. */
  Optional<Payload> valueOf(String key) {
    if (changes.has(key)) {
      return changes.valueOf(key);
    }
    return buffer.changes.has(key) ? buffer.changes.valueOf(key) : loaded.get(key).value();
  }

  /**
   * Of a row that a query has found. A lookup may have loaded another revision of it, which the
   * validation of the range would not cover.
   */
  Optional<Payload> valueOf(MatchedRow match) {
    return isChanged(match.key()) ? valueOf(match.key()) : match.value();
  }

  /** Records the read of a range, and returns its first rows; empty if they are not known. */
  Optional<List<MatchedRow>> find(RowRange range, Detail detail, int limit) {
    var stored = loaded.rangeOf(range, detail);
    readBytes += ranges.add(stored) ? new RangeRead(range, Optional.empty(), 0, 0).bytes() : 0;
    requireRoom();
    while (true) {
      var found = merge(stored, range, limit);
      if (stored.isComplete() || found.size() == limit) {
        return Optional.of(found).filter(it -> leftOut.isEmpty());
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
  private List<MatchedRow> merge(Range stored, RowRange range, int limit) {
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
      while (mode == Mode.WAIT && storeFailure == null && loaded.lacks(missed)) {
        CompletionStages.await(loaded.fetch(missed)).run();
      }
    } catch (RuntimeException e) {
      storeFailure = e;
    }
    return !hasMissed();
  }

  /** Returns false if the call will be discarded. It then spares itself the put of this key. */
  boolean mayPut(String key) {
    var isDiscarded = mode == Mode.TRIAL || hasMissed();
    if (isDiscarded) {
      readBytes += leftOut.add(key) ? RowRead.bytesOf(key) : 0;
      requireRoom();
    }
    return !isDiscarded;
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
      overflow = buffer.tooLarge();
      throw overflow;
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
