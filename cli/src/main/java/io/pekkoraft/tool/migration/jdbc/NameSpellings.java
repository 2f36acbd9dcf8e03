package io.pekkoraft.tool.migration.jdbc;

import io.pekkoraft.tool.migration.SourceFindings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Finds the persistence ids or tags that are spelled differently but that MySQL treats as equal,
 * and maps them to the spelling that the operator has chosen. A migration needs this mapping to
 * copy rows from MySQL to the event store (this library's storage for Pekko Persistence).
 *
 * <p>With MySQL's usual collations, {@code bob} and {@code Bob} are the same entity, although each
 * row keeps the spelling with which it was written. The event store compares names exactly, so
 * copying the rows unchanged would split the entity in two. All comparisons are made in SQL,
 * because they depend on the server's collation.
 *
 * @param tables the tables in which {@code column} refers to the same set of names
 * @param option the command-line option with which the operator chooses a spelling, for use in
 *     messages
 */
record NameSpellings(JdbcDatabase database, List<String> tables, String column, String option) {
  /**
   * Returns a map from each stored spelling of a chosen name to the chosen name. Names with several
   * spellings are reported to the findings, and prevent the copy unless the operator has chosen a
   * spelling.
   */
  Map<String, String> resolve(Set<String> chosen, SourceFindings findings) {
    var renamed = new HashMap<String, String>();
    for (var name : chosen) {
      for (var spelling : spellingsOf(name)) {
        if (renamed.put(spelling, name) != null) {
          findings.obstacle("Give " + option + " only one spelling of a name.", name);
        }
      }
    }
    var kind =
        "The database takes these spellings as one name, but the replicated journal does not."
            + " Change the application to use only one spelling, and pass that spelling to "
            + option
            + ". The rows of all these spellings are then copied under the chosen name.";
    for (var group : ambiguousNames().map(this::spellingsOf).distinct().toList()) {
      var isChosen = renamed.keySet().containsAll(group);
      findings.ambiguity(isChosen, kind, "'" + String.join("', '", group) + "'");
    }
    return renamed;
  }

  /**
   * Returns the names that are stored with more than one spelling. The tables may have different
   * collations, so separate queries search within each table and between the tables.
   */
  private Stream<String> ambiguousNames() {
    var within = "SELECT %1$s FROM %2$s GROUP BY 1 HAVING min(hex(%1$s)) <> max(hex(%1$s))";
    var between =
        "SELECT a.%1$s FROM %2$s a WHERE hex(CONVERT(a.%1$s USING utf8mb4)) <> (SELECT"
            + " hex(CONVERT(b.%1$s USING utf8mb4)) FROM %3$s b WHERE b.%1$s = a.%1$s LIMIT 1)";
    return Stream.concat(
            tables.stream().map(table -> JdbcDatabase.sql(within, column, table)),
            tables.stream()
                .skip(1)
                .map(table -> JdbcDatabase.sql(between, column, table, tables.get(0))))
        .flatMap(query -> database.query(query, row -> row.getString(1)).stream());
  }

  private Set<String> spellingsOf(String name) {
    var spellings = new TreeSet<String>();
    for (var table : tables) {
      var query =
          JdbcDatabase.sql(
              "SELECT DISTINCT %1$s, hex(%1$s) FROM %2$s WHERE %1$s = ?", column, table);
      spellings.addAll(database.query(query, row -> row.getString(1), name));
    }
    return spellings;
  }
}
