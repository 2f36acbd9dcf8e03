package io.pekkoraft.projection.scaladsl;

import io.pekkoraft.internal.plugin.PluginStore;
import io.pekkoraft.internal.plugin.view.ViewReads;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.stream.scaladsl.Source;
import scala.Option;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Reads a {@link View}, on any node. {@link io.pekkoraft.projection.javadsl.ViewReader} has the
 * promises and the errors.
 *
 * @param <R> the type of the rows
 */
public final class ViewReader<R> {
  private final ViewReads<R> reads;

  private ViewReader(ViewReads<R> reads) {
    this.reads = reads;
  }

  /** Creates a reader for a view in the event store of an actor system. */
  public static <R> ViewReader<R> of(ClassicActorSystemProvider system, View<R> view) {
    return new ViewReader<>(new ViewReads<>(system, view));
  }

  /** The row with a key, if there is one. */
  public Future<Option<R>> get(String key) {
    return PluginStore.toScala(reads.get(key).thenApply(OptionConverters::toScala));
  }

  /**
   * The first rows of a query. Only the last page has fewer than the limit.
   *
   * @param limit from 1 to 10 000
   */
  public Future<ViewPage<R>> page(ViewQuery<R, ?> query, int limit) {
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
  public Source<ViewRow<R>, NotUsed> stream(ViewQuery<R, ?> query) {
    return reads.stream(query).asScala();
  }
}
