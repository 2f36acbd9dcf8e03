package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.plugin.query.FeedSources;
import io.pekkoraft.internal.store.plugin.query.QueryObserver;
import io.pekkoraft.internal.store.reader.FeedQuery;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.apache.pekko.persistence.query.Sequence;
import org.jspecify.annotations.Nullable;

/**
 * Turns the envelopes of a run's source into {@link ReceivedEnvelope}, and knows which are not
 * committed yet.
 *
 * <p>The application's source is opaque, and an envelope says neither how large it is nor whether a
 * query can resume behind it. The queries of this store inside the source say that here, and their
 * elements are matched with the envelopes by the offset.
 *
 * <p>Only the run's stream calls {@link #receive}. The other methods are thread-safe, because the
 * source may have an asynchronous boundary.
 */
final class EnvelopeTracker<O, E> implements QueryObserver {
  /** Bounds the memory if a flow drops envelopes for a long time. */
  private static final int MAX_PENDING = 4096;

  /**
   * @param createdAt in milliseconds since 1970; 0 if the source does not know it
   */
  private record Pending(long ordinal, long createdAt) {}

  /**
   * An offset that a part of a split event has, although a query can't resume behind the part.
   *
   * @param event the offset of the whole event
   * @param ofPart the very object that the first such part has
   * @param ofEarlier the very object of the element before that part, if it has the same value.
   *     Imported offsets are consecutive, so that element may be another event
   */
  private record SharedOffset(long event, Object ofPart, @Nullable Object ofEarlier) {}

  private final EnvelopeSource<O, E> source;
  private final RunSkips skips;
  private final RecordedSources sources;
  private final SourceOrder order;
  private final Function<List<Feed>, CompletionStage<List<Share>>> shares;
  private final Function<List<Feed>, CompletionStage<Map<Feed, Long>>> starts;
  private final DroppedEntries dropped;
  private final LongFunction<CompletionStage<?>> recordGap;

  // From the queries to the stream.
  private final AtomicReference<FeedSources.@Nullable Element<?>> lastDelivered =
      new AtomicReference<>();
  private final AtomicLong deliveredBytes = new AtomicLong();
  private final AtomicLong lastRead = new AtomicLong();

  private final Map<Object, SharedOffset> sharedOffsets = new ConcurrentHashMap<>();

  /** From the stream to the commits, oldest first. */
  private final Queue<Pending> pending = new ConcurrentLinkedQueue<>();

  // Ordinals. The queue does not tell whether envelopes are pending, because it may be full.
  private final AtomicLong lastAccepted = new AtomicLong(-1);
  private final AtomicLong lastCommitted = new AtomicLong(-1);

  /** The stream's own. Null before the first envelope. */
  private @Nullable ReceivedEnvelope<E> previous;

  EnvelopeTracker(
      EnvelopeSource<O, E> source,
      RunSkips skips,
      RecordedSources sources,
      SourceOrder order,
      Function<List<Feed>, CompletionStage<List<Share>>> shares,
      Function<List<Feed>, CompletionStage<Map<Feed, Long>>> starts,
      DroppedEntries dropped,
      LongFunction<CompletionStage<?>> recordGap) {
    this.recordGap = recordGap;
    this.source = source;
    this.skips = skips;
    this.sources = sources;
    this.order = order;
    this.shares = shares;
    this.starts = starts;
    this.dropped = dropped;
  }

  @Override
  public void opens(FeedQuery query) {
    sources.add(query.feeds());
    order.opens(query);
  }

  @Override
  public void starts() {
    sources.record();
  }

  @Override
  public CompletionStage<List<Share>> sharesOf(List<Feed> feeds) {
    return shares.apply(feeds);
  }

  @Override
  public CompletionStage<Map<Feed, Long>> removedTo(List<Feed> feeds) {
    return starts.apply(feeds);
  }

  @Override
  public FeedQuery follows(FeedQuery live) {
    return live;
  }

  @Override
  public void hasRead(List<Entry> chunk) {
    if (!chunk.isEmpty()) {
      var last = chunk.get(chunk.size() - 1).offset();
      lastRead.set(last);
      dropped.hasRead(last);
    }
  }

  @Override
  public CompletionStage<?> reachesGap(long start) {
    return sources.recorded().thenCompose(feeds -> recordGap.apply(start));
  }

  @Override
  public void delivers(FeedQuery query, FeedSources.Element<?> element) {
    order.delivers(query, element.entry().offset());
    var earlier = lastDelivered.getAndSet(element);
    deliveredBytes.addAndGet(element.entry().bytes());
    if (!element.isPlaceToResume()) {
      var offset = element.offset();
      var ofEarlier = earlier != null && earlier.offset().equals(offset) ? earlier.offset() : null;
      sharedOffsets.putIfAbsent(
          offset, new SharedOffset(element.entry().offset(), offset, ofEarlier));
    }
  }

  @Override
  public boolean skipsUnreadable(Entry entry, Throwable failure, boolean isListed) {
    return skips.skipsUnreadable(entry, failure, isListed);
  }

  ReceivedEnvelope<E> receive(E envelope) {
    var offset = source.offsetOf().apply(envelope);
    var repeatsOffset = previous != null && previous.offset().equals(offset);
    if (previous != null && !repeatsOffset) {
      sharedOffsets.remove(previous.offset());
    }
    // A source that buffers has gone on to later elements, so the value alone may mislead.
    var shared =
        Optional.ofNullable(sharedOffsets.get(offset)).filter(it -> it.ofEarlier() != offset);
    // If the source has copied the offset, its first envelope may still be the earlier element.
    var partOf =
        shared
            .filter(it -> it.ofEarlier() == null || it.ofPart() == offset || repeatsOffset)
            .map(SharedOffset::event);
    var entry =
        Optional.ofNullable(lastDelivered.get())
            .filter(it -> it.offset().equals(offset) && it.isPlaceToResume() == partOf.isEmpty())
            .map(FeedSources.Element::entry);
    previous =
        new ReceivedEnvelope<>(
            envelope,
            offset,
            previous == null ? 0 : previous.ordinal() + 1,
            shared.isEmpty(),
            partOf,
            deliveredBytes.getAndSet(0),
            entry);
    return previous;
  }

  /** The envelope goes on to the handler, and is pending until it or a later one is committed. */
  void accept(ReceivedEnvelope<E> received) {
    lastAccepted.set(received.ordinal());
    var oldest = pending.peek();
    if (oldest == null || received.ordinal() - oldest.ordinal() < MAX_PENDING) {
      var createdAt = source.creationTimeOf().applyAsLong(received.envelope());
      pending.add(new Pending(received.ordinal(), createdAt));
    }
  }

  /** The commits of a run come one at a time. */
  void committedUpTo(ReceivedEnvelope<E> last) {
    while (!pending.isEmpty() && pending.element().ordinal() <= last.ordinal()) {
      pending.remove();
    }
    lastCommitted.accumulateAndGet(last.ordinal(), Math::max);
  }

  /** Whether a query has read further entries, whose envelopes will probably follow at once. */
  boolean hasReadBeyond(ReceivedEnvelope<E> received) {
    return received.offset() instanceof Sequence offset && offset.value() < lastRead.get();
  }

  boolean isIdle() {
    return lastCommitted.get() >= lastAccepted.get();
  }

  /** When the oldest pending envelope was created, if there is one and its source knows that. */
  Optional<Instant> pendingSince() {
    return Optional.ofNullable(pending.peek())
        .map(Pending::createdAt)
        .filter(millis -> millis > 0)
        .map(Instant::ofEpochMilli);
  }
}
