package io.pekkoraft.internal.recovery.export;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.List;

/**
 * The id and the tags with which a line was exported. An import compares them with those that the
 * line has now. They are written in Base64, so that an edit which replaces a name wherever it
 * occurs leaves them as they are.
 *
 * @param persistenceId qualified by its namespace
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
