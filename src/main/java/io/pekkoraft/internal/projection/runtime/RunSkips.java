package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.clock.ClusterClock;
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
 * What a run has skipped, until it commits the offset that passes it. A skip must be stored in
 * exactly that commit. If it were stored later, a crash could hide it. If it were stored earlier,
 * the next run could process an envelope that is on the list. Thread-safe.
 */
final class RunSkips {
  private static final Logger LOG = LoggerFactory.getLogger(RunSkips.class);

  private record AtOffset(Object offset, SkipRecord skip) {}

  private final ProjectionId id;
  private final Optional<String> order;
  private final ClusterClock clock;
  private final Consumer<InstanceProgress.Event> events;
  private final Queue<AtOffset> withOffset = new ConcurrentLinkedQueue<>();

  /** By their offsets. They have no envelope, so any later offset passes them. */
  private final Map<Long, SkipRecord> unreadable = new ConcurrentSkipListMap<>();

  /**
   * @param order the offset of the envelope that an operator lets the instance skip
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

  /** Whether the run has followed the operator's order, but not committed that yet. */
  boolean hasUnstoredOrder() {
    return withOffset.stream().anyMatch(it -> it.skip().reason() == Reason.OPERATOR);
  }

  SkipRecord skipOf(String reference, Reason reason, Throwable cause) {
    return new SkipRecord(
        id.key(), reference, reason, cause.getClass().getName(), clock.read().millis());
  }

  /** The envelope is skipped. The caller goes on to store its offset. */
  void add(ReceivedEnvelope<?> envelope, SkipRecord skip) {
    log(envelope.place(), skip);
    withOffset.add(
        new AtOffset(
            envelope.offset(), skip.withEvent(envelope.entry().map(SkipRecord.Event::of))));
  }

  /** Envelopes that can't be committed apart are skipped together. They may be of two events. */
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

  /** The instance begins behind an offset. The caller goes on to store it. */
  void addMove(Object offset) {
    var text = OffsetInspector.textOf(offset, /* showsData= */ true);
    var move = new SkipRecord(id.key(), text, Reason.MOVED, "", clock.read().millis());
    withOffset.add(new AtOffset(offset, move));
  }

  boolean has(ReceivedEnvelope<?> envelope) {
    return withOffset.stream().anyMatch(it -> it.offset().equals(envelope.offset()));
  }

  /** See {@link io.pekkoraft.internal.store.plugin.query.QueryObserver#skipsUnreadable}. */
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
        "{} skips the envelope at {}, as its {} says.",
        id,
        place,
        switch (skip.reason()) {
          case STRATEGY -> "recovery strategy";
          case SETTING -> "setting skip-unreadable";
          case OPERATOR, MOVED -> "operator";
        });
  }

  /** The skips that belong into the commit of these offsets. */
  List<SkipRecord> passedBy(List<Object> offsets) {
    if (withOffset.isEmpty() && unreadable.isEmpty()) {
      return List.of();
    }
    // The application may have turned the offsets into a type of its own. Then a skip is stored
    // with the next commit, which is never too late.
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
