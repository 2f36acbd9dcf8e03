package io.pekkoraft.internal.plugin.view;

import io.pekkoraft.internal.eventstore.ProjectionRequests.RowChange;
import io.pekkoraft.internal.eventstore.ProjectionRequests.RowRead;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import scala.util.control.NonFatal;

/**
 * The reads and writes of one call of a handler. They join the {@link RowBuffer} only if the call
 * succeeds and has missed no row.
 */
public final class HandlerCall<R> {
  /** An {@code Error}, so that few handlers catch it. If one does, its call is discarded anyway. */
  private static final Error NOT_LOADED =
      new Error("The row is not loaded yet. The handler will run again.", null, false, false) {};

  final Map<String, RowChange> changes = new LinkedHashMap<>();
  final Set<String> reads = new LinkedHashSet<>();
  final Set<String> missed = new LinkedHashSet<>();

  /** About what the call adds to a commit. */
  int bytes;

  private final RowBuffer<R> buffer;
  private final RowCodec<R> codec;
  private volatile @Nullable Thread caller;

  /** The handler with its envelope. */
  @FunctionalInterface
  public interface Step<R> {
    void run(HandlerCall<R> call) throws Exception;
  }

  HandlerCall(RowBuffer<R> buffer, RowCodec<R> codec) {
    this.buffer = buffer;
    this.codec = codec;
  }

  /** Returns what the handler has thrown. */
  Optional<Throwable> run(Step<R> step) {
    caller = Thread.currentThread();
    try {
      step.run(this);
      return Optional.empty();
    } catch (Throwable e) {
      if (!NonFatal.apply(e)) {
        throw new CompletionException(e); // No recovery strategy may skip an envelope for it.
      }
      return Optional.of(e);
    } finally {
      caller = null;
    }
  }

  public Optional<R> get(String key) {
    if (!read(key)) {
      throw NOT_LOADED;
    }
    return valueOf(key);
  }

  public void update(String key, R initial, UnaryOperator<R> change) {
    if (read(key) && missed.isEmpty()) {
      put(key, change.apply(valueOf(key).orElse(initial)));
    }
  }

  public void put(String key, R row) {
    requireUsable(key);
    add(codec.encode(key, row, buffer.maxBytes / 2));
  }

  public void delete(String key) {
    requireUsable(key);
    add(new RowChange(key, Optional.empty(), List.of()));
  }

  /**
   * Each read deserializes, so that a handler which modifies a row can't change the buffered one.
   */
  private Optional<R> valueOf(String key) {
    var value = changes.containsKey(key) ? changes.get(key).value() : buffer.valueOf(key);
    return value.map(payload -> codec.decode(key, payload));
  }

  /** Records a read, and returns whether the row is known. */
  private boolean read(String key) {
    requireUsable(key);
    if (changes.containsKey(key) || buffer.hasChanged(key)) {
      return true;
    }
    if (reads.add(key)) {
      grow(key, RowRead.bytesOf(key));
    }
    if (!buffer.hasLoaded(key)) {
      missed.add(key);
    }
    return buffer.hasLoaded(key);
  }

  private void add(RowChange change) {
    var replaced = changes.get(change.key());
    grow(change.key(), change.bytes() - (replaced == null ? 0 : replaced.bytes()));
    changes.put(change.key(), change);
  }

  private void grow(String key, int more) {
    bytes += more;
    if (bytes > buffer.maxBytes) {
      throw buffer.tooLarge(key);
    }
  }

  private void requireUsable(String key) {
    if (caller != Thread.currentThread()) {
      throw new IllegalStateException(
          "A transaction of view "
              + codec.view
              + " was used outside of its handler's call, so the change"
              + " would be lost. A view's handler must not be asynchronous.");
    }
    codec.requireValid(key);
  }
}
