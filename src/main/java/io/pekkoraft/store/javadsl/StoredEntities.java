package io.pekkoraft.store.javadsl;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.StoredEvent;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.PersistenceIds;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.Describe;
import io.pekkoraft.internal.eventstore.EventRequest.IdRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Purge;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.IdSummary;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.client.IdListing;
import io.pekkoraft.internal.eventstore.client.PayloadCodec;
import io.pekkoraft.internal.eventstore.client.StoredEventValue;
import io.pekkoraft.internal.node.RemovalGuard;
import io.pekkoraft.internal.placement.Placement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * Lists, reads and deletes the stored entities of one type, from any node. No handler runs, so the
 * type need not be started, and its classes need not exist. It covers persistent actors on the
 * replicated journal whose persistence ids have the form {@code Type|id}.
 *
 * <pre>{@code
 * var customers = RaftStore.get(system).storedEntities("Customer");
 * customers.events("c-17", 1, 100)
 *     .thenAccept(page -> page.forEach(event -> log.info("{}", customers.deserialize(event))));
 * }</pre>
 *
 * <p>Thread-safe; callbacks may block. A stage fails with a {@link RaftException} if a group does
 * not answer within {@code pekko-raft.client.timeout}. Each operation may then be repeated.
 */
public final class StoredEntities {
  /** The maximum {@code limit} of a page. */
  public static final int MAX_PAGE_SIZE = 10_000;

  /** The time for which a type must not have been written before its removal: one hour. */
  public static final Duration DEFAULT_MIN_IDLE = Duration.ofHours(1);

  private static final int REMOVALS_PER_STEP = 500;
  private static final int DELETE_ATTEMPTS = 10;

  private final String type;
  private final String prefix;
  private final EventClient client;
  private final RemovalGuard removalGuard;
  private final Duration timeout;
  private final Executor callbacks;
  private final PayloadCodec codec;

  StoredEntities(
      ActorSystem<?> system, EventClient client, RemovalGuard removalGuard, String type) {
    this.type = type;
    this.prefix = PersistenceIds.of(type, "");
    this.client = client;
    this.removalGuard = removalGuard;
    this.timeout = system.settings().config().getDuration("pekko-raft.client.timeout");
    this.callbacks = RaftDispatchers.clients(system);
    this.codec = new PayloadCodec(system);
  }

  /**
   * A page of the ids of the entities that have stored something and are not deleted. The order is
   * stable, but not alphabetical. The pages hold each entity that exists throughout exactly once.
   *
   * @param after the last id of the previous page; empty for the first page
   * @param limit from 1 to {@link #MAX_PAGE_SIZE}. A page with fewer ids is the last
   * @throws IllegalArgumentException if {@code limit} is out of range
   */
  public CompletionStage<List<String>> ids(Optional<String> after, int limit) {
    requirePageSize(limit);
    return forCaller(
        list(IdSummary::exists, after, limit)
            .thenApply(page -> page.stream().map(this::entityId).toList()));
  }

  /**
   * A page of the events of an entity, without those that retention has deleted. A page also ends
   * at about 64 KiB, so only an empty page shows the end.
   *
   * @param fromSequenceNr the lowest sequence number; 1 for the first page
   * @param limit from 1 to {@link #MAX_PAGE_SIZE}
   * @throws IllegalArgumentException if {@code limit} is out of range
   */
  public CompletionStage<List<StoredEvent>> events(
      String entityId, long fromSequenceNr, int limit) {
    requirePageSize(limit);
    return forCaller(
        ask(new Replay(prefix.concat(entityId), fromSequenceNr, Long.MAX_VALUE, limit))
            .thenApply(StoredEventValue::allOf));
  }

  /** The event object, before event adapters. Throws the serializer's exception if it fails. */
  public Object deserialize(StoredEvent event) {
    return codec.decode(payloadOf(event));
  }

  /**
   * The event as JSON, if one of Pekko's Jackson serializers has written it. Its class is needed
   * only if the event is compressed; then this method throws like {@link #deserialize}.
   */
  public Optional<JsonNode> json(StoredEvent event) {
    return codec.json(payloadOf(event));
  }

  /** The name of the group that stores an entity, whether or not it exists. */
  public String groupOf(String entityId) {
    var slice = Slices.sliceOf(prefix.concat(entityId));
    return Placement.groupName(client.layout().numberOfSlice(slice));
  }

  /**
   * Deletes the events, snapshots and durable state of an entity, permanently. A running persistent
   * actor keeps its state until its next write, which fails. The payloads leave the disks within
   * {@code pekko-raft.event-store.erase-within}; the id and its highest sequence number stay, and
   * so do the {@linkplain ProjectionAdmin#deleteRow rows of views}.
   *
   * @return whether the entity existed. Fails with {@link Overloaded} if it keeps changing
   */
  public CompletionStage<Boolean> delete(String entityId) {
    return forCaller(delete(prefix.concat(entityId), 1));
  }

