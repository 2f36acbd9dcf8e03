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
 * Reads a {@link View}, which is a read model that a projection maintains in the event store. A
 * reader works on any node, and does not require Pekko Projection on the class path. Readers are
 * thread-safe and cheap to create. The projection may consist of several <em>instances</em>, such
 * as one for each tag or range of slices, each with its own {@code ProjectionId} and offset.
 *
 * <p>A read sees every commit of the projection that completed before the read started. The
 * projection normally lags about 100 ms behind the events, and commits sooner if a reader is
 * waiting. To be sure that a read reflects a particular event, call {@link #awaitEvent} first. A
 * view whose projection has never run is empty, and the first read of such a view logs a warning.
 *
 * <p>The methods with key parameters operate on the view's unnamed table, or on the table that was
 * selected with {@link #table}. The methods with a query parameter operate on the table of that
 * query.
 *
 * <p><b>Errors.</b> A method throws an {@link IllegalArgumentException} if the view does not
 * declare the table, or if a key does not have the table's key type. A read fails with a {@link
 * RaftException} if the Raft group that stores the view does not answer within {@code
 * pekko-raft.persistence.timeout}. A read can fail with an {@link IllegalStateException} in these
 * cases:
 *
 * <ul>
 *   <li>A row cannot be deserialized.
 *   <li>The queried index is still being filled from the existing rows, or has failed because its
 *       value cannot be computed for some rows.
 *   <li>The stored table has other key types than the reader's declaration of the table.
 *   <li>An instance of the projection was not allowed to start, because events of its source had
 *       been deleted.
 *   <li>The view has missed events, and no operator has accepted that.
 *   <li>The view is filled from another namespace than the reader's.
 *   <li>The view is dropped (deleted) while a query is being read.
 * </ul>
 *
 * <b>Consistency of large results.</b> A result is read in parts of up to about 128 KiB. The first
 * part of a stream normally has at most 64 rows, and one part of a count covers up to 100,000 rows.
 * Each part reflects the view at one instant, but the projection may commit between two parts:
 *
 * <ul>
 *   <li>A row that does not change during the read is delivered exactly once.
 *   <li>A row whose indexed value changes may be delivered at both its old and its new position, or
 *       at neither.
 *   <li>If the handler's changes for one envelope are too large for one Raft command, all methods
 *       except {@link #stream} see either all or none of these changes. A stream may see only some
 *       of them. Reads wait while such changes are applied.
 *   <li>If a rebuild of the view (in which the projection processes its source again) completes and
 *       replaces the rows, the next part or page contains the new rows.
 * </ul>
 *
 * @param <R> the row type of the table on which the methods with key parameters operate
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
   * Creates a reader for a view whose source is in a different namespace (a separate set of
   * persistence ids and tags) than the default journal. A reader gets only rows that were computed
   * from the events of its namespace, and waits only for these events.
   *
   * @param pluginId the id of a plugin that uses that namespace
   * @throws IllegalArgumentException if {@code pluginId} names a plugin that is not a replicated
   *     plugin of this library
   */
  public static <R> ViewReader<R> of(
      ClassicActorSystemProvider system, View<R> view, String pluginId) {
    return new ViewReader<>(ViewReads.of(system, view, pluginId));
  }

  /** Returns a reader whose methods with key parameters operate on the given table of the view. */
  public <T> ViewReader<T> table(ViewTable<T> table) {
    return new ViewReader<>(reads.table(table));
  }

  /**
   * Waits until the view includes an event, so that all reads that start afterward, on any node,
   * see the effect of the event. The method also waits for the entity's earlier events, even if
   * they have other tags, provided that the projection has started to read their entity type or one
   * of their tags. An event that the projection's source or handler ignores counts as included.
   * Canceling the result stops the wait.
   *
   * <p>The result can fail with these exceptions:
   *
   * <ul>
   *   <li>A {@link java.util.concurrent.TimeoutException} if the timeout expires. The message
   *       states what is missing. The wait also times out if no instance of the projection reads
   *       the event's entity type or any of its tags.
   *   <li>A {@link java.util.NoSuchElementException} if the entity has not reached the sequence
   *       number.
   *   <li>{@link RaftException.Overloaded} if 4096 readers are already waiting on the node that
   *       leads the view's Raft group.
   *   <li>An {@link IllegalStateException} if the projection may have passed the event, or an
   *       earlier event of the entity, without processing it. That happens, for example, if the
   *       event was skipped after a failure of the handler, or was deleted before the projection
   *       could read it.
   *   <li>An {@link IllegalStateException} if the view reads only by tags and the event is no
   *       longer stored, so that its tags are unknown.
   *   <li>An {@link IllegalStateException} if the projection does not read its events from this
   *       event store.
   * </ul>
   *
   * @param sequenceNr the sequence number of a stored event, at least 1. An entity can obtain it
   *     from {@code lastSequenceNumber}
   * @param timeout the maximum time to wait, which must be positive and at most 30 days
   * @return a stage that completes when the view includes the event
   * @throws IllegalArgumentException if an argument is out of range
   */
  public CompletionStage<Done> awaitEvent(String persistenceId, long sequenceNr, Duration timeout) {
    return reads.awaitEvent(persistenceId, sequenceNr, timeout);
  }

  /**
   * Waits until the view includes all events or durable states that its projection reads and that
   * were acknowledged before this call. The wait normally ignores events that the projection has
   * skipped (passed without processing them, for example after a failure of the handler), and
   * deleted events whose loss has been accepted (see {@link RaftProjection#acceptingGap}). The
   * method contacts each Raft group of the event store, and waits for the slowest instance of the
   * projection. Canceling the result stops the wait.
   *
   * @param sources the tags or entity types that the view reads, at least one. The event store
   *     learns of a projection instance only when the instance starts, so the wait continues until
   *     an instance is reading each of these tags or entity types
   * @param timeout the maximum time to wait, which must be positive and at most 30 days
   * @return a stage that completes when the view has caught up. It fails with a {@link
   *     java.util.concurrent.TimeoutException} that states what is missing if the timeout expires.
   *     It normally fails with an {@link IllegalStateException} if the view is incomplete (for
   *     example, because events were deleted before the projection could read them), if the
   *     projection has skipped more events than the event store can list, or if the projection does
   *     not read from this event store
   * @throws IllegalArgumentException if an argument is out of range
   */
  public CompletionStage<Done> awaitCurrent(Collection<String> sources, Duration timeout) {
    return reads.awaitCurrent(sources, timeout);
  }

  /** Returns the row with the given key, or empty if there is no such row. */
  public CompletionStage<Optional<R>> get(String key) {
    return reads.get(key);
  }

  /** Returns the row with the given key, or empty if there is no such row. */
  public CompletionStage<Optional<R>> get(ViewKey key) {
    return reads.get(key);
  }

  /**
   * Returns the rows with the given keys, in the order of {@code keys}. Keys without a row are
   * omitted from the map. The method sends one request for about every 128 KiB of rows, with at
   * most 2048 keys in a request.
   *
   * @param keys up to 10,000 {@code String}s or {@code ViewKey}s
   * @throws IllegalArgumentException if there are more than 10,000 distinct keys
   */
  public <K> CompletionStage<Map<K, R>> getAll(Collection<K> keys) {
    return reads.getAll(keys);
  }

  /**
   * Returns the number of rows that a query selects. The event store counts the rows without
   * transferring them, but the time that this takes grows with the number of rows. If you often
   * need a count of millions of rows, let the projection's handler maintain the count in a row
   * instead.
   */
  public CompletionStage<Long> count(ViewQuery<?, ?> query) {
    return reads.count(query);
  }

  /**
   * Returns a page with the first rows that a query selects. Only the last page has fewer rows than
   * {@code limit}. To read the next page, pass the page's token to {@link ViewQuery#after}. The
   * result fails with an {@link IllegalArgumentException} if the limit or the query's page token is
   * invalid.
   *
   * @param limit the maximum number of rows, from 1 to 10,000
   */
  public <T> CompletionStage<ViewPage<T>> page(ViewQuery<T, ?> query, int limit) {
    return reads.page(query, limit, ViewPage::new);
  }

  /**
   * Returns a stream of all rows that a query selects. The rows are read from the event store as
   * the stream demands them.
   */
  public <T> Source<ViewRow<T>, NotUsed> stream(ViewQuery<T, ?> query) {
    return reads.stream(query);
  }
}
