package io.pekkoraft.internal.recovery.export;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.List;
import java.util.Optional;

/**
 * The secondary index keys that a row of a view had when it was exported. A view is a read model
 * that a projection maintains in the event store. Only the application can compute index keys.
 * Without the exported keys, the indexes of an imported view cannot answer queries until the view's
 * projection has run and filled them again.
 *
 * <p>Index keys repeat fields of the row, so they must not be imported after an edit that has, for
 * example, removed personal data from the row. The keys are therefore used only if the hash of the
 * payload is unchanged.
 *
 * @param sha256 the hash of the payload from which the index keys were computed
 */
public record RowOrigin(String sha256, List<Bytes> indexKeys) {

  static RowOrigin of(RowChange row) {
    return new RowOrigin(row.value().orElseThrow().sha256(), row.indexKeys());
  }

  /**
   * Returns the exported index keys, or empty if the bytes of {@code payload} differ from those of
   * the payload that was exported.
   */
  public Optional<List<Bytes>> indexKeysOf(Payload payload) {
    return Optional.of(indexKeys).filter(keys -> payload.sha256().equals(sha256));
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static RowOrigin decode(byte[] bytes) {
    var in = new RecordInput(bytes);
    return new RowOrigin(in.text(), in.list(RecordInput::bytes));
  }

  @JsonValue
  byte[] encode() {
    return new RecordOutput().text(sha256).list(indexKeys, RecordOutput::bytes).toArray();
  }
}
