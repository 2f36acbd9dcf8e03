package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.plugin.PluginStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.projection.MergeableOffset;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Tracks the offsets of one {@link ProjectionRun} (one execution of a projection instance): the
 * stored offsets as the run last read or wrote them, and the latest offsets that its source has
 * delivered. Each stored offset has a <em>revision</em>, which increases with each write of that
 * offset. The run's next commit is normally based on the known revisions, so that the store can
 * reject the commit if another run has changed one of its offsets in the meantime.
 *
 * <p>A source with a {@link MergeableOffset}, such as Kafka's, has a separate offset for each
 * partition, and partitions move between the instances while they are running. After such a
 * rebalance, the source may deliver a partition from its beginning, or from an outdated offset that
 * another instance has since moved past. The source then repeats envelopes that have already been
 * processed. The revisions do not prevent a second commit for them, because this run may already
 * know the latest revision. The run therefore normally drops envelopes whose offsets are numbers
 * and are not beyond the <em>position</em> of their partition. The position starts at the stored
 * offset, and moves when the run accepts an envelope or adopts a newer stored offset.
 *
 * <p>This class is thread-safe. It uses a monitor instead of an actor, because the stream, its
 * commits and the source's own threads all need synchronous results. The monitor is held while the
 * application's serializer runs, which may block. The {@link InstanceActor} must not block, and
 * therefore never takes the monitor.
 */
final class KnownOffsets {
  private static final Logger LOG = LoggerFactory.getLogger(KnownOffsets.class);

  private static final int REMEMBERED_JUMPS = 256;

  private record Name(String key, boolean isOfPartition) {
    static Name of(StoredOffset offset) {
      return new Name(offset.key(), offset.isOfPartition());
    }
  }

  private final Function<Object, Payload> encoder;
  private final Function<Payload, Object> decoder;
  private final Name own;
  private final boolean isExact;
  private final Map<Name, StoredOffset> stored = new LinkedHashMap<>();

  /**
   * The latest offsets that the source has delivered, which may not be committed yet. A source may
   * request its start offset again, as Kafka's source does after a rebalance. The source must then
   * continue after these offsets, because otherwise the projection's handler could receive the
   * buffered envelopes twice.
   */
  private final Map<Name, Object> received = new LinkedHashMap<>();

  /**
   * The highest revision of each offset that has been read from the store. Reads may complete out
   * of order, so a result with a lower revision is ignored.
   */
  private final Map<Name, Long> revisionsRead = new HashMap<>();

  /**
   * The partitions whose last envelope was dropped as a redelivery. The set ensures that each
   * series of redeliveries is logged only once.
   */
  private final Set<Name> replaying = new HashSet<>();

  /**
   * For each partition, the most recent ranges of offsets that the source has jumped over. A jump
   * is harmless if the offsets in the range never arrive, for example because Kafka's log
   * compaction has removed their records. If one of them does arrive later, the source has
   * reordered its envelopes, which {@link #wasOvertaken} detects. The inner map has the exclusive
   * end of a range as its key, and the exclusive start as its value.
   */
  private final Map<Name, TreeMap<Long, Long>> jumps = new HashMap<>();

  private record Delivery(Map<Name, Object> offsets, Object envelope, boolean isNew) {}

  private @Nullable Delivery lastDelivery;

  /**
   * Creates an object that knows no offsets yet.
   *
   * @param store serializes and deserializes the offsets
   * @param key the key of the instance's {@code ProjectionId}
   * @param isExact false if an envelope may be processed more than once. The offset of a partition
   *     is then committed without the check of its revision, so the partition can move to another
   *     instance without causing a rejected commit and a restart
   */
  KnownOffsets(PluginStore store, String key, boolean isExact) {
    this(
        it -> CompletionStages.await(store.encode(it)),
        it -> CompletionStages.await(store.decode(it)),
        key,
        isExact);
  }

  KnownOffsets(
      Function<Object, Payload> encoder,
      Function<Payload, Object> decoder,
      String key,
      boolean isExact) {
    this.encoder = encoder;
    this.decoder = decoder;
    this.own = new Name(key, false);
    this.isExact = isExact;
  }

  synchronized void learn(ProjectionState state) {
    state.offsets().forEach(this::put);
    state.offsets().forEach(it -> revisionsRead.put(Name.of(it), it.revision()));
  }

