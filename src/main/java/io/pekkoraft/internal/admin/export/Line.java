package io.pekkoraft.internal.admin.export;

import static com.fasterxml.jackson.annotation.JsonFormat.Shape.STRING;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonSubTypes.Type;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.ProjectionState;
import io.pekkoraft.internal.eventstore.schema.OffsetGaps.Gap;
import io.pekkoraft.internal.eventstore.schema.TimeMark;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * One line of an export. The names are a public format, and docs/guide/export.md gives their
 * meanings. Ids and tags are those that the application uses, without their namespace. Offsets are
 * strings, because jq would round such numbers; 0 stands for none.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
@JsonSubTypes({
  @Type(name = "header", value = Line.Header.class),
  @Type(name = "entity", value = Line.Entity.class),
  @Type(name = "event", value = Line.Event.class),
  @Type(name = "snapshot", value = Line.Snapshot.class),
  @Type(name = "state", value = Line.State.class),
  @Type(name = "deletion-mark", value = Line.DeletionMark.class),
  @Type(name = "projection", value = Line.Projection.class),
  @Type(name = "offset", value = Line.Offset.class),
  @Type(name = "row", value = Line.Row.class),
  @Type(name = "order", value = Line.Order.class),
  @Type(name = "end", value = Line.End.class)
})
public sealed interface Line {
  int FORMAT = 1;

  /**
   * @param offset all writes up to it precede the export, so the next one may begin after it
   * @param partial empty for a full export
   */
  record Header(
      int format,
      Optional<Instant> timestamp,
      @JsonFormat(shape = STRING) long offset,
      Optional<Selection> partial)
      implements Line {}

  /** What an export is limited to. */
  record Selection(
      Optional<String> namespace,
      Optional<String> prefix,
      Optional<String> tag,
      @JsonFormat(shape = STRING) Optional<Long> after) {}

  /**
   * See {@link io.pekkoraft.internal.eventstore.schema.Head}.
   *
   * @param offset at which the query for persistence ids lists the id
   */
  record Entity(
      String namespace,
      String id,
      long highestSequenceNr,
      long deletedTo,
      long erasedAt,
      boolean deleted,
      @JsonFormat(shape = STRING) long offset,
      Optional<Origin> origin)
      implements Line {}

  record Event(
      String namespace,
      String id,
      long sequenceNr,
      @JsonFormat(shape = STRING) long offset,
      Optional<Instant> timestamp,
      List<String> tags,
      Value payload,
      Optional<Value> metadata,
      String adapterManifest,
      String writer,
      Optional<Origin> origin)
      implements Line {}

  record Snapshot(
      String namespace,
      String id,
      long sequenceNr,
      Optional<Instant> timestamp,
      Value payload,
      Optional<Value> metadata,
      Optional<Origin> origin)
      implements Line {}

  /**
   * @param tags at most one. It is a list, so that one edit retags both events and states
   * @param deleted whether this is a tombstone, which has no payload
   */
  record State(
      String namespace,
      String id,
      long revision,
      @JsonFormat(shape = STRING) long offset,
      Optional<Instant> timestamp,
      List<String> tags,
      boolean deleted,
      Optional<Value> payload,
      Optional<Origin> origin)
      implements Line {}

  /**
   * A payload. An export always has its bytes.
   *
   * @param json the command line adds it, which spares the node the work and the memory
   */
  record Value(
      int serializerId, String manifest, Optional<JsonNode> json, Optional<byte[]> base64) {
    static Value of(Payload payload) {
      var bytes = Optional.of(payload.bytes().toArray());
      return new Value(payload.serializerId(), payload.manifest(), Optional.empty(), bytes);
    }
  }

  record DeletionMark(int slice, int topic) implements Line {}

  record Projection(
      String projection,
      long generation,
      ProjectionState.Origin start,
      boolean paused,
      List<Instance> instances,
      Optional<View> view)
      implements Line {}

  record Instance(String key, boolean paused, List<Feed> sources) {}

  record View(
      long rows,
      List<String> indexes,
      List<String> completeIndexes,
      Optional<byte[]> backfillFrom) {}

  record Offset(String projection, String key, boolean partition, Optional<Value> payload)
      implements Line {}

  record Row(String projection, String key, Value payload, List<byte[]> indexKeys)
      implements Line {}

  /**
   * What one group knows of its offsets: their times, and those that belong to a lost history.
   *
   * @param offset the highest that it has assigned or promised
   */
  record Order(
      @JsonFormat(shape = STRING) long offset,
      List<TimeMark> timeMarks,
      List<Gap> gaps,
      @JsonFormat(shape = STRING) List<Long> refused)
      implements Line {}

  /**
   * @param count of the lines between the header and this one
   */
  record End(long count) implements Line {}
}