  /**
   * A deletion names the sequence number, so that a delayed copy of it can't delete later events.
   */
  private CompletionStage<Boolean> delete(String persistenceId, int attempt) {
    if (attempt > DELETE_ATTEMPTS) {
      return CompletableFuture.failedStage(
          new Overloaded(
              persistenceId + " keeps changing. Stop its commands, and delete it again."));
    }
    return ask(new Describe(persistenceId))
        .thenCompose(
            entity ->
                !entity.exists()
                    ? CompletableFuture.completedStage(attempt > 1)
                    : ask(new DeleteEntity(persistenceId, entity.highestSequenceNr()))
                        .thenApply(tombstone -> true)
                        .exceptionallyCompose(
                            failure ->
                                Causes.unwrapped(failure) instanceof SequenceConflict
                                    ? delete(persistenceId, attempt + 1)
                                    : CompletableFuture.failedStage(failure)));
  }

  /** Like {@link #removeAll(Duration)}, with {@link #DEFAULT_MIN_IDLE}. */
  public CompletionStage<Long> removeAll() {
    return removeAll(DEFAULT_MIN_IDLE);
  }

  /**
   * Removes everything that a retired type has stored, permanently, entity by entity. Before each
   * step, it checks that the type is not in use. An idle persistent actor outside Cluster Sharding
   * is not noticed: it fails at its next write, and recovers empty.
   *
   * @param minIdle the type must have no event or durable state that is younger; zero omits this
   *     check
   * @return the number of removed entities. Fails with an {@link IllegalStateException} if Cluster
   *     Sharding runs the type on any node, if a member of the cluster does not answer, or if the
   *     type was written within {@code minIdle}
   * @throws IllegalArgumentException if {@code minIdle} is negative
   */
  public CompletionStage<Long> removeAll(Duration minIdle) {
    return removeFrom(Optional.empty(), minIdle, 0);
  }

  private CompletionStage<Long> removeFrom(Optional<String> after, Duration minIdle, long before) {
    return removeSome(after, minIdle)
        .thenCompose(
            step ->
                step.last().isPresent()
                    ? removeFrom(step.last(), minIdle, before + step.removed())
                    : CompletableFuture.completedStage(before));
  }

  /** The result of {@link #removeSome}. */
  @DoNotInherit
  public interface RemovalStep {
    /** The number of removed entities, without those that were already deleted. */
    long removed();

    /** The argument for the next step; empty if nothing was left. */
    Optional<String> last();
  }

  private record RemovalStepValue(long removed, Optional<String> last) implements RemovalStep {}

  /**
   * One step of {@link #removeAll(Duration)}, for a caller that shows progress.
   *
   * @param after empty for the first step
   */
  public CompletionStage<RemovalStep> removeSome(Optional<String> after, Duration minIdle) {
    if (minIdle.isNegative()) {
      throw new IllegalArgumentException("minIdle must not be negative, but was " + minIdle + ".");
    }
    return forCaller(
        list(id -> true, after, REMOVALS_PER_STEP)
            .thenCompose(
                page ->
                    removalGuard.requireRetired(type, minIdle, timeout).thenApply(retired -> page))
            .thenCompose(
                page -> {
                  RemovalStep step =
                      new RemovalStepValue(
                          page.stream().filter(IdSummary::exists).count(),
                          page.stream().reduce((first, second) -> second).map(this::entityId));
                  var purges =
                      page.stream().map(id -> purge(id.persistenceId()).toCompletableFuture());
                  return CompletableFuture.allOf(purges.toArray(CompletableFuture<?>[]::new))
                      .thenApply(all -> step);
                }));
  }

  private CompletionStage<Done> purge(String persistenceId) {
    return ask(new Purge(persistenceId))
        .thenCompose(
            isGone ->
                isGone ? CompletableFuture.completedStage(Done.done()) : purge(persistenceId));
  }

  private CompletionStage<List<IdSummary>> list(
      Predicate<IdSummary> filter, Optional<String> after, int limit) {
    return new IdListing(client, timeout, prefix, filter).page(after.map(prefix::concat), limit);
  }

  private <R> CompletionStage<R> ask(IdRequest<R> request) {
    return client.ask(request, timeout);
  }

  private <R> CompletionStage<R> forCaller(CompletionStage<R> stage) {
    return stage.whenCompleteAsync((result, failure) -> {}, callbacks);
  }

  private String entityId(IdSummary id) {
    return id.persistenceId().substring(prefix.length());
  }

  private static Payload payloadOf(StoredEvent event) {
    return new Payload(event.serializerId(), event.manifest(), Bytes.wrap(event.bytes().toArray()));
  }

  private static void requirePageSize(int limit) {
    if (limit < 1 || limit > MAX_PAGE_SIZE) {
      throw new IllegalArgumentException(
          "limit must be from 1 to " + MAX_PAGE_SIZE + ", but was " + limit + ".");
    }
  }
}
