package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.SkipRecord.Reason;
import io.pekkoraft.internal.projection.view.OffsetInspector;
import io.pekkoraft.internal.store.FeedPage.Entry;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.projection.ProjectionId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the records of the envelopes that a {@link ProjectionRun} (one execution of a projection
 * instance) has skipped, until the run commits an offset that passes those envelopes.
 *
 * <p>The event store keeps a list of skipped envelopes for operators. A record is normally added to
 * that list in the same commit as the offset. If the record were stored later, a crash in between
 * would hide the skip. If it were stored earlier, the next run could process an envelope that is
 * listed as skipped.
 *
 * <p>An envelope can be skipped because of the recovery strategy, because of the setting {@code
 * skip-unreadable}, or because an operator has requested it. The identifiers in this class call an
 * operator's request an <em>order</em>. This class is thread-safe.
 */
final class RunSkips {
  private static final Logger LOG = LoggerFactory.getLogger(RunSkips.class);

  private record AtOffset(Object offset, SkipRecord skip) {}

  private final ProjectionId id;
  private final Optional<String> order;
  private final ClusterClock clock;
  private final Consumer<InstanceProgress.Event> events;
  private final Queue<AtOffset> withOffset = new ConcurrentLinkedQueue<>();

  /**
   * The skips of stored entries (events or durable states) that could not be deserialized, by the
   * offset of the entry. Such an entry never becomes an envelope, so the commit of any later offset
   * stores its skip.
   */
  private final Map<Long, SkipRecord> unreadable = new ConcurrentSkipListMap<>();

  /**
   * Creates an empty set of skips for a new run.
   *
   * @param order the offset of the envelope that an operator has allowed the instance to skip, or
   *     empty if there is no such request
   */
  RunSkips(
      ProjectionId id,
      Optional<String> order,
      ClusterClock clock,
      Consumer<InstanceProgress.Event> events) {
    this.id = id;
    this.order = order;
    this.clock = clock;
    this.events = events;
  }

  boolean isOrdered(ReceivedEnvelope<?> envelope) {
    return order.isPresent() && order.get().equals(envelope.reference());
  }

  /**
   * Returns true if the run has received an envelope and skipped it at an operator's request, but
   * has not committed the skip yet.
   */
  boolean hasUnstoredOrder() {
    return withOffset.stream().anyMatch(it -> it.skip().reason() == Reason.OPERATOR);
  }

  SkipRecord skipOf(String reference, Reason reason, Throwable cause) {
    return new SkipRecord(
        id.key(), reference, reason, cause.getClass().getName(), clock.read().millis());
  }

  /**
   * Logs and records that an envelope is skipped. The caller must then store the envelope's offset.
   */
  void add(ReceivedEnvelope<?> envelope, SkipRecord skip) {
    log(envelope.place(), skip);
    withOffset.add(
        new AtOffset(
            envelope.offset(), skip.withEvent(envelope.entry().map(SkipRecord.Event::of))));
  }

  /**
   * Records that all the given envelopes are skipped, because they cannot be committed separately.
   * An event adapter may split one event into parts, and a source cannot always resume after a
   * part. If the source has filtered out the last part, the envelopes may belong to several events.
   *
   * <p>One record is therefore added for each distinct {@link ReceivedEnvelope#reference}, the text
   * that identifies an event in the store's list of skipped envelopes.
   */
  void addEach(List<? extends ReceivedEnvelope<?>> envelopes, SkipRecord skip) {
    var references = new HashSet<String>();
    for (var envelope : envelopes) {
      var reference = envelope.reference();
      if (references.add(reference)) {
        add(
            envelope,
            new SkipRecord(skip.instance(), reference, skip.reason(), skip.cause(), skip.at()));
      }
    }
  }

  /**
   * Records that the instance's offset is moved from the beginning of its source to the given
   * initial offset, so that the instance does not process the earlier events. The record shows
   * operators that these events are missing. The caller must then store the offset.
   */
  void addMove(Object offset) {
    var text = OffsetInspector.textOf(offset, /* showsData= */ true);
    var move = new SkipRecord(id.key(), text, Reason.MOVED, "", clock.read().millis());
    withOffset.add(new AtOffset(offset, move));
  }

  boolean has(ReceivedEnvelope<?> envelope) {
    return withOffset.stream().anyMatch(it -> it.offset().equals(envelope.offset()));
  }

  /**
   * Decides whether a stored event or durable state that cannot be deserialized is skipped. If an
   * operator has requested the skip, or {@code isListed} is true, this method records the skip and
   * returns true. Otherwise it reports the failure to the instance's actor and returns false. See
   * {@link io.pekkoraft.internal.store.plugin.query.QueryObserver#skipsUnreadable}.
   *
   * @param isListed true if the setting {@code skip-unreadable} lists the entry
   */
  boolean skipsUnreadable(Entry entry, Throwable failure, boolean isListed) {
    var reference = Long.toString(entry.offset());
    var place = ReceivedEnvelope.placeOf(reference, Optional.of(entry));
    var isOrdered = order.equals(Optional.of(reference));
    if (!isOrdered && !isListed) {
      events.accept(new InstanceProgress.EnvelopeFailed(failure, place, reference, true));
      return false;
    }
    var skip =
        skipOf(reference, isOrdered ? Reason.OPERATOR : Reason.SETTING, failure.getCause())
            .withEvent(Optional.of(SkipRecord.Event.of(entry)));
    if (unreadable.putIfAbsent(entry.offset(), skip) == null) {
      log(place, skip);
    }
    return true;
  }

  private void log(String place, SkipRecord skip) {
    LOG.warn(
        "{} skips the envelope at {}, as requested by its {}.",
        PrintableText.line(id.toString()),
        place,
        switch (skip.reason()) {
          case STRATEGY -> "recovery strategy";
          case SETTING -> "setting skip-unreadable";
          case OPERATOR, MOVED -> "operator";
        });
  }

  /** Returns the skips that must be stored in the same commit as the given offsets. */
  List<SkipRecord> passedBy(List<Object> offsets) {
    if (withOffset.isEmpty() && unreadable.isEmpty()) {
      return List.of();
    }
    // The application may have converted the offsets to a type of its own, which cannot be compared
    // with the offset of an unreadable entry. In that case store the skip with the next commit,
    // which may be too early, but is never later than the commit that passes the entry.
    var reached =
        offsets.stream()
            .mapToLong(it -> it instanceof Sequence number ? number.value() : Long.MAX_VALUE)
            .max()
            .orElse(0);
    return Stream.concat(
            withOffset.stream().filter(it -> offsets.contains(it.offset())).map(AtOffset::skip),
            unreadable.entrySet().stream()
                .filter(it -> it.getKey() <= reached)
                .map(Map.Entry::getValue))
        .toList();
  }

  void stored(List<SkipRecord> skips) {
    withOffset.removeIf(it -> skips.contains(it.skip()));
    unreadable.values().removeAll(skips);
  }
}
