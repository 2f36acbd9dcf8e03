package io.pekkoraft.projection.javadsl;

import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import java.util.List;
import java.util.Optional;

/**
 * Consecutive rows of a query.
 *
 * @param nextPageToken for {@link ViewQuery#after}; empty on the last page
 * @param <R> the type of the rows
 */
public record ViewPage<R>(List<ViewRow<R>> rows, Optional<String> nextPageToken) {}
