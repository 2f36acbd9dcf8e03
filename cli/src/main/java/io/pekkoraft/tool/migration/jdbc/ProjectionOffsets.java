package io.pekkoraft.tool.migration.jdbc;

import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.tool.migration.CopyFailures;
import io.pekkoraft.tool.migration.RaftStorage;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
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
 * <p>The offset table may also hold projections of other journals, whose offsets must stay as they
 * are. The table does not say which journal a projection reads, so the operator must decide for
 * each projection whose offset does not show it (see {@link #requireDecided}).
 *
 * @param table the name of the offset table of {@code JdbcProjection} in the target database, or
 *     empty if no offset table is to be read or written
 * @param named the projections that read the copied journal, according to the operator
 * @param skipped the projections that the operator has excluded from the copy
 * @param others offsets that are stored elsewhere. Their translations are only printed for the
 *     operator
 */
public record ProjectionOffsets(
    JdbcDatabase database,
    Optional<String> table,
    Set<String> named,
    Set<String> skipped,
    List<Long> others) {
  /** The manifest of Pekko's {@code Sequence} offset, whose value is stored as a decimal number. */
  private static final String SEQUENCE = "SEQ";

  private static final int FETCH_ROWS = 1000;

  /**
   * One stored offset of a projection. The name and the key are normally those of the {@code
   * ProjectionId} of a projection instance. If the offset belongs to a partition of an external
   * source, such as a Kafka topic, the key identifies that partition instead.
   *
   * @param offset the offset to translate, or empty if the copy cannot continue the projection
   */
  record Position(String name, String key, Kind kind, Optional<Long> offset) {}

  /** What the copy knows about the projection of a {@link Position}. */
  enum Kind {
    /** A row of the offset table, which does not name the journal that its projection reads. */
    OF_ANY_JOURNAL,
    /**
     * A {@code RaftProjection} of the copied journal, or a row of the offset table with its name.
     */
    OF_THIS_JOURNAL,
    /** A paused {@code RaftProjection} of the copied journal. */
    PAUSED,
    /** A {@code RaftProjection} that fills a view, or that reads another source, such as Kafka. */
    NOT_COPYABLE
  }

  /**
   * Returns the {@code Sequence} offsets in the offset table, and the positions that each {@code
   * RaftProjection} has stored in the event store. The skipped projections and those of other
   * namespaces are omitted. So is an instance that reads only slice ranges and owns none of their
   * slices, normally because other instances have taken them over.
   */
  List<Position> read(RaftStorage source) {
    var positions = new ArrayList<Position>();
    var found = new TreeSet<String>();
    var own = new TreeSet<String>();
    for (var projection : source.projections()) {
      found.add(projection.name());
      var isOwn = source.isOwn(projection);
      if (isOwn) {
        own.add(projection.name());
      }
      var isExternal = projection.instances().stream().allMatch(it -> it.sources().isEmpty());
      if ((isOwn || isExternal) && !skipped.contains(projection.name())) {
        projection.offsets().stream()
            .filter(stored -> !projection.instanceOrNew(stored.key()).isRetired())
            .forEach(stored -> positionOf(projection, stored).ifPresent(positions::add));
      }
    }
    table.ifPresent(it ->
        database.stream(
            "SELECT projection_name, projection_key, manifest, current_offset FROM " + it,
            FETCH_ROWS,
            row -> {
              var name = row.getString(1);
              found.add(name);
              // The JdbcProjection that a RaftProjection has replaced reads this journal too. The
              // application returns to it even if the RaftProjection is skipped.
              if (row.getString(3).equals(SEQUENCE)
                  && (own.contains(name) || !skipped.contains(name))) {
                var kind = own.contains(name) ? Kind.OF_THIS_JOURNAL : Kind.OF_ANY_JOURNAL;
                positions.add(
                    new Position(
                        name, row.getString(2), kind, Optional.of(Long.valueOf(row.getString(4)))));
              }
            }));
    CopyFailures.require(
        found.containsAll(named)
            && found.containsAll(skipped)
            && Collections.disjoint(named, skipped),
        "--projection and --skip-projection must name different projections of " + found + ".");
    return positions;
  }

  private static Optional<Position> positionOf(ProjectionState projection, StoredOffset stored) {
    var key = stored.key();
    var readsJournal = projection.instance(key).filter(it -> !it.sources().isEmpty()).isPresent();
    // Do not translate the offset of a projection that fills a view, because the view's rows
    // are not copied. If the view once replaced a SQL table that a JdbcProjection filled, the
    // application returns to that outdated table. The JdbcProjection must then continue from
    // where it was stopped, so its row in the offset table must not get the view's newer
    // offset.
    return stored
        .value()
        .map(value -> {
          if (!readsJournal
              || projection.view().isPresent()
              || !value.manifest().equals(SEQUENCE)) {
            return new Position(projection.name(), key, Kind.NOT_COPYABLE, Optional.empty());
          }
          var kind =
              projection.pauseOf(Optional.of(key)).isPaused() ? Kind.PAUSED : Kind.OF_THIS_JOURNAL;
          var offset = Long.valueOf(new String(value.bytes().toArray(), StandardCharsets.UTF_8));
          return new Position(projection.name(), key, kind, Optional.of(offset));
        });
  }

  /**
   * Fails if the copy would leave a part of a projection behind, or would have to guess which
   * journal a projection reads. A row of the offset table needs no decision if it holds the offset
   * of a stored event or state, or if it neither changes nor affects the new numbers.
   *
   * @param settledTo the offset up to which a row cannot affect the new numbers
   */
  void requireDecided(List<Position> positions, OffsetRenumbering numbers, long settledTo) {
    var problems = new TreeSet<String>();
    for (var position : positions) {
      var name = PrintableText.line(position.name);
      var isNamed = named.contains(position.name);
      var skip = "--skip-projection " + name;
      if (position.kind == Kind.NOT_COPYABLE) {
        problems.add(
            "The projection "
                + name
                + " fills a view, or does not read this journal, so its rows and offsets can't be"
                + " copied. Pass "
                + skip
                + " to leave them behind.");
      } else if (position.kind == Kind.PAUSED && !isNamed && table.isPresent()) {
        problems.add(
            "The projection "
                + name
                + " is paused, and the pause can't be copied. Pass --projection "
                + name
                + " to copy its offsets without the pause, or "
                + skip
                + " to leave them behind.");
      } else if (position.kind == Kind.OF_ANY_JOURNAL
          && !isNamed
          && position.offset.filter(it -> it > settledTo && !numbers.replaces(it)).isPresent()) {
        problems.add(
            "The offset of the projection "
                + name
                + " is not that of a stored event or state. If the projection reads this journal,"
                + " pass --projection "
                + name
                + ". If it reads another journal or namespace, pass "
                + skip
                + ".");
      }
    }
    CopyFailures.require(problems.isEmpty(), String.join("\n", problems));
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
      position.offset.ifPresent(offset ->
          continued.merge(
              id, offset, BinaryOperator.maxBy(Comparator.comparing(numbers::translate))));
    }
    var stored = Set.copyOf(positions);
    var rows = new ArrayList<List<?>>();
    continued.forEach((id, offset) -> {
      var translated = numbers.translate(offset);
      lines.add(id + " continues at " + translated + ", formerly " + offset + ".");
      // Leave an unchanged row alone, because a projection of another journal may be advancing it.
      if (!stored.contains(
          new Position(id.get(0), id.get(1), Kind.OF_ANY_JOURNAL, Optional.of(translated)))) {
        rows.add(List.of(id.get(0), id.get(1), Long.toString(translated)));
      }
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