  /**
   * Updates the offsets of partitions from the stored state. Other instances may have advanced the
   * partitions that this run is about to take over or to get back in a rebalance.
   *
   * @throws IllegalStateException if the stored offset of a partition has changed, and the new
   *     value was not written by a run but, for example, by an operator. The run must then restart,
   *     because the source might not continue from the new offset by itself
   */
  synchronized void learnPartitions(ProjectionState state) {
    for (var offset : state.offsets()) {
      var name = Name.of(offset);
      if (name.isOfPartition() && offset.revision() > revisionsRead.getOrDefault(name, 0L)) {
        if (offset.run() == 0) {
          throw new IllegalStateException(
              "The offset of partition "
                  + PrintableText.line(name.key())
                  + " was set by an operator, so the instance restarts from the new offset.");
        }
        revisionsRead.put(name, offset.revision());
        if (mayAdopt(name, offset.value().map(decoder).orElse(null))) {
          put(offset);
          received.remove(name);
        }
      }
    }
  }

  /**
   * Returns true if this run may replace its known offset of a partition with an offset that it has
   * read from the store.
   *
   * <p>This run may have received envelopes that it has not committed yet, and another run may
   * already have committed the same envelopes. This run must then keep the old revision, so that
   * the store rejects its commit. That is not necessary if envelopes may be processed more than
   * once.
   */
  private boolean mayAdopt(Name name, @Nullable Object offset) {
    var last = received.get(name);
    if (last == null) {
      return !isBefore(offset, storedValue(name));
    }
    var isCommitted = last.equals(storedValue(name));
    return isBefore(last, offset) && (isCommitted || !isExact);
  }

  synchronized List<StoredOffset> all() {
    return List.copyOf(stored.values());
  }

  synchronized void put(StoredOffset offset) {
    stored.put(Name.of(offset), offset);
  }

  /** Records the offset of an envelope from a source that has no partitions. */
  synchronized void receive(Object offset) {
    received.put(own, offset);
  }

  /**
   * Records the offset of an envelope from a source that has partitions.
   *
   * @return true if the envelope counts as new, and false if it is a redelivery that must be
   *     dropped
   * @throws IllegalStateException if envelopes must not be processed more than once, and this
   *     envelope is neither clearly new nor clearly a redelivery, because its offset has advanced
   *     in one partition and moved backwards in another
   */
  synchronized boolean receive(MergeableOffset<?> offset, Object envelope) {
    var entries = entriesOf(offset);
    var isNew =
        entries.isEmpty()
            || entries.entrySet().stream().anyMatch(it -> !isReached(it.getKey(), it.getValue()))
            || isFurtherPart(entries, envelope);
    lastDelivery = new Delivery(entries, envelope, isNew);
    if (isNew) {
      entries.forEach(this::advance);
    } else if (replaying.addAll(entries.keySet())) {
      LOG.warn(
          "Instance {} is receiving envelopes again, starting at offset {}, and drops them until"
              + " new envelopes arrive. That is normal after a rebalance.",
          PrintableText.line(own.key()),
          offset.entries());
    }
    return isNew;
  }

  private void advance(Name name, Object offset) {
    if (isExact && isBefore(offset, position(name))) {
      throw new IllegalStateException(
          "The offset of partition "
              + PrintableText.line(name.key())
              + " has moved backward in an envelope in which the offset of another partition has"
              + " advanced.");
    } else if (isExact || offset instanceof Number) {
      rememberJump(name, offset);
      received.put(name, offset);
    }
    replaying.remove(name);
  }

  private void rememberJump(Name name, Object offset) {
    var from = position(name) instanceof Number last ? last.longValue() : -1;
    if (offset instanceof Number to && to.longValue() - from > 1) {
      var ranges = jumps.computeIfAbsent(name, any -> new TreeMap<>());
      ranges.put(to.longValue(), from);
      if (ranges.size() > REMEMBERED_JUMPS) {
        ranges.pollFirstEntry();
      }
    }
  }

