package io.pekkoraft.internal.recovery.export;

import static com.fasterxml.jackson.annotation.JsonFormat.Feature.ACCEPT_SINGLE_VALUE_AS_ARRAY;
import static com.fasterxml.jackson.annotation.JsonFormat.Feature.WRITE_SINGLE_ELEM_ARRAYS_UNWRAPPED;
import static com.fasterxml.jackson.annotation.JsonFormat.Shape.STRING;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonSubTypes.Type;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.internal.projection.state.ProjectionGap.Rejection;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Payload;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * One line of an export. The names are a public format, and docs/journal/export-format.md gives
 * their meanings. Ids and tags are those that the application uses, without their namespace.
 * Offsets are strings, because jq would round such numbers; 0 stands for none.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
@JsonSubTypes({
  @Type(name = "header", value = ExportLine.Header.class),
  @Type(name = "entity", value = ExportLine.Entity.class),
  @Type(name = "event", value = ExportLine.Event.class),
  @Type(name = "snapshot", value = ExportLine.Snapshot.class),
  @Type(name = "state", value = ExportLine.State.class),
  @Type(name = "deletion-mark", value = ExportLine.DeletionMark.class),
  @Type(name = "projection", value = ExportLine.Projection.class),
  @Type(name = "offset", value = ExportLine.Offset.class),
  @Type(name = "skip", value = ExportLine.Skipped.class),
  @Type(name = "row", value = ExportLine.Row.class),
  @Type(name = "refused-offset", value = ExportLine.RefusedOffset.class),
  @Type(name = "end", value = ExportLine.End.class)
})
public sealed interface ExportLine {
  int FORMAT = 1;

  /**
   * @param offset of the last write in the export
   * @param next no later write gets an offset up to this one, so the next export may begin after
   *     it. Only an incremental export leaves out the events above it
   * @param partial empty for a full export
   * @param gaps empty for a partial export
   */
  record Header(
      int format,
      Optional<Instant> timestamp,
      @JsonFormat(shape = STRING) long offset,
      @JsonFormat(shape = STRING) long next,
      Optional<Selection> partial,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Gap> gaps)
      implements ExportLine {}

  /** Offsets that these slices have never had, unless in a history that was discarded. */
  record Gap(
      @JsonFormat(shape = STRING) long after,
      @JsonFormat(shape = STRING) long to,
      int minSlice,
      int maxSlice) {}

  /** What an export is limited to. */
  record Selection(
      Optional<String> namespace,
      Optional<String> prefix,
      Optional<String> tag,
      @JsonFormat(shape = STRING) Optional<Long> after) {
    /**
     * As in all tools, a prefix or a tag is one of the default namespace unless another is named.
     */
    public Selection {
      if (namespace.isEmpty() && (prefix.isPresent() || tag.isPresent())) {
        namespace = Optional.of("");
      }
    }

    boolean isPartial() {
      return namespace.isPresent() || after.isPresent();
    }
  }

  /**
   * See {@link io.pekkoraft.internal.store.schema.EntityHead}.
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
      Optional<LineOrigin> origin)
      implements ExportLine {}

  /**
   * @param skipped the unused numbers directly before it, which tell a gap from a missing line
   */
  record Event(
      String namespace,
      String id,
      long sequenceNr,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) long skipped,
      @JsonFormat(shape = STRING) long offset,
      Optional<Instant> timestamp,
      List<String> tags,
      Value payload,
      Optional<Value> metadata,
      String adapterManifest,
      String writer,
      Optional<LineOrigin> origin)
      implements ExportLine {}

  record Snapshot(
      String namespace,
      String id,
      long sequenceNr,
      Optional<Instant> timestamp,
      Value payload,
      Optional<Value> metadata,
      Optional<LineOrigin> origin)
      implements ExportLine {}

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
      Optional<LineOrigin> origin)
      implements ExportLine {}

  /**
   * A payload. An export always has its bytes.
   *
   * @param json the payload in readable form, which {@code ctl export} adds while it writes the
   *     line
   */
  record Value(
      @JsonProperty(required = true) int serializerId,
      String manifest,
      Optional<JsonNode> json,
      Optional<byte[]> base64) {
    static Value of(Payload payload) {
      var bytes = Optional.of(payload.bytes().toArray());
      return new Value(payload.serializerId(), payload.manifest(), Optional.empty(), bytes);
    }
  }

  /**
   * @param removedAt see {@link io.pekkoraft.internal.store.DeletionMark#removedAt}
   */
  record DeletionMark(
      int slice,
      int topic,
      @JsonFormat(shape = STRING) Optional<Long> offset,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) @JsonFormat(shape = STRING) long removedAt)
      implements ExportLine {}

  record Projection(
      String projection,
      ProjectionState.Origin start,
      boolean paused,
      List<Instance> instances,
      Optional<View> view,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) long unlistedSkips,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) @JsonFormat(shape = STRING) long gapAcceptedTo,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean missedEvents,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Feed> formerSources,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Share> sourceStarts,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Rejection> rejections)
      implements ExportLine {}

  /**
   * @param shares empty unless the instance has taken over slices, or has handed some over
   * @param retired whether an operator has given the instance up
   */
  record Instance(
      String key,
      boolean paused,
      List<Feed> sources,
      Optional<List<Share>> shares,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean retired) {}

  record Share(Feed source, @JsonFormat(shape = STRING) long after) {}

  /**
   * @param backfilling whether some rows have the entries of other indexes. The position is not
   *     exported, because it would be an encoded key of a row
   * @param tables empty if the view has only an unnamed table whose keys are texts
   */
  record View(
      long rows,
      List<String> indexes,
      List<String> completeIndexes,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean backfilling,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Release> release,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<List<Table>> tables) {}

  /**
   * @param name empty for the unnamed table
   * @param keyType such as {@code text+number}
   */
  record Table(
      String name,
      String keyType,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean lacksEvents) {
    /** The tables of a view whose line names none. */
    public static final List<Table> PLAIN = List.of(new Table("", "text", false));
  }

  /** The newest release that has written a view. */
  record Release(int version, String shape) {}

  record Offset(String projection, String key, boolean partition, Optional<Value> payload)
      implements ExportLine {}

  /**
   * @param origin an export has it if the view has indexes
   * @param table empty for the unnamed table
   * @param key a text, or the list of the parts of a compound key
   * @param indexKeys only an export of 0.2.0 has them, in place of the origin
   */
  record Row(
      String projection,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> table,
      @JsonFormat(with = {ACCEPT_SINGLE_VALUE_AS_ARRAY, WRITE_SINGLE_ELEM_ARRAYS_UNWRAPPED})
          List<String> key,
      Value payload,
      Optional<RowOrigin> origin,
      Optional<List<byte[]>> indexKeys)
      implements ExportLine {}

  /** See {@link SkipRecord}. */
  record Skipped(
      String projection,
      String key,
      String offset,
      SkipRecord.Reason reason,
      String cause,
      Instant timestamp,
      Optional<SkipRecord.Event> event)
      implements ExportLine {}

  /** An offset of a lost history, from which no query may resume. */
  record RefusedOffset(@JsonFormat(shape = STRING) long offset) implements ExportLine {}

  /**
   * @param count of the lines between the header and this one
   */
  record End(long count) implements ExportLine {}
}
