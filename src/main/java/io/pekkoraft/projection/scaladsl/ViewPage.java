package io.pekkoraft.projection.scaladsl;

import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import scala.Option;
import scala.collection.immutable.Seq;

/**
 * Consecutive rows of a query.
 *
 * @param nextPageToken for {@link ViewQuery#after}; {@code None} on the last page. The token is not
 *     encrypted: it contains the key and the indexed value of the first row of the next page. If
 *     these are confidential, keep the token out of URLs and logs
 * @param <R> the type of the rows
 */
public record ViewPage<R>(Seq<ViewRow<R>> rows, Option<String> nextPageToken) {
  /** Says whether there is a token, but does not print it, because it reveals a further row. */
  @Override
  public String toString() {
    return "ViewPage[rows=" + rows + ", hasNextPage=" + nextPageToken.isDefined() + "]";
  }
}
