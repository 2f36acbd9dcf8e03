package io.pekkoraft.projection.javadsl;

import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import java.util.List;
import java.util.Optional;

/**
 * Consecutive rows of a query.
 *
 * @param nextPageToken for {@link ViewQuery#after}; empty on the last page. The token is not
 *     encrypted: it contains the key and the indexed value of the first row of the next page. If
 *     these are confidential, keep the token out of URLs and logs
 * @param <R> the type of the rows
 */
public record ViewPage<R>(List<ViewRow<R>> rows, Optional<String> nextPageToken) {
  /** Says whether there is a token, but does not print it, because it reveals a further row. */
  @Override
  public String toString() {
    return "ViewPage[rows=" + rows + ", hasNextPage=" + nextPageToken.isPresent() + "]";
  }
}
