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
 * The index keys with which a row was exported. Only the application can compute them, so without
 * them the indexes of an imported view answer no query until its projection has run. They repeat
 * fields of the row, and must not outlive an edit that removes personal data from it.
 *
 * @param sha256 of the payload from which they were computed
 */
public record RowOrigin(String sha256, List<Bytes> indexKeys) {

  static RowOrigin of(RowChange row) {
    return new RowOrigin(row.value().orElseThrow().sha256(), row.indexKeys());
  }

  /** Empty if the payload was edited. */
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
