package io.pekkoraft.tool.migration.jdbc;

import io.pekkoraft.tool.migration.SourceFindings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Finds the names that MySQL takes as equal. With its usual collations, {@code bob} and {@code Bob}
 * are one entity, whose rows keep their own spellings; a copy by rows would split it in two. Only
 * the server knows its collation, so it makes all comparisons.
 *
 * @param tables those in which the column names the same things
 * @param option with which the operator chooses a spelling
 */
record NameSpellings(JdbcDatabase database, List<String> tables, String column, String option) {
  /** Returns the chosen name for each stored spelling of it, and reports those without a choice. */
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
        "The database takes these spellings as one name, but the replicated journal does not. Let"
            + " the application use only one, and pass it to "
            + option
            + ": all their rows then get that one.";
    for (var group : ambiguousNames().map(this::spellingsOf).distinct().toList()) {
      var isChosen = renamed.keySet().containsAll(group);
      findings.ambiguity(isChosen, kind, "'" + String.join("', '", group) + "'");
    }
    return renamed;
  }

  /** Looks within each table and between them, because their collations may differ. */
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
