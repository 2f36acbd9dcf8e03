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
 * Wraps each envelope from the source of a {@link ProjectionRun} (one execution of a projection
 * instance) in a {@link ReceivedEnvelope}, and tracks which envelopes are <em>pending</em>, that
 * is, accepted for the handler but not yet committed. An at-most-once projection commits an
 * envelope before it calls the handler, so there the envelope remains pending until it has been
 * handled.
 *
 * <p>The run needs to know how large an envelope is, and whether a query can resume directly after
 * it. A query may be unable to do so if an event adapter has split one event into several
 * <em>parts</em> (see {@link SharedOffset}). An envelope contains neither fact, and the
 * application's source is opaque. The event store's queries inside the source therefore normally
 * notify this class of each <em>element</em>, which is a value that a query emits and from which
 * the source makes an envelope. This class matches the elements with the envelopes by their
 * offsets.
 *
 * <p>Only the run's stream calls {@link #receive}. The other methods are thread-safe, because the
 * source may contain an asynchronous boundary.
 */
final class EnvelopeTracker<O, E> implements QueryObserver {
  /**
   * The maximum number of pending envelopes that are tracked individually. It bounds the memory
   * usage if a handler that is a stream {@code Flow} drops envelopes for a long time, so that
   * nothing is committed.
   */
  private static final int MAX_PENDING = 4096;

  /**
   * A pending envelope.
   *
   * @param ordinal the number of envelopes that the run received before this envelope
   * @param createdAt the creation time of the envelope in milliseconds since 1970, or 0 if the
   *     source does not provide it
   */
  private record Pending(long ordinal, long createdAt) {}

  /**
   * Describes an offset that several elements may share, so that a query cannot resume exactly
   * after it.
   *
   * <p>The last part of a split event has the event's offset, E. The store leaves the three offsets
   * below E unused, so that the earlier parts can have offsets of their own: E-3, E-2 and E-1, in
   * that order (see {@code Offsets.ofPart}). There are two cases in which a part has no offset of
   * its own, and gets E-1:
   *
   * <ul>
   *   <li>The event has more than four parts. All parts from the fourth to the second-to-last then
   *       get E-1, which is the offset of the third part.
   *   <li>The event has kept its offset from another journal, which left no offsets unused. All
   *       parts except the last then get E-1. For example, if such an event at offset 100 is split
   *       in two, its first part gets 99, which may also be the offset of the previous event.
   * </ul>
   *
   * The offset objects are kept so that elements with equal offsets can be told apart by identity.
   *
   * @param event the offset of the whole event, E
   * @param ofPart the offset object of the first part that has no offset of its own
   * @param ofEarlier the offset object of the element directly before that part if the two offsets
   *     are equal, and otherwise null. In the example, that element is the event at 99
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

  // The following fields pass information from the queries to the run's stream.
  private final AtomicReference<FeedSources.@Nullable Element<?>> lastDelivered =
      new AtomicReference<>();
  private final AtomicLong deliveredBytes = new AtomicLong();
  private final AtomicLong lastRead = new AtomicLong();

  private final Map<Object, SharedOffset> sharedOffsets = new ConcurrentHashMap<>();

  /**
   * The pending envelopes that are tracked individually (see {@link #MAX_PENDING}), oldest first.
   * The run's stream adds them, and {@link #committedUpTo} removes them.
   */
  private final Queue<Pending> pending = new ConcurrentLinkedQueue<>();

  // The ordinals of the last accepted envelope and of the last envelope passed to committedUpTo.
  // The queue alone does not show whether envelopes are pending, because it omits envelopes while
  // it is full.
  private final AtomicLong lastAccepted = new AtomicLong(-1);
  private final AtomicLong lastCommitted = new AtomicLong(-1);

  /**
   * The last envelope that was received, or null before the first envelope. Only the run's stream
   * accesses this field.
   */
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
    // Find out whether the envelope is a part without an offset of its own. An entry in
    // sharedOffsets does not prove that. If the source buffers elements, the query may already have
    // reported such a part while this envelope is still the previous element, which can have an
    // equal offset. Recognize the previous element by the identity of its offset object, ofEarlier.
    var shared =
        Optional.ofNullable(sharedOffsets.get(offset)).filter(it -> it.ofEarlier() != offset);
    // If the source has copied the offset object, it is identical to neither ofEarlier nor ofPart.
    // Unless ofEarlier is null, the first envelope with this offset could then be either the
    // previous element or the part, so leave partOf empty for it.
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

  /**
   * Records that an envelope is passed on to the handler. The envelope is pending until it or a
   * later envelope is passed to {@link #committedUpTo}.
   */
  void accept(ReceivedEnvelope<E> received) {
    lastAccepted.set(received.ordinal());
    var oldest = pending.peek();
    if (oldest == null || received.ordinal() - oldest.ordinal() < MAX_PENDING) {
      var createdAt = source.creationTimeOf().applyAsLong(received.envelope());
      pending.add(new Pending(received.ordinal(), createdAt));
    }
  }

  /**
   * Records that all envelopes up to and including {@code last} have been committed. Calls do not
   * overlap, because a run makes one commit at a time.
   */
  void committedUpTo(ReceivedEnvelope<E> last) {
    while (!pending.isEmpty() && pending.element().ordinal() <= last.ordinal()) {
      pending.remove();
    }
    lastCommitted.accumulateAndGet(last.ordinal(), Math::max);
  }

  /**
   * Returns true if the envelope's offset is a {@link Sequence} and the latest read of a live query
   * has returned stored events or durable states beyond it, so that further envelopes will probably
   * follow immediately.
   */
  boolean hasReadBeyond(ReceivedEnvelope<E> received) {
    return received.offset() instanceof Sequence offset && offset.value() < lastRead.get();
  }

  boolean isIdle() {
    return lastCommitted.get() >= lastAccepted.get();
  }

  /**
   * Returns the creation time of the oldest pending envelope that is tracked individually (see
   * {@link #MAX_PENDING}), or empty if there is none or the source does not provide that time.
   */
  Optional<Instant> pendingSince() {
    return Optional.ofNullable(pending.peek())
        .map(Pending::createdAt)
        .filter(millis -> millis > 0)
        .map(Instant::ofEpochMilli);
  }
}
