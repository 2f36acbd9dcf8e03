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
 * Reads a {@link View}, on any node. {@link io.pekkoraft.projection.javadsl.ViewReader} has the
 * promises and the errors.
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
   * Waits until the view includes an event, so that the reads which begin afterwards see it.
   *
   * @param sequenceNr of a stored event, from 1
   * @param timeout positive, and at most 30 days
   */
  public Future<Done> awaitEvent(String persistenceId, long sequenceNr, FiniteDuration timeout) {
    return PluginStore.toScala(
        reads.awaitEvent(persistenceId, sequenceNr, DurationConverters.toJava(timeout)));
  }

  /**
   * Waits until the view includes all of its source that was acknowledged before the call.
   *
   * @param sources the tags or entity types that the view reads, at least one
   * @param timeout positive, and at most 30 days
   */
  public Future<Done> awaitCurrent(
      scala.collection.Iterable<String> sources, FiniteDuration timeout) {
    return PluginStore.toScala(
        reads.awaitCurrent(
            CollectionConverters.asJavaCollection(sources), DurationConverters.toJava(timeout)));
  }

  /** The row with a key, if there is one. */
  public Future<Option<R>> get(String key) {
    return PluginStore.toScala(reads.get(key).thenApply(OptionConverters::toScala));
  }

  /** The row with a key, if there is one. */
  public Future<Option<R>> get(ViewKey key) {
    return PluginStore.toScala(reads.get(key).thenApply(OptionConverters::toScala));
  }

  /**
   * The rows that exist for some keys, in their order.
   *
   * @param keys up to 10 000 {@code String}s or {@code ViewKey}s
   */
  public <K> Future<Map<K, R>> getAll(scala.collection.Iterable<K> keys) {
    return PluginStore.toScala(
        reads
            .getAll(CollectionConverters.asJavaCollection(keys))
            .thenApply(rows -> VectorMap.from(CollectionConverters.asScala(rows))));
  }

  /** The number of rows of a query. A Java signature can't name Scala's {@code Long}. */
  public Future<Long> count(ViewQuery<?, ?> query) {
    return PluginStore.toScala(reads.count(query));
  }

  /**
   * The first rows of a query. Only the last page has fewer than the limit.
   *
   * @param limit from 1 to 10 000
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

  /** All rows of a query, which are read as the stream demands them. */
  public <T> Source<ViewRow<T>, NotUsed> stream(ViewQuery<T, ?> query) {
    return reads.stream(query).asScala();
  }
}
