package io.pekkoraft.projection.javadsl;

import io.pekkoraft.RaftException;
import io.pekkoraft.internal.plugin.view.ViewReads;
import io.pekkoraft.projection.View;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Reads a {@link View}, on any node. It needs no Pekko Projection. Thread-safe, and cheap to
 * create.
 *
 * <p>A read sees every commit of the projection that has ended before it began, and the projection
 * follows the events by a moment. A view whose projection has never run is empty. A read fails with
 * a {@link RaftException} if the view's group does not answer within {@code
 * pekko-raft.persistence.timeout}, and with an {@link IllegalStateException} if a row can't be
 * deserialized, or an index is still being filled.
 *
 * <p>A long result is read in parts of about 128 KiB, each at one instant. A row that is not
 * changed meanwhile is delivered once. A row whose indexed value changes may be delivered at both
 * places or at neither. If the view is rebuilt between two parts or pages, the read fails with an
 * {@link IllegalStateException}.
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
  public CompletionStage<Optional<R>> get(String key) {
    return reads.get(key);
  }

  /**
   * The first rows of a query. Only the last page has fewer than the limit. It fails with an {@link
   * IllegalArgumentException} if the limit or the query's page token is invalid.
   *
   * @param limit from 1 to 10 000
   */
  public CompletionStage<ViewPage<R>> page(ViewQuery<R, ?> query, int limit) {
    return reads.page(query, limit, ViewPage::new);
  }

  /** All rows of a query, which are read as the stream demands them. */
  public Source<ViewRow<R>, NotUsed> stream(ViewQuery<R, ?> query) {
    return reads.stream(query);
  }
}
