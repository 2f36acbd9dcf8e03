package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.Payload;
import java.util.Optional;

/**
 * A row that the query of a handler selects.
 *
 * @param position see {@link io.pekkoraft.internal.projection.state.RowRange}
 * @param value may be empty if the handler has asked only for keys
 */
record MatchedRow(Bytes position, String key, Optional<Payload> value) {}
