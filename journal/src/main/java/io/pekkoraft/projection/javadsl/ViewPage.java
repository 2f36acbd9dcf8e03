package io.pekkoraft.projection.javadsl;

import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import java.util.List;
import java.util.Optional;

/**
 * One page of the result of a query on a view (a read model), as returned by {@link
 * ViewReader#page}.
 *
 * @param rows the rows of the page, in the order of the query
 * @param nextPageToken the token to pass to {@link ViewQuery#after} to read the next page, or empty
 *     on the last page. The token is not encrypted: it contains the key and the indexed value of
 *     the last row of this page. If these are confidential, keep the token out of URLs and logs
 * @param <R> the type of the rows
 */
public record ViewPage<R>(List<ViewRow<R>> rows, Optional<String> nextPageToken) {
  /**
   * Returns a description that contains the rows and states whether there is a next page. The page
   * token is omitted, because it reveals the key of a row.
   */
  @Override
  public String toString() {
    return "ViewPage[rows=" + rows + ", hasNextPage=" + nextPageToken.isPresent() + "]";
  }
}
