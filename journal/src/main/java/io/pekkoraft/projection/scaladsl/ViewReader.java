package io.pekkoraft.projection.scaladsl;

import io.pekkoraft.internal.projection.view.ViewReads;
import io.pekkoraft.internal.store.plugin.PluginSections;
import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.ViewTable;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.stream.scaladsl.Source;
import scala.Option;
import scala.collection.immutable.Map;
import scala.collection.immutable.VectorMap;
import scala.concurrent.Future;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.DurationConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Reads a {@link View}, which is a read model that a projection maintains in the event store. A
 * reader works on any node. This class is the Scala API for {@link
 * io.pekkoraft.projection.javadsl.ViewReader}, which documents the consistency guarantees and the
 * errors.
 *
 * @param <R> the row type of the table that {@code get} and {@link #getAll} read. Use {@link
 *     #table} to read another table of the view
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
   * Creates a reader for a view whose events come from a journal with a different namespace (a
   * separate set of persistence ids and tags) than the default journal. A reader gets only rows
   * that were computed from the events of its namespace, and waits only for these events.
   *
   * @param pluginId the plugin id of the journal
   * @throws IllegalArgumentException if {@code pluginId} names a plugin that is not a replicated
   *     plugin of this library
   */
  public static <R> ViewReader<R> of(
      ClassicActorSystemProvider system, View<R> view, String pluginId) {
    return new ViewReader<>(ViewReads.of(system, view, pluginId));
  }

  /**
   * Returns a reader whose {@code get} and {@link #getAll} methods read the given table of the
   * view.
   */
  public <T> ViewReader<T> table(ViewTable<T> table) {
    return new ViewReader<>(reads.table(table));
  }

  /**
   * Waits until the view includes an event, so that all reads that start afterward see the effect
   * of the event. See {@link io.pekkoraft.projection.javadsl.ViewReader#awaitEvent} for the errors.
   *
   * @param sequenceNr the sequence number of a stored event, at least 1
   * @param timeout the maximum time to wait, which must be positive and at most 30 days
   */
  public Future<Done> awaitEvent(String persistenceId, long sequenceNr, FiniteDuration timeout) {
    return PluginStore.toScala(
        reads.awaitEvent(persistenceId, sequenceNr, DurationConverters.toJava(timeout)));
  }

  /**
   * Waits until the view includes all events or durable states of its source that were acknowledged
   * before this call. See {@link io.pekkoraft.projection.javadsl.ViewReader#awaitCurrent} for the
   * details and the errors.
   *
   * @param sources the tags or entity types that the view reads, at least one
   * @param timeout the maximum time to wait, which must be positive and at most 30 days
   */
  public Future<Done> awaitCurrent(
      scala.collection.Iterable<String> sources, FiniteDuration timeout) {
    return PluginStore.toScala(
        reads.awaitCurrent(
            CollectionConverters.asJavaCollection(sources), DurationConverters.toJava(timeout)));
  }

  /** Returns the row with the given key, or {@code None} if there is no such row. */
  public Future<Option<R>> get(String key) {
    return PluginStore.toScala(reads.get(key).thenApply(OptionConverters::toScala));
  }

  /** Returns the row with the given key, or {@code None} if there is no such row. */
  public Future<Option<R>> get(ViewKey key) {
    return PluginStore.toScala(reads.get(key).thenApply(OptionConverters::toScala));
  }

  /**
   * Returns the rows with the given keys, in the order of {@code keys}. Keys without a row are
   * omitted from the map.
   *
   * @param keys up to 10,000 {@code String}s or {@code ViewKey}s
   */
  public <K> Future<Map<K, R>> getAll(scala.collection.Iterable<K> keys) {
    return PluginStore.toScala(
        reads
            .getAll(CollectionConverters.asJavaCollection(keys))
            .thenApply(rows -> VectorMap.from(CollectionConverters.asScala(rows))));
  }

  /**
   * Returns the number of rows that a query selects. The result is a {@code java.lang.Long},
   * because this class is written in Java, where a signature cannot refer to Scala's {@code Long}.
   */
  public Future<Long> count(ViewQuery<?, ?> query) {
    return PluginStore.toScala(reads.count(query));
  }

  /**
   * Returns a page with the first rows that a query selects. Only the last page has fewer rows than
   * {@code limit}. To read the next page, pass the page's token to {@link ViewQuery#after}.
   *
   * @param limit the maximum number of rows, from 1 to 10,000
   */
  public <T> Future<ViewPage<T>> page(ViewQuery<T, ?> query, int limit) {
    return PluginStore.toScala(
        reads.page(
            query,
            limit,
            (rows, token) ->
                new ViewPage<>(
                    CollectionConverters.asScala(rows).toVector(),
                    OptionConverters.toScala(token))));
  }

  /**
   * Returns a stream of all rows that a query selects. The rows are read from the event store as
   * the stream demands them.
   */
  public <T> Source<ViewRow<T>, NotUsed> stream(ViewQuery<T, ?> query) {
    return reads.stream(query).asScala();
  }
}
