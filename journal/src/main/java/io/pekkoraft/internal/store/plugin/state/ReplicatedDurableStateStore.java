package io.pekkoraft.internal.store.plugin.state;

import io.pekkoraft.internal.core.common.util.CallOrder;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.SupportedStack;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.plugin.query.FeedSources;
import io.pekkoraft.internal.store.plugin.query.FeedSources.Mode;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.DeletedDurableState;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.UpdatedDurableState;
import org.apache.pekko.persistence.query.javadsl.DurableStateStorePagedPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.DurableStateStoreQuery;
import org.apache.pekko.persistence.query.typed.javadsl.DurableStateStoreBySliceQuery;
import org.apache.pekko.persistence.state.exception.DeleteRevisionException;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.stream.javadsl.Source;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The durable state store that keeps its states in the replicated event store. It implements
 * Pekko's Java interfaces, including the queries for changes and persistence ids, and {@link
 * ScalaDurableStateStore} adapts it to the Scala interfaces. Reads and writes of the same
 * persistence id run in the order in which they were called. This class is thread-safe.
 */
public final class ReplicatedDurableStateStore
    implements DurableStateUpdateStore<Object>,
        DurableStateStoreQuery<Object>,
        DurableStateStoreBySliceQuery<Object>,
        DurableStateStorePagedPersistenceIdsQuery<Object> {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicatedDurableStateStore.class);

  private final PluginStore store;
  private final Persistence persistence;
  private final CallOrder order;
  private final long writer = ThreadLocalRandom.current().nextInt();
  private final AtomicInteger writes = new AtomicInteger();

  public ReplicatedDurableStateStore(PluginStore store, Persistence persistence) {
    this.persistence = persistence;
    this.store = store;
    this.order = new CallOrder(store.executor());
  }

  /**
   * Loads the durable state of a persistence id. For a deleted state, the result has no value but
   * keeps the revision of the deletion, so that the entity continues to count from that revision.
   */
  @Override
  public CompletionStage<GetObjectResult<Object>> getObject(String localId) {
    var persistenceId = store.namespace().qualify(localId);
    return run(persistenceId, () -> store.ask(new LoadState(persistenceId)))
        .thenCompose(state ->
            CompletionStages.mapIfPresent(state.flatMap(StateRecord::payload), store::decode)
                .thenApply(value ->
                    new GetObjectResult<>(value, state.map(StateRecord::revision).orElse(0L))));
  }

  @Override
  public CompletionStage<Done> upsertObject(
      String localId, long revision, Object value, String tag) {
    var persistenceId = store.namespace().qualify(localId);
    var counters = store.countersOf(persistenceId);
    var start = System.nanoTime();
    var state =
        store
            .encode(value)
            .thenApply(payload ->
                new StateRecord(
                    revision,
                    0,
                    newWriteId(),
                    Optional.of(payload),
                    Objects.requireNonNullElse(tag, "")));
    return run(
        persistenceId,
        () ->
            state
                .thenCompose(record -> store.ask(new SaveState(persistenceId, record)))
                .whenComplete((done, failure) -> counters.completed(start, failure != null)));
  }

  @Override
  @Deprecated
  public CompletionStage<Done> deleteObject(String localId) {
    var persistenceId = store.namespace().qualify(localId);
    return run(
        persistenceId,
        () ->
            store
                .ask(new Describe(persistenceId))
                .thenCompose(id ->
                    id.revision() == 0
                        ? CompletableFuture.completedStage(Done.done())
                        : delete(persistenceId, id.revision() + 1)));
  }

  /**
   * Deletes the durable state of a persistence id by replacing it with a tombstone.
   *
   * @param revision the revision of the deletion. It must be the stored revision plus one, which is
   *     what {@code DurableStateBehavior} passes
   */
  @Override
  public CompletionStage<Done> deleteObject(String localId, long revision) {
    var persistenceId = store.namespace().qualify(localId);
    return run(persistenceId, () -> delete(persistenceId, revision));
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> changes(String tag, Offset offset) {
    return changesOf(new Feed(Kind.STATES_BY_TAG, tag), offset, Mode.LIVE);
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> currentChanges(String tag, Offset offset) {
    return changesOf(new Feed(Kind.STATES_BY_TAG, tag), offset, Mode.CURRENT);
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> changesBySlices(
      String entityType, int minSlice, int maxSlice, Offset offset) {
    return changesOf(
        new Feed(Kind.STATES_BY_TYPE, entityType, minSlice, maxSlice), offset, Mode.LIVE);
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> currentChangesBySlices(
      String entityType, int minSlice, int maxSlice, Offset offset) {
    return changesOf(
        new Feed(Kind.STATES_BY_TYPE, entityType, minSlice, maxSlice), offset, Mode.CURRENT);
  }

  @Override
  public Source<String, NotUsed> currentPersistenceIds(Optional<String> afterId, long limit) {
    return FeedSources.of(store).ids(id -> id.exists() && id.revision() > 0, afterId, limit);
  }

  @Override
  public int sliceForPersistenceId(String persistenceId) {
    return persistence.sliceForPersistenceId(persistenceId);
  }

  @Override
  public List<Pair<Integer, Integer>> sliceRanges(int numberOfRanges) {
    return persistence.getSliceRanges(numberOfRanges);
  }

  private Source<DurableStateChange<Object>, NotUsed> changesOf(
      Feed feed, Offset offset, Mode mode) {
    return FeedSources.of(store)
        .read(
            feed,
            offset,
            mode,
            entry -> store.decodeIfPresent(entry.payload()).thenApply(state -> List.of(state)))
        .map(change -> {
          var entry = change.entry();
          return change.value().isEmpty()
              ? new DeletedDurableState<>(
                  change.persistenceId(), entry.number(), change.offset(), entry.timestamp())
              : new UpdatedDurableState<>(
                  change.persistenceId(),
                  entry.number(),
                  change.value().get(),
                  change.offset(),
                  entry.timestamp());
        });
  }

  private CompletionStage<Done> delete(String persistenceId, long revision) {
    return store
        .ask(new DeleteState(persistenceId, revision, newWriteId()))
        .exceptionallyCompose(failure -> {
          var cause = ExceptionCauses.unwrapped(failure);
          // Log the failure, because DurableStateBehavior ignores the result of a deletion.
          LOG.error(
              "The deletion of the durable state of {} has failed: {}",
              persistenceId,
              cause.getMessage());
          return CompletableFuture.failedStage(
              cause instanceof SequenceConflict && SupportedStack.hasPekko1(1)
                  ? SincePekko11.wrongRevision(cause)
                  : cause);
        });
  }

  private <R> CompletionStage<R> run(String persistenceId, Supplier<CompletionStage<R>> call) {
    return store.forCaller(order.run(persistenceId, call));
  }

  /**
   * Creates the {@code DeleteRevisionException}, which exists only since Pekko 1.1. The code is in
   * a separate class, so that it is never loaded with Pekko 1.0.
   */
  private static final class SincePekko11 {
    static Throwable wrongRevision(Throwable conflict) {
      return new DeleteRevisionException(conflict.getMessage());
    }
  }

  /**
   * Returns a new id for a write, with which the event store distinguishes a retry from a different
   * write of the same revision. The upper 32 bits are a random number that identifies this
   * instance, and the lower 32 bits count its writes.
   */
  private long newWriteId() {
    return writer << Integer.SIZE | Integer.toUnsignedLong(writes.incrementAndGet());
  }
}
