package io.pekkoraft.internal.recovery.export;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.List;

/**
 * The persistence id and the tags that an {@link ExportLine} had when it was exported. An operator
 * may edit an export before importing it, and the import detects changed ids and tags by comparing
 * the line with its origin. The origin is written in Base64, so that a search-and-replace of a name
 * across the whole file does not change the origin too.
 *
 * @param persistenceId the original persistence id, qualified by its {@code Namespace}, which
 *     separates the ids of one tenant from those of other tenants
 */
public record LineOrigin(String persistenceId, List<String> tags) {
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static LineOrigin decode(byte[] bytes) {
    var in = new RecordInput(bytes);
    return new LineOrigin(in.text(), in.list(RecordInput::text));
  }

  @JsonValue
  byte[] encode() {
    return new RecordOutput().text(persistenceId).list(tags, RecordOutput::text).toArray();
  }
}
