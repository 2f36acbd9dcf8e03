package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.Payload;
import java.util.Optional;

/**
 * A row of a view (a read model in the event store) that matches a query. The query is made by the
 * projection handler that fills the view.
 *
 * @param position the byte string by which the query sorts the row. See {@link
 *     io.pekkoraft.internal.projection.state.RowRange}
 * @param value the serialized row. It may be empty if the handler has requested only keys
 */
record MatchedRow(Bytes position, String key, Optional<Payload> value) {}
