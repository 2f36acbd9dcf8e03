package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.Invariant;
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
 * The stored offsets as one run has last read or written them. Its next commit builds on these, and
 * is refused if another run has changed one.
 *
 * <p>Thread-safe, by a monitor. The stream, its commits and the source's own threads each need an
 * answer at once, so messages would not do. It is held while the application's serializer runs, so
 * the {@link InstanceActor} never takes it.
 *
 * <p>A source with a {@link MergeableOffset}, such as Kafka's, has an offset for each partition,
 * and its partitions move between the instances while these run. After such a rebalance, it may
 * deliver a partition from its beginning, or from an offset that it was given before another
 * instance went on. The store would accept those envelopes, because this run knows the latest
 * revision. So the run keeps a position for each partition, and drops what is not beyond it.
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
   * The latest offsets that the source has delivered. A source may ask for the offset again, as
   * Kafka's does after a rebalance. It must then continue behind these, or a view would get the
   * buffered envelopes twice.
   */
  private final Map<Name, Object> received = new LinkedHashMap<>();

  /** The highest revisions that were read from the store. Reads may overtake each other. */
  private final Map<Name, Long> revisionsRead = new HashMap<>();

  /** The partitions whose last envelope was dropped, so that each replay is logged once. */
  private final Set<Name> replaying = new HashSet<>();

  /**
   * For each partition, the latest ranges of offsets that the source has jumped over, as after a
   * compaction: from the exclusive end of a range to its exclusive start.
   */
  private final Map<Name, TreeMap<Long, Long>> jumps = new HashMap<>();

  private record Delivery(Map<Name, Object> offsets, Object envelope, boolean isNew) {}

  private @Nullable Delivery lastDelivery;

  /**
   * @param isExact false if an envelope may be processed again. A partition can then move to
   *     another instance without restarting either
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
   * Catches up with the partitions that this run may be about to take over, or to get back.
   *
   * @throws IllegalStateException if an operator has set an offset, from which the source may not
   *     continue by itself
   */
  synchronized void learnPartitions(ProjectionState state) {
    for (var offset : state.offsets()) {
      var name = Name.of(offset);
      if (name.isOfPartition() && offset.revision() > revisionsRead.getOrDefault(name, 0L)) {
        if (offset.run() == 0) {
          throw new IllegalStateException(
              "The offset of partition "
                  + name.key()
                  + " was set, so the instance starts again from there.");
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
   * Envelopes that wait for their commit may be among those that another run has committed. The old
   * revision must then stay, so that the store refuses them.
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

  /** For an offset without partitions. */
  synchronized void receive(Object offset) {
    received.put(own, offset);
  }

  /**
   * @return false if the envelope is a repetition, which must be dropped
   * @throws IllegalStateException if it is neither clearly new nor clearly a repetition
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
          "Instance {} drops the envelopes from offset {} on until it gets new ones. That is normal"
              + " after a rebalance.",
          own.key(),
          offset.entries());
    }
    return isNew;
  }

  private void advance(Name name, Object offset) {
    if (isExact && isBefore(offset, position(name))) {
      throw new IllegalStateException(
          "The offset of partition " + name.key() + " has gone back while another has advanced.");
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
   * Whether the source has jumped over this offset earlier in the run. Its envelope is then no
   * repetition, and to drop it would lose it.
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
   * A source that splits a record gives its parts the same offset. They must not be dropped as
   * repetitions. {@link SourceOrder} decides whether the projection can take them.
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

  /** Only numbers can be compared. */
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

  /** The offset after which the source continues. */
  @SuppressWarnings("unchecked") // The application reads the type that it has stored.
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

  /** What a run stores when it has processed the envelopes with these offsets. */
  synchronized List<StoredOffset> after(Stream<Object> offsets, long run) {
    var latest = new LinkedHashMap<Name, Object>();
    offsets.forEach(offset -> latest.putAll(entriesOf(offset)));
    var next = new ArrayList<StoredOffset>();
    latest.forEach(
        (name, offset) -> {
          var value = Optional.of(encoder.apply(offset));
          next.add(
              name.isOfPartition() && !isExact
                  ? new StoredOffset(name.key(), true, Commit.ANY_REVISION, run, value)
                  : storedOrInitial(name).next(run, value));
        });
    return next;
  }

  /** What makes the instance begin with the first envelope. */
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
