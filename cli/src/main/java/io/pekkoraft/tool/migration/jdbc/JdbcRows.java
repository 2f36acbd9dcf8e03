package io.pekkoraft.tool.migration.jdbc;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.tool.migration.EntityItem;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Converts between the table rows of pekko-persistence-jdbc and the events, snapshots and durable
 * states that a migration copies. The constants list the columns of the journal, snapshot and state
 * tables, in the current schema and in the legacy schema.
 */
final class JdbcRows {
  static final List<String> EVENT =
      List.of(
          "persistence_id",
          "sequence_number",
          "ordering",
          "deleted",
          "writer",
          "write_timestamp",
          "adapter_manifest",
          "event_ser_id",
          "event_ser_manifest",
          "event_payload",
          "meta_ser_id",
          "meta_ser_manifest",
          "meta_payload");
  static final List<String> SNAPSHOT =
      List.of(
          "persistence_id",
          "sequence_number",
          "created",
          "snapshot_ser_id",
          "snapshot_ser_manifest",
          "snapshot_payload",
          "meta_ser_id",
          "meta_ser_manifest",
          "meta_payload");
  static final List<String> STATE =
      List.of(
          "persistence_id",
          "revision",
          "global_offset",
          "state_timestamp",
          "tag",
          "state_serial_id",
          "state_serial_manifest",
          "state_payload");
  static final List<String> LEGACY_EVENT =
      List.of("persistence_id", "sequence_number", "ordering", "deleted", "tags", "message");
  static final List<String> LEGACY_SNAPSHOT =
      List.of("persistence_id", "sequence_number", "created", "snapshot");

  private JdbcRows() {}

  /** Returns the column values of an event, in the order of {@link #EVENT}. */
  static List<Object> values(String id, EventRecord event, long offset, boolean isDeleted) {
    var values =
        new ArrayList<Object>(
            List.of(
                id,
                event.sequenceNr(),
                offset,
                isDeleted,
                event.writer(),
                event.timestamp(),
                event.adapterManifest()));
    add(values, Optional.of(event.payload()));
    add(values, event.metadata());
    return values;
  }

  static List<Object> values(String id, SnapshotRecord snapshot) {
    var values = new ArrayList<Object>(List.of(id, snapshot.sequenceNr(), snapshot.timestamp()));
    add(values, Optional.of(snapshot.payload()));
    add(values, snapshot.metadata());
    return values;
  }

  static List<Object> values(String id, EntityItem.State state, long offset) {
    var payload = state.payload();
    return Arrays.asList(
        id,
        state.revision(),
        offset,
        state.timestamp(),
        state.tag().isEmpty() ? null : state.tag(),
        payload.serializerId(),
        payload.manifest().isEmpty() ? null : payload.manifest(),
        payload.bytes().toArray());
  }

  private static void add(List<Object> values, Optional<Payload> payload) {
    values.add(payload.map(Payload::serializerId).orElse(null));
    values.add(payload.map(Payload::manifest).orElse(null));
    values.add(payload.map(present -> present.bytes().toArray()).orElse(null));
  }

  static EventRecord event(ResultSet row) throws SQLException {
    return event(row, Set.of((String[]) row.getArray("tags").getArray()));
  }

  static EventRecord event(ResultSet row, Set<String> tags) throws SQLException {
    return new EventRecord(
        row.getLong("sequence_number"),
        timestamp(row, "write_timestamp"),
        text(row, "writer"),
        payload(row, "event"),
        text(row, "adapter_manifest"),
        metadata(row),
        tags);
  }

  static SnapshotRecord snapshot(ResultSet row) throws SQLException {
    return new SnapshotRecord(
        row.getLong("sequence_number"),
        timestamp(row, "created"),
        payload(row, "snapshot"),
        metadata(row));
  }

  static EntityItem state(ResultSet row) throws SQLException {
    var payload =
        new Payload(
            row.getInt("state_serial_id"),
            text(row, "state_serial_manifest"),
            Bytes.wrap(row.getBytes("state_payload")));
    return new EntityItem.State(
        row.getLong("revision"), timestamp(row, "state_timestamp"), payload, text(row, "tag"));
  }

  private static Optional<Payload> metadata(ResultSet row) throws SQLException {
    return row.getObject("meta_ser_id") == null || row.getObject("meta_payload") == null
        ? Optional.empty()
        : Optional.of(payload(row, "meta"));
  }

  private static Payload payload(ResultSet row, String prefix) throws SQLException {
    return new Payload(
        row.getInt(prefix + "_ser_id"),
        text(row, prefix + "_ser_manifest"),
        Bytes.wrap(row.getBytes(prefix + "_payload")));
  }

  /**
   * Reads a timestamp in milliseconds since 1970. An unknown time (0 or null) is returned as 1,
   * because the event store would replace 0 with the time of the write.
   */
  static long timestamp(ResultSet row, String column) throws SQLException {
    return Math.max(1, row.getLong(column));
  }

  static String text(ResultSet row, String column) throws SQLException {
    return Objects.requireNonNullElse(row.getString(column), "");
  }
}
