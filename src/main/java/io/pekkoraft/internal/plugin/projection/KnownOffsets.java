package io.pekkoraft.internal.plugin.projection;

import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.ProjectionRequests.Commit;
import io.pekkoraft.internal.eventstore.ProjectionState;
import io.pekkoraft.internal.eventstore.ProjectionState.StoredOffset;
import io.pekkoraft.internal.plugin.PluginStore;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.projection.MergeableOffset;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The stored offsets as one run has last read or written them. Its next commit builds on these, and
 * is refused if another run has changed one. Thread-safe.
 */
final class KnownOffsets {
  private record Name(String key, boolean isOfPartition) {
    static Name of(StoredOffset offset) {
      return new Name(offset.key(), offset.isOfPartition());
    }
  }

  private final PluginStore store;
  private final Name own;
  private final boolean isExact;
  private final Map<Name, StoredOffset> stored = new LinkedHashMap<>();

  /**
   * The latest offsets that the source has delivered. A source may ask for the offset again, as
   * Kafka's does after a rebalance. It must then continue behind these, or a view would get the
   * buffered envelopes twice.
   */
  private final Map<Name, Object> received = new LinkedHashMap<>();

  /** The partitions that another run has moved since this one began, until their first envelope. */
  private final Set<Name> moved = new HashSet<>();

  /**
   * @param isExact false if an envelope may be processed again. A partition can then move to
   *     another instance without restarting either
   */
  KnownOffsets(PluginStore store, String key, boolean isExact) {
    this.store = store;
    this.own = new Name(key, false);
    this.isExact = isExact;
  }

  synchronized void learn(ProjectionState state) {
    state.offsets().forEach(this::put);
  }

  /** For the partitions that this run may be about to take over. */
  synchronized void learnPartitions(ProjectionState state) {
    for (var offset : state.offsets()) {
      var name = Name.of(offset);
      if (name.isOfPartition() && !received.containsKey(name) && !offset.equals(stored.get(name))) {
        put(offset);
        moved.add(name);
      }
    }
  }

  synchronized List<StoredOffset> all() {
    return List.copyOf(stored.values());
  }

  synchronized void put(StoredOffset offset) {
    stored.put(Name.of(offset), offset);
  }

  synchronized void receive(Object offset) {
    if (isExact || !(offset instanceof MergeableOffset)) {
      var entries = entriesOf(offset);
      entries.forEach(this::requireUnprocessed);
      received.putAll(entries);
    }
  }

  /**
   * The source may have begun a partition at an earlier answer than the last. The store would
   * accept its envelopes, because this run knows the latest revision.
   */
  private void requireUnprocessed(Name name, Object offset) {
    if (moved.remove(name)
        && offset instanceof Number next
        && stored.get(name).value().map(this::decode).orElse(null) instanceof Number last
        && next.longValue() <= last.longValue()) {
      throw new IllegalStateException(
          "Another instance has moved the offset of partition "
              + name.key()
              + ", so this one continues from there.");
    }
  }

  private Object decode(Payload offset) {
    return Stages.await(store.decode(offset));
  }

  /** The offset after which the source continues. */
  @SuppressWarnings("unchecked") // The application reads the type that it has stored.
  synchronized <O> Optional<O> latest() {
    var values = new LinkedHashMap<Name, Object>();
    stored.forEach((name, offset) -> offset.value().ifPresent(it -> values.put(name, decode(it))));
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
          var value = Optional.of(Stages.await(store.encode(offset)));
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
