package io.pekkoraft.projection.javadsl;

import io.pekkoraft.RaftException;
import io.pekkoraft.internal.projection.view.ViewReads;
import io.pekkoraft.internal.store.plugin.PluginSections;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.ViewTable;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Reads a {@link View}, on any node. It needs no Pekko Projection. Thread-safe, and cheap to
 * create.
 *
 * <p>A read sees every commit of the projection that has ended before it began, and the projection
 * follows the events by about 100 ms, unless a reader waits. To see a write, call {@link
 * #awaitEvent} first. A view whose projection has never run is empty, and the first read of it logs
 * a warning. A read fails with a {@link RaftException} if the view's group does not answer within
 * {@code pekko-raft.persistence.timeout}, and with an {@link IllegalStateException} if a row can't
 * be deserialized, if an index is still being filled, or if an instance of the projection was
 * rejected because events of its source were deleted.
 *
 * <p>The methods that take keys concern the view's unnamed table, or the one that {@link #table}
 * has chosen. A query names its table itself. They throw an {@link IllegalArgumentException} for a
 * table that the view does not declare, and for a key of another type than the table's.
 *
 * <p>A change that exceeds one Raft command is seen wholly or not at all, by all methods but {@link
 * #stream}; reads wait while it is applied. Apart from that, a result is read in parts of up to
 * about 128 KiB, each at one instant; the first part of a stream has at most 64 rows, and a part of
 * a count has 100 000. A row that is not changed meanwhile is delivered once. A row whose indexed
 * value changes may be delivered at both places or at neither. After the switch of a rebuild, the
 * next part or page has the new rows. If the view is dropped meanwhile, the read fails with an
 * {@link IllegalStateException}.
 *
 * @param <R> the type of the rows in the table for the methods that take keys
 */
public final class ViewReader<R> {
  private final ViewReads<R> reads;

  ViewReader(ViewReads<R> reads) {
    this.reads = reads;
  }

  /** Creates a reader for a view in the event store of an actor system. */
  public static <R> ViewReader<R> of(ClassicActorSystemProvider system, View<R> view) {
    return of(system, view, PluginSections.JOURNAL);
  }

  /**
   * Creates a reader that waits for the events of another namespace than the default journal's.
   *
   * @throws IllegalArgumentException unless the id is that of a replicated plugin
   */
  public static <R> ViewReader<R> of(
      ClassicActorSystemProvider system, View<R> view, String pluginId) {
    return new ViewReader<>(ViewReads.of(system, view, pluginId));
  }

  /** A reader for the keys of another table of the view. */
  public <T> ViewReader<T> table(ViewTable<T> table) {
    return new ViewReader<>(reads.table(table));
  }

  /**
   * Waits until the view includes an event, so that the reads which begin afterwards see it, on any
   * node. It also waits for the entity's earlier events in all sources that the view has begun to
   * read. An event that the source or the handler ignores counts as included. Cancelling the result
   * ends the wait.
   *
   * @param sequenceNr of a stored event, from 1. An entity gets it from {@code lastSequenceNumber}
   * @param timeout positive, and at most 30 days
   * @return fails with a {@link java.util.concurrent.TimeoutException} that says what is missing,
   *     also if no instance reads the event's entity type or any of its tags; with a {@link
   *     java.util.NoSuchElementException} if the entity has not reached that number; with {@link
   *     RaftException.Overloaded} if 4096 readers already wait at the view's leader; and with an
   *     {@link IllegalStateException} if the event or an earlier one of its entity may have been
   *     skipped or missed, if it is deleted and the view reads only tags, or if the view's source
   *     is not this store
   * @throws IllegalArgumentException if an argument is out of range
   */
  public CompletionStage<Done> awaitEvent(String persistenceId, long sequenceNr, Duration timeout) {
    return reads.awaitEvent(persistenceId, sequenceNr, timeout);
  }

  /**
   * Waits until the view includes all events or durable states of its source that were acknowledged
   * before the call, apart from its skipped events and an accepted gap. It asks each group of the
   * store, and waits for the slowest instance. Cancelling the result ends the wait.
   *
   * @param sources the tags or entity types that the view reads, at least one. The store learns of
   *     an instance only when it starts, so the wait lasts until each of these is read
   * @param timeout positive, and at most 30 days
   * @return fails with a {@link java.util.concurrent.TimeoutException} that says what is missing,
   *     and with an {@link IllegalStateException} if the view is incomplete, or if its source is
   *     not this store
   * @throws IllegalArgumentException if an argument is out of range
   */
  public CompletionStage<Done> awaitCurrent(Collection<String> sources, Duration timeout) {
    return reads.awaitCurrent(sources, timeout);
  }

  /** The row with a key, if there is one. */
  public CompletionStage<Optional<R>> get(String key) {
    return reads.get(key);
  }

  /** Like {@link #get(String)}. */
  public CompletionStage<Optional<R>> get(ViewKey key) {
    return reads.get(key);
  }

  /**
   * The rows that exist for some keys, in their order. It takes one request for about 128 KiB.
   *
   * @param keys up to 10 000 {@code String}s or {@code ViewKey}s
   * @throws IllegalArgumentException if there are more
   */
  public <K> CompletionStage<Map<K, R>> getAll(Collection<K> keys) {
    return reads.getAll(keys);
  }

  /**
   * The number of rows of a query. The store counts them without sending any, but its time grows
   * with their number. For a count of millions that is read often, let the handler keep it in a
   * row.
   */
  public CompletionStage<Long> count(ViewQuery<?, ?> query) {
    return reads.count(query);
  }

  /**
   * The first rows of a query. Only the last page has fewer than the limit. It fails with an {@link
   * IllegalArgumentException} if the limit or the query's page token is invalid.
   *
   * @param limit from 1 to 10 000
   */
  public <T> CompletionStage<ViewPage<T>> page(ViewQuery<T, ?> query, int limit) {
    return reads.page(query, limit, ViewPage::new);
  }

  /** All rows of a query, which are read as the stream demands them. */
  public <T> Source<ViewRow<T>, NotUsed> stream(ViewQuery<T, ?> query) {
    return reads.stream(query);
  }
}
