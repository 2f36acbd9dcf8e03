package io.pekkoraft.projection.scaladsl;

import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import scala.Option;
import scala.collection.immutable.Seq;

/**
 * Consecutive rows of a query.
 *
 * @param nextPageToken for {@link ViewQuery#after}; {@code None} on the last page
 * @param <R> the type of the rows
 */
public record ViewPage<R>(Seq<ViewRow<R>> rows, Option<String> nextPageToken) {}
