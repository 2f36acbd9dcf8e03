package io.pekkoraft.tool.migration.jdbc;

import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.RaftStorage;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;

/**
 * Reads and translates the offsets of projections, so that the projections can continue after
 * {@link CopyToJdbc} has copied the event store into PostgreSQL.
 *
 * <p>The copy normally gives most events new, much lower offsets (see {@link OffsetRenumbering}). A
 * projection that kept its old offset would then be far ahead of the JDBC tables, and would skip
 * all later events.
 *
 * @param table the name of the offset table of {@code JdbcProjection} in the target database, or
 *     empty if no offset table is to be read or written
 * @param names the names of the projections that read the copied journal, or an empty set if all
 *     projections read it
 * @param others offsets that are stored elsewhere. Their translations are only printed for the
 *     operator
 */
public record ProjectionOffsets(
    JdbcDatabase database, Optional<String> table, Set<String> names, List<Long> others) {
  /** The manifest of Pekko's {@code Sequence} offset, whose value is stored as a decimal number. */
  private static final String SEQUENCE = "SEQ";

  /**
   * One stored offset of a projection. The name and the key are normally those of the {@code
   * ProjectionId} of a projection instance. If the offset belongs to a partition of an external
   * source, such as a Kafka topic, the key identifies that partition instead.
   *
   * @param offset the offset to translate. It is empty if the stored offset is not a {@code
   *     Sequence} offset of this journal, or if the projection maintains a view (tables in the
   *     event store, which are not copied)
   */
  record Position(String name, String key, Optional<Long> offset) {}

  /**
   * Returns the positions that are stored in the offset table, and the positions that each {@code
   * RaftProjection} has stored in the event store. An instance of a {@code RaftProjection} is
   * omitted if it reads only slice ranges and owns none of their slices, normally because other
   * instances have taken them over. If {@code names} is not empty, only the named projections are
   * included.
   */
  List<Position> read(RaftStorage source) {
    var positions = new ArrayList<Position>();
    table.ifPresent(name ->
        positions.addAll(
            database.query(
                "SELECT projection_name, projection_key, manifest, current_offset FROM " + name,
                ProjectionOffsets::positionOf)));
    for (var projection : source.projections()) {
      for (var stored : projection.offsets()) {
        if (projection.instanceOrNew(stored.key()).isRetired()) {
          continue;
        }
        var readsJournal =
            projection.instance(stored.key()).filter(it -> !it.sources().isEmpty()).isPresent();
        // Do not translate the offset of a projection that fills a view, because the view's rows
        // are not copied. If the view once replaced a SQL table that a JdbcProjection filled, the
        // application returns to that outdated table. The JdbcProjection must then continue from
        // where it was stopped, so its row in the offset table must not get the view's newer
        // offset.
        var offset =
            stored
                .value()
                .filter(it ->
                    readsJournal && projection.view().isEmpty() && it.manifest().equals(SEQUENCE))
                .map(it -> Long.valueOf(new String(it.bytes().toArray(), StandardCharsets.UTF_8)));
        positions.add(new Position(projection.name(), stored.key(), offset));
      }
    }
    var found = new TreeSet<>(positions.stream().map(Position::name).toList());
    CopyFailures.require(found.containsAll(names), "--projection must be one of " + found + ".");
    return positions.stream().filter(it -> names.isEmpty() || names.contains(it.name)).toList();
  }

  private static Position positionOf(ResultSet row) throws SQLException {
    var isSequence = row.getString("manifest").equals(SEQUENCE);
    var offset = Optional.of(row.getString("current_offset")).filter(any -> isSequence);
    return new Position(row.getString(1), row.getString(2), offset.map(Long::valueOf));
  }

  /**
   * Translates the offsets, and writes them to the offset table in one transaction if a table was
   * given. Returns the lines that report each offset to the operator.
   */
  List<String> translate(List<Position> positions, OffsetRenumbering numbers) {
    var lines = new ArrayList<String>();
    var continued = new LinkedHashMap<List<String>, Long>();
    for (var position : positions) {
      var id = List.of(position.name, position.key);
      // An instance may have an offset both in the offset table and in the event store, if the
      // application converted it from a JdbcProjection to a RaftProjection. The offset in the table
      // is then outdated, so use the later of the two.
      position.offset.ifPresentOrElse(
          offset ->
              continued.merge(
                  id, offset, BinaryOperator.maxBy(Comparator.comparing(numbers::translate))),
          () ->
              lines.add(
                  id
                      + " fills a view, or does not read this journal, so its offset was not"
                      + " translated."));
    }
    var rows = new ArrayList<List<?>>();
    continued.forEach((id, offset) -> {
      lines.add(id + " continues at " + numbers.translate(offset) + ", formerly " + offset + ".");
      rows.add(List.of(id.get(0), id.get(1), Long.toString(numbers.translate(offset))));
    });
    for (var offset : others) {
      var known = OffsetRenumbering.stays(offset) ? Math.min(offset, numbers.base()) : offset;
      lines.add("The offset " + offset + " becomes " + numbers.translate(known) + ".");
    }
    var upsert =
        """
        INSERT INTO %s (projection_name, projection_key, current_offset, manifest, mergeable, last_updated)
        VALUES (?, ?, ?, 'SEQ', false, 0) ON CONFLICT (projection_name, projection_key)
        DO UPDATE SET current_offset = excluded.current_offset, manifest = excluded.manifest
        """;
    table.ifPresent(name -> database.update(Map.of(JdbcDatabase.sql(upsert, name), rows)));
    lines.add(
        table
            .map(name -> "The table " + name + " has these offsets now.")
            .orElse("No offset was written."));
    return lines;
  }
}
