package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowPage;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.projection.ViewQuery;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The position of a query on a view (a read model whose tables are kept in the event store). A
 * query is read page by page, and the cursor describes the rows that have not been read yet. The
 * cursor also converts this position to and from the page token that an application passes to
 * continue a query.
 *
 * @param range the rows that remain to be read
 * @param clearedIn a marker that was returned with the previous page, or empty before the first
 *     page. The store changes the marker when the view starts again empty, for example because it
 *     was dropped (deleted). {@link StoredProjection#scan} compares the markers to detect that this
 *     happened between two pages
 */
public record RowCursor(RowRange range, OptionalLong clearedIn) {

  /**
   * Returns a cursor at the start of the query, or at the position of the query's page token if the
   * query has a token.
   *
   * @throws IllegalArgumentException if the page token is malformed, or was issued for a different
   *     sort direction, index id or table name. The token does not identify the view
   */
  public static RowCursor of(ViewQuery<?, ?> query) {
    return of(query.parts().table().name(), query);
  }

  /**
   * Returns a cursor for running the query on the table with the given name. Operator commands use
   * this method, because they do not have the application's declaration of the table.
   */
  public static RowCursor of(String table, ViewQuery<?, ?> query) {
    var first = new RowCursor(QueryBounds.rangeOf(table, query.parts()), OptionalLong.empty());
    return query.parts().pageToken().map(first::continuedAt).orElse(first);
  }

  /**
   * Returns the cursor for the rows that follow {@code page}, or empty if {@code page} is the last
   * page.
   */
  Optional<RowCursor> after(RowPage page) {
    return page.next().map(position -> continuedAt(position, page.source().clearedIn()));
  }

  private RowCursor continuedAt(Bytes position, long ofPage) {
    return new RowCursor(range.continuedAt(position), OptionalLong.of(ofPage));
  }

  /**
   * Returns the page token with which the query continues after {@code page}, or empty if {@code
   * page} is the last page. The token is derived from the page's last row, because the position of
   * the next row would reveal that row's key.
   */
  public Optional<String> tokenAfter(RowPage page) {
    return page.next()
        .filter(_ -> !page.positions().isEmpty()) // A count has no rows, and needs no token.
        .map(_ -> following(page.positions().getLast()))
        .map(it -> new RecordOutput().text(order()).bytes(it).number(page.source().clearedIn()))
        .map(token -> Base64.getUrlEncoder().withoutPadding().encodeToString(token.toArray()));
  }

  /** Returns a position between a row and any row that follows it in the order of the query. */
  private Bytes following(Bytes position) {
    if (!range.isDescending()) {
      return RowRange.positionOf(position, "\0");
    }
    var last = position.size() - 1;
    var lower = Arrays.copyOf(position.toArray(), last + 2);
    if (lower[last] == 0) {
      return new Bytes(lower, 0, last);
    }
    // A position ends with a key in UTF-8, which never contains the byte 0xFF.
    lower[last]--;
    lower[last + 1] = (byte) 0xFF;
    return Bytes.wrap(lower);
  }

  private RowCursor continuedAt(String token) {
    var refusal = "The page token does not come from this query.";
    try {
      var in = new RecordInput(Base64.getUrlDecoder().decode(token));
      if (in.text().equals(order())) {
        return continuedAt(in.bytes(), in.number());
      }
    } catch (RuntimeException e) {
      throw new IllegalArgumentException(refusal, e);
    }
    throw new IllegalArgumentException(refusal);
  }

  private String order() {
    return (range.isDescending() ? "-" : "+") + range.index().orElse(range.table());
  }
}
