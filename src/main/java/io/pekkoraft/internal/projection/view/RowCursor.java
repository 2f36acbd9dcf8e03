package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowPage;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.projection.ViewQuery;
import java.util.Base64;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The part of a query that is still to be read.
 *
 * @param clearedIn as the first page of the query had it; empty before its first page
 */
public record RowCursor(RowRange range, OptionalLong clearedIn) {

  /**
   * @throws IllegalArgumentException if the page token is malformed, or belongs to another order
   */
  public static RowCursor of(ViewQuery<?, ?> query) {
    return of(query.parts().table().name(), query);
  }

  /** For an operator, who has no declaration of the table. */
  public static RowCursor of(String table, ViewQuery<?, ?> query) {
    var first = new RowCursor(QueryBounds.rangeOf(table, query.parts()), OptionalLong.empty());
    return query.parts().pageToken().map(first::continuedAt).orElse(first);
  }

  /** Empty after the last page. */
  Optional<RowCursor> after(RowPage page) {
    return page.next().map(position -> continuedAt(position, page.source().clearedIn()));
  }

  private RowCursor continuedAt(Bytes position, long ofPage) {
    return new RowCursor(range.continuedAt(position), OptionalLong.of(ofPage));
  }

  /** The token with which the query continues after a page; empty after the last. */
  public Optional<String> tokenAfter(RowPage page) {
    return page.next()
        .map(it -> new RecordOutput().text(order()).bytes(it).number(page.source().clearedIn()))
        .map(token -> Base64.getUrlEncoder().withoutPadding().encodeToString(token.toArray()));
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
