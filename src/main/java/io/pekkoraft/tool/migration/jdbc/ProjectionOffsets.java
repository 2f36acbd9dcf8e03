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
 * The offsets with which projections continue after a {@link CopyToJdbc}.
 *
 * <p>The copy gives most events new offsets ({@link OffsetRenumbering}). A projection that kept its
 * old one would be far ahead of the tables, and skip all later events.
 *
 * @param table of {@code JdbcProjection}, in the target's database
 * @param names of the projections that read the copied journal; empty if all do
 * @param others offsets that are stored elsewhere, and whose translation is only printed
 */
public record ProjectionOffsets(
    JdbcDatabase database, Optional<String> table, Set<String> names, List<Long> others) {
  /** The manifest of Pekko's {@code Sequence}, which is stored as a decimal number. */
  private static final String SEQUENCE = "SEQ";

  /**
   * @param offset empty if it is no position in this journal, or belongs to a view
   */
  record Position(String name, String key, Optional<Long> offset) {}

  /** Those of the table, and those of each {@code RaftProjection}. */
  List<Position> read(RaftStorage source) {
    var positions = new ArrayList<Position>();
    table.ifPresent(
        name ->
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
        // The rows of a view are not copied, so its former table continues at its former offset.
        var offset =
            stored
                .value()
                .filter(
                    it ->
                        readsJournal
                            && projection.view().isEmpty()
                            && it.manifest().equals(SEQUENCE))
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

  /** Writes the table in one transaction, and returns a line for each offset. */
  List<String> translate(List<Position> positions, OffsetRenumbering numbers) {
    var lines = new ArrayList<String>();
    var continued = new LinkedHashMap<List<String>, Long>();
    for (var position : positions) {
      var id = List.of(position.name, position.key);
      // An instance that became a RaftProjection has left an older offset in the table.
      position.offset.ifPresentOrElse(
          offset ->
              continued.merge(
                  id, offset, BinaryOperator.maxBy(Comparator.comparing(numbers::translate))),
          () -> lines.add(id + " is a view, or has another source: its offset was left alone."));
    }
    var rows = new ArrayList<List<?>>();
    continued.forEach(
        (id, offset) -> {
          lines.add(
              id + " continues at " + numbers.translate(offset) + ", formerly " + offset + ".");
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
