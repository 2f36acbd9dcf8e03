package io.pekkoraft.tool.migration.cassandra;

import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.data.ByteUtils;
import com.datastax.oss.driver.api.core.uuid.Uuids;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.tool.migration.PekkoEnvelopes;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;

/**
 * Decodes the rows of pekko-persistence-cassandra into events and snapshots, without deserializing
 * their payloads.
 *
 * <p>It also supports tables that Akka's plugin created before its version 1.0. Such tables may
 * have no metadata columns, may store the tags in three separate columns, and may hold whole Pekko
 * Persistence envelopes in the columns {@code message} and {@code snapshot}.
 */
final class CassandraRows {
  private static final List<String> TAG_COLUMNS = List.of("tag_name", "tag1", "tag2", "tag3");

  private CassandraRows() {}

  /** Decodes the event in a row of the journal table or of the table {@code tag_views}. */
  static EventRecord event(Row row) throws IOException {
    var tags = new HashSet<String>();
    TAG_COLUMNS.stream().filter(column -> has(row, column)).map(row::getString).forEach(tags::add);
    if (has(row, "tags")) {
      tags.addAll(row.getSet("tags", String.class));
    }
    var number = row.getLong("sequence_nr");
    var millis = Math.max(1, Uuids.unixTimestamp(row.getUuid("timestamp")));
    if (has(row, "message")) {
      return PekkoEnvelopes.event(bytes(row, "message"), tags)
          .withSequenceNr(number)
          .withTimestamp(millis);
    }
    return new EventRecord(
        number,
        millis,
        text(row, "writer_uuid"),
        payload(row, "event", ""),
        text(row, "event_manifest"),
        metadata(row),
        tags);
  }

  static SnapshotRecord snapshot(Row row) throws IOException {
    var state =
        has(row, "snapshot")
            ? PekkoEnvelopes.snapshot(bytes(row, "snapshot"))
            : payload(row, "snapshot_data", "");
    return new SnapshotRecord(
        row.getLong("sequence_nr"), Math.max(1, row.getLong("timestamp")), state, metadata(row));
  }

  private static Optional<Payload> metadata(Row row) throws IOException {
    return has(row, "meta") ? Optional.of(payload(row, "meta", "meta_")) : Optional.empty();
  }

  private static Payload payload(Row row, String column, String prefix) throws IOException {
    var bytes = Bytes.wrap(bytes(row, column));
    return new Payload(row.getInt(prefix + "ser_id"), text(row, prefix + "ser_manifest"), bytes);
  }

  private static byte[] bytes(Row row, String column) throws IOException {
    if (!has(row, column)) {
      throw new IOException("The column " + column + " is null.");
    }
    return ByteUtils.getArray(row.getByteBuffer(column));
  }

  private static String text(Row row, String column) {
    return has(row, column) ? row.getString(column) : "";
  }

  private static boolean has(Row row, String column) {
    return row.getColumnDefinitions().contains(column) && !row.isNull(column);
  }
}