  /**
   * Returns true if the source has jumped over this offset earlier in the run, in a jump that
   * {@link #jumps} still contains. The envelope has then arrived out of order and is not a
   * redelivery, so dropping it would lose it.
   */
  synchronized boolean wasOvertaken(MergeableOffset<?> offset) {
    for (var entry : entriesOf(offset).entrySet()) {
      var ranges = jumps.get(entry.getKey());
      if (ranges != null && entry.getValue() instanceof Number number) {
        var range = ranges.higherEntry(number.longValue());
        if (range != null && range.getValue() < number.longValue()) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Returns true if the application's source appears to have split one element into several
   * envelopes with the same offset, and this envelope is a further one of them. Such an envelope
   * differs from the previous envelope, and must not be dropped silently as a redelivery. It is
   * passed on to {@link SourceOrder}, which normally fails the run, because a restart between the
   * two envelopes would lose the second.
   *
   * <p>An envelope that is itself a Kafka {@code ConsumerRecord} is assumed not to have been split,
   * so the result for it is always false.
   */
  private boolean isFurtherPart(Map<Name, Object> offsets, Object envelope) {
    return lastDelivery != null
        && lastDelivery.isNew()
        && lastDelivery.offsets().equals(offsets)
        && !lastDelivery.envelope().equals(envelope)
        && !KafkaCheck.isRecord(envelope);
  }

  private boolean isReached(Name name, Object offset) {
    return offset instanceof Number next
        && position(name) instanceof Number last
        && next.longValue() <= last.longValue();
  }

  /**
   * Returns true if both offsets are numbers and the first is lower than the second. Offsets of
   * other types cannot be compared.
   */
  private static boolean isBefore(@Nullable Object one, @Nullable Object other) {
    return one instanceof Number first
        && other instanceof Number second
        && first.longValue() < second.longValue();
  }

  private @Nullable Object position(Name name) {
    return received.containsKey(name) ? received.get(name) : storedValue(name);
  }

  private @Nullable Object storedValue(Name name) {
    return storedOrInitial(name).value().map(decoder).orElse(null);
  }

  /**
   * Returns the offset after which the source must continue: the offset in {@link #received} if
   * there is one, and otherwise the stored offset. The offsets of partitions are combined into a
   * {@link MergeableOffset}.
   */
  @SuppressWarnings("unchecked") // The application reads the same offset type that it has stored.
  synchronized <O> Optional<O> latest() {
    var values = new LinkedHashMap<Name, Object>();
    stored.forEach(
        (name, offset) -> offset.value().ifPresent(it -> values.put(name, decoder.apply(it))));
    values.putAll(received);
    if (values.isEmpty() || values.containsKey(own)) {
      return Optional.ofNullable((O) values.get(own));
    }
    var partitions = new LinkedHashMap<String, Object>();
    values.forEach((name, value) -> partitions.put(name.key(), value));
    return Optional.of(
        (O)
            new MergeableOffset<>(
                scala.collection.immutable.Map.from(CollectionConverters.asScala(partitions))));
  }

  /**
   * Returns what a run must commit after it has processed the envelopes with the given offsets.
   *
   * @param run the number that identifies the run, or 0 if the offsets are not stored by a run
   */
  synchronized List<StoredOffset> after(Stream<Object> offsets, long run) {
    var latest = new LinkedHashMap<Name, Object>();
    offsets.forEach(offset -> latest.putAll(entriesOf(offset)));
    var next = new ArrayList<StoredOffset>();
    latest.forEach((name, offset) -> {
      var value = Optional.of(encoder.apply(offset));
      next.add(
          name.isOfPartition() && !isExact
              ? new StoredOffset(name.key(), true, Commit.ANY_REVISION, run, value)
              : storedOrInitial(name).next(run, value));
    });
    return next;
  }

  /**
   * Returns what must be committed to clear the offsets, so that the instance starts again with the
   * first envelope.
   */
  synchronized List<StoredOffset> cleared() {
    var usesPartitions = storedOrInitial(own).value().isEmpty();
    return Stream.concat(Stream.of(own), stored.keySet().stream().filter(it -> usesPartitions))
        .distinct()
        .map(name -> storedOrInitial(name).next(0, Optional.empty()))
        .toList();
  }

  private StoredOffset storedOrInitial(Name name) {
    Invariant.checkHeld(this);
    return stored.getOrDefault(name, StoredOffset.initial(name.key(), name.isOfPartition()));
  }

  private Map<Name, Object> entriesOf(Object offset) {
    if (offset instanceof MergeableOffset<?> mergeable) {
      var entries = new LinkedHashMap<Name, Object>();
      CollectionConverters.asJava(mergeable.entries())
          .forEach((key, value) -> entries.put(new Name(key, true), value));
      return entries;
    }
    return Map.of(own, offset);
  }
}
