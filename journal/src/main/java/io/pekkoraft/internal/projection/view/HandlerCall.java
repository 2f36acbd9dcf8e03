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
 * Records the reads and writes of one call of the projection handler that fills a view (a read
 * model in the event store), by the {@linkplain io.pekkoraft.internal.projection.state.RowKeys
 * stored keys} of the rows. The handler accesses this object through a {@link TableCall}.
 *
 * <p>A call <em>misses</em> a row or a range of rows if it reads data that has not been loaded from
 * the store yet. Such a call is normally discarded, and repeated after the data has been loaded
 * (see {@link RowBuffer}). The changes of a call are added to the {@link RowBuffer} only if the
 * call succeeds and has obtained all the data that it needs.
 */
public final class HandlerCall {
  /**
   * Aborts a handler call that needs a row that is not loaded. It is an {@code Error} so that few
   * handlers catch it. If a handler does catch it, the call is still discarded.
   */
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
   * The keys whose puts were ignored because the call will be discarded anyway. A later read that
   * returns data to the handler aborts the call if it might depend on such a put. If the read
   * returned the old value instead, a handler that loops until it sees its own change would never
   * return.
   */
  private final Set<String> leftOut = new HashSet<>();

  private long readBytes;
  private volatile @Nullable Thread caller;

  /**
   * The failure of a request to the store during this call, or null. Such a failure fails the
   * transaction even if the handler catches the resulting error. It is not reported as a failure of
   * the handler, so the projection's recovery strategy cannot skip the envelope because of it.
   */
  private @Nullable Throwable storeFailure;

  /**
   * The exception that was thrown because the call's reads and changes exceeded {@link
   * SizeLimit#VIEW_CHANGE}, or null. The call fails with this exception even if the handler catches
   * it, because otherwise a partial change would be committed.
   */
  private @Nullable RuntimeException overflow;

  /** Determines what a call does when it reads rows that are not loaded. */
  enum Mode {
    /** The call records which rows it has missed, and is discarded if it has missed any. */
    RECORD,
    /**
     * The call records which rows it has missed, and is always discarded. Its only purpose is to
     * find out which rows to load.
     */
    TRIAL,
    /** The call blocks until the rows have been loaded. */
    WAIT
  }

  /**
   * One unit of work in a transaction: the application's handler, bound to the envelope or
   * envelopes that it processes.
   */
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

  /**
   * Runs the step, and returns the exception with which it failed, or empty if it succeeded. A
   * fatal error or a failure of the store is thrown instead of being returned.
   */
  Optional<Throwable> run(Step step) {
    var thrown = Optional.<Throwable>empty();
    caller = Thread.currentThread();
    try {
      step.run(this);
    } catch (Throwable e) {
      if (!NonFatal.apply(e)) {
        // Throw a fatal error instead of returning it, so that no recovery strategy can skip the
        // envelope because of it.
        throw new CompletionException(e);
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

  /** Returns the approximate number of bytes that the call's reads and changes add to a commit. */
  long bytes() {
    return readBytes + changes.bytes();
  }

  boolean hasMissed() {
    return missed.size() > 0;
  }

  /** Aborts the handler call unless the data that it needs now is loaded. */
  static void requireLoaded(boolean isLoaded) {
    if (!isLoaded) {
      throw NOT_LOADED;
    }
  }

  /**
   * Records that the call reads the given rows, and returns true if all their values are available.
   * In the mode {@code WAIT}, missing rows are loaded first.
   */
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

  /**
   * Returns the value of a row, including uncommitted changes, or empty if the row does not exist.
   * The row must have been loaded or changed.
   */
  Optional<Payload> valueOf(String key) {
    if (changes.has(key)) {
      return changes.valueOf(key);
    }
    return buffer.changes.has(key) ? buffer.changes.valueOf(key) : loaded.get(key).value();
  }

  /**
   * Returns the value of a row that a query has found, including uncommitted changes.
   *
   * <p>For an unchanged row, the value must come from the query, even if a lookup by key has loaded
   * another revision of the row. The reason is that the store checks at commit time whether the
   * query's result is still current. That check covers only the revision that the query has found.
   */
  Optional<Payload> valueOf(MatchedRow match) {
    return isChanged(match.key()) ? valueOf(match.key()) : match.value();
  }

  /**
   * Records that the call reads a range, and returns the first {@code limit} rows of the range,
   * including uncommitted changes. Returns an empty {@code Optional} if the result is not available
   * in this call, for example because rows must be loaded first.
   */
  Optional<List<MatchedRow>> find(RowRange range, Detail detail, int limit) {
    var stored = loaded.rangeOf(range, detail);
    readBytes += ranges.add(stored) ? new RangeRead(range, Optional.empty(), 0, 0).bytes() : 0;
    requireRoom();
    while (true) {
      var found = merge(stored, range, limit);
      if (stored.isComplete() || found.size() == limit) {
        return Optional.of(found).filter(it -> leftOut.isEmpty());
      }
      // Ask for at least twice as many stored rows as are loaded now, because uncommitted changes
      // may have deleted or moved any number of the stored rows.
      long has = stored.matches.size();
      missed.add(
          stored, (int) Math.min(Integer.MAX_VALUE, has + Math.max(has, limit - found.size())));
      if (!awaitMissed()) {
        return Optional.empty();
      }
    }
  }

  /**
   * Merges the loaded rows of a range with the uncommitted changes. A changed row replaces the
   * stored row, and appears at the position that its new value gives it.
   */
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

  /**
   * In the mode {@code WAIT}, blocks while the missed rows and ranges are loaded. Returns true if
   * nothing is missing any more.
   */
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

  /**
   * Returns true if the put of the given key must be performed. Returns false if it is already
   * known that the call will be discarded, in which case the caller omits the put and this method
   * only remembers the key.
   */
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
