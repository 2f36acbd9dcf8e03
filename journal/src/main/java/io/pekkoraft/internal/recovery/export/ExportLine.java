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
 * One line of an export, which is the JSON Lines file that {@code ctl export} writes from the event
 * store and that {@code migrate from-export} reads. The nested records are bound to JSON, so their
 * component names are part of a public format, which docs/journal/export.md describes.
 *
 * <p>In a line that has a {@code namespace} (tenant), the persistence id and the tags appear as the
 * application uses them, without the prefix of that namespace. An offset is the position of a write
 * in the order of all writes to the store, and 0 means that there is no offset. Offsets are written
 * as strings, because tools such as jq would round numbers of that size.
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
   * The first line of an export. An export is written from a backup of the event store.
   *
   * <p>An <em>incremental export</em> contains only the writes after a given offset, which is
   * normally the value of {@code next} in the previous export. It omits the events above its own
   * {@code next}, so that they are not repeated in the incremental export that continues from
   * there. An export that is not incremental includes those events.
   *
   * @param offset the offset of the last write in the backup
   * @param next the offset after which the next incremental export continues. It is chosen before
   *     the backup starts, and the backup contains every write up to it. The backup may also
   *     contain some, but not all, of the writes above it; see {@link ExportOffset}
   * @param partial the filters of a partial export, or empty for a full export
   * @param gaps the offset ranges from which no query may resume; see {@link Gap}. The list is
   *     empty for a partial export
   */
  record Header(
      int format,
      Optional<Instant> timestamp,
      @JsonFormat(shape = STRING) long offset,
      @JsonFormat(shape = STRING) long next,
      Optional<Selection> partial,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Gap> gaps)
      implements ExportLine {}

  /**
   * A range of offsets, above {@code after} and up to {@code to}, in which the slices {@code
   * minSlice} to {@code maxSlice} have no writes. Earlier writes may have had such offsets, but
   * were discarded, for example by a restore from a backup. A reader that has stored such an offset
   * may have seen writes that no longer exist, so no query may resume from it.
   */
  record Gap(
      @JsonFormat(shape = STRING) long after,
      @JsonFormat(shape = STRING) long to,
      int minSlice,
      int maxSlice) {}

  /**
   * The filters that limit an export. If all filters are empty, the export is a full export.
   *
   * @param prefix the prefix of the persistence ids to export
   * @param after for an incremental export, the offset after which the export starts
   */
  record Selection(
      Optional<String> namespace,
      Optional<String> prefix,
      Optional<String> tag,
      @JsonFormat(shape = STRING) Optional<Long> after) {
    /** Selects the default namespace if a prefix or a tag is given without a namespace. */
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
   * The sequence numbers of one persistence id. They are taken from the record that the event store
   * keeps for each entity; see {@link io.pekkoraft.internal.store.schema.EntityHead}.
   *
   * @param deletedTo the sequence number up to which the events are deleted
   * @param erasedAt normally the sequence number of the last deletion of the whole entity, or 0 if
   *     there was no such deletion or the sequence numbers have been reset since. Such a deletion
   *     uses up one sequence number, as an event would
   * @param deleted normally true if the whole entity, including any durable state, has been
   *     deleted, and has not been written since
   * @param offset the offset at which the query for persistence ids lists this id, or 0 if the id
   *     is not listed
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
   * One event of an entity.
   *
   * @param skipped the number of unused sequence numbers directly before this event, not counting
   *     those within the range of deleted events. An import uses this count to distinguish sequence
   *     numbers that were never used from a missing line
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
   * The durable state of an entity.
   *
   * @param tags the tag of the state, if it has one. The field is a list, as for events, so that an
   *     operator who edits the export can change the tags of events and states in the same way
   * @param deleted true if this line is the tombstone of a deleted state, which has no payload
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
   * A serialized payload.
   *
   * @param json the payload in readable form, which {@code ctl export} adds, where possible, while
   *     it writes the line
   * @param base64 the stored bytes. An export always includes them
   * @param original the exported bytes of a payload whose {@code json} was edited. The operator
   *     creates this field by renaming {@code base64}, so that the values that were not edited stay
   *     exact
   */
  record Value(
      @JsonProperty(required = true) int serializerId,
      String manifest,
      Optional<JsonNode> json,
      Optional<byte[]> base64,
      Optional<byte[]> original) {
    static Value of(Payload payload) {
      var bytes = Optional.of(payload.bytes().toArray());
      return new Value(
          payload.serializerId(), payload.manifest(), Optional.empty(), bytes, Optional.empty());
    }
  }

  /**
   * A deletion marker, which records that events were deleted from a slice, so that a projection
   * that had not reached {@code offset} can detect that it has missed events.
   *
   * <p>A slice and topic can have many markers whose {@code removedAt} is not 0. One additional
   * line summarizes these markers. Its {@code offset} is the highest {@code offset} among them, so
   * a projection that has reached this offset does not have to check them one by one. The summary
   * has no {@code removedAt}. Its topic is the bitwise complement of their topic, which
   * distinguishes it from an ordinary marker.
   *
   * @param topic the hash that identifies the affected queries, such as the queries for one tag or
   *     one entity type
   * @param offset the highest offset of the deleted events. If that offset is unknown, the value is
   *     empty or {@link io.pekkoraft.internal.store.DeletionMark#UNKNOWN_OFFSET}
   * @param removedAt the offset at which the events' whole entity was deleted, if projections that
   *     start later may ignore the entity, and otherwise 0; see {@link
   *     io.pekkoraft.internal.store.DeletionMark#removedAt}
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
   * One instance of a projection, such as the instance for one tag or one range of slices. When the
   * number of instances changes, an instance takes over slices that other instances have already
   * processed in part.
   *
   * @param sources the queries that the instance reads, as far as the event store has recorded
   *     them. An example is the query for a tag or for a slice range
   * @param shares the slice ranges that the instance owns, which means that it records how far they
   *     are processed. The instance keeps a range that it has stopped reading until another
   *     instance takes that range over. Each range has an offset up to which it counts as
   *     processed, or 0. The value is normally empty if the instance owns exactly the slice ranges
   *     in {@code sources}, and all these offsets are 0
   * @param retired true if the instance is marked as no longer running, for example by {@code ctl
   *     retire}
   */
  record Instance(
      String key,
      boolean paused,
      List<Feed> sources,
      Optional<List<Share>> shares,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean retired) {}

  record Share(Feed source, @JsonFormat(shape = STRING) long after) {}

  /**
   * The metadata of a view, which is a read model that a projection stores in the event store.
   *
   * @param backfilling true if the existing rows are still being reindexed, so that some rows may
   *     have the entries of an earlier set of indexes. The export does not record how far the
   *     reindexing has come, so the reindexing starts again at the first row after an import
   * @param tables the tables of the view, or empty if the view has only an unnamed table with text
   *     keys
   */
  record View(
      long rows,
      List<String> indexes,
      List<String> completeIndexes,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean backfilling,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Release> release,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<List<Table>> tables) {}

  /**
   * One table of a view.
   *
   * @param name the name of the table, or the empty string for the unnamed table
   * @param keyType the types of the parts of the key, such as {@code text+number}
   * @param lacksEvents true if events were processed by a release of the application that did not
   *     have this table
   */
  record Table(
      String name,
      String keyType,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean lacksEvents) {
    /**
     * The tables of a view whose line does not list any tables: a single unnamed table with text
     * keys.
     */
    public static final List<Table> PLAIN = List.of(new Table("", "text", false));
  }

  /**
   * The release of the application that is recorded as the newest for a view. Of the releases that
   * have started the view's projection, this is normally the one that declares the highest version
   * of the view.
   *
   * @param version the version that the application has declared for the view
   * @param shape a hash of the fields of the view's rows
   */
  record Release(int version, String shape) {}

  record Offset(String projection, String key, boolean partition, Optional<Value> payload)
      implements ExportLine {}

  /**
   * One row of a view.
   *
   * @param table the name of the row's table, or empty for the unnamed table
   * @param key the key of the row. In JSON, a simple key is a string, and a compound key is the
   *     list of its parts
   * @param origin the index keys and the hash of the payload that the row had when it was exported.
   *     An import uses the keys only if the payload still has that hash. An export includes this
   *     field if the view has indexes
   * @param indexKeys the index keys in an export that Pekko Raft 0.2.0 wrote. Such an export has
   *     this field instead of {@code origin}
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

  /** A record of what a projection has skipped without processing it; see {@link SkipRecord}. */
  record Skipped(
      String projection,
      String key,
      String offset,
      SkipRecord.Reason reason,
      String cause,
      Instant timestamp,
      Optional<SkipRecord.Event> event)
      implements ExportLine {}

  /**
   * A single offset from which a query has already tried to resume and was rejected, for example
   * because a restore from a backup had discarded the write with this offset. The offset is
   * recorded so that it continues to be rejected.
   */
  record RefusedOffset(@JsonFormat(shape = STRING) long offset) implements ExportLine {}

  /**
   * The last line of a complete export.
   *
   * @param count the number of lines between the header and this line
   * @param origin the {@link HistoryChecksum} at the time of the export. It is empty in a partial
   *     export, and in an export of version 0.3.0 or earlier
   */
  record End(long count, Optional<String> origin) implements ExportLine {}
}
