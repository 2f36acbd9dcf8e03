package io.pekkoraft.internal.recovery.export;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The persistence id and the tags that an {@link ExportLine} had when it was exported, and a
 * checksum of its content. An operator may edit an export before importing it, and the import
 * detects such edits by comparing the line with its origin. The origin is written in Base64, so
 * that a search-and-replace of a name across the whole file does not change the origin too.
 *
 * @param persistenceId the original persistence id, qualified by its {@code Namespace}, which
 *     separates the ids of one tenant from those of other tenants
 * @param checksum for an event or a durable state, the CRC-32C of the bytes of the payload and the
 *     metadata; version 0.3.0 wrote none. For a snapshot, the sum of {@link #eventDigest} over all
 *     events of its entity; version 0.4.0 wrote none. For an entity with deleted events, 0 if a
 *     snapshot includes them, and otherwise {@code deletedTo}; version 0.4.0 wrote none either
 */
public record LineOrigin(String persistenceId, List<String> tags, Optional<Long> checksum) {
  public LineOrigin(String persistenceId, List<String> tags) {
    this(persistenceId, tags, Optional.empty());
  }

  /**
   * Returns the origin of an event or a durable state.
   *
   * @param values the payload, if there is one, followed by the metadata, if there is any
   */
  public static LineOrigin of(String persistenceId, List<String> tags, Stream<Payload> values) {
    var checksum = new CRC32C();
    values.forEach(value -> checksum.update(value.bytes().buffer()));
    return new LineOrigin(persistenceId, tags, Optional.of(checksum.getValue()));
  }

  /**
   * Returns a checksum that ties the exported bytes of this origin's event to a sequence number.
   */
  public long eventDigest(long sequenceNr) {
    var digest = new CRC32C();
    digest.update(new RecordOutput().number(sequenceNr).number(checksum.orElse(0L)).toArray());
    return digest.getValue();
  }

  public boolean hasIdAndTagsOf(LineOrigin other) {
    return persistenceId.equals(other.persistenceId) && tags.equals(other.tags);
  }

  /** Returns true if a line that was exported with this origin would still be exported with it. */
  public boolean matches(LineOrigin now) {
    return hasIdAndTagsOf(now) && (checksum.isEmpty() || checksum.equals(now.checksum));
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static LineOrigin decode(byte[] bytes) {
    var in = new RecordInput(bytes);
    return new LineOrigin(
        in.text(),
        in.list(RecordInput::text),
        in.hasMore() ? Optional.of(in.number()) : Optional.empty());
  }

  @JsonValue
  byte[] encode() {
    var out = new RecordOutput().text(persistenceId).list(tags, RecordOutput::text);
    checksum.ifPresent(out::number);
    return out.toArray();
  }
}
