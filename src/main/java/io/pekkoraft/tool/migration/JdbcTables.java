package io.pekkoraft.tool.migration;

import java.sql.SQLException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Finds the tables of a source. An unused one need not exist, but none may be overlooked. */
final class JdbcTables {
  /** The SQLSTATE of a missing table in PostgreSQL, and in MySQL. */
  private static final Set<String> MISSING = Set.of("42P01", "42S02");

  private JdbcTables() {}

  /**
   * @param names the operator's names by the default ones; empty for a table that is unused
   * @param typicalColumns by which such a table is recognized under another name
   * @return the name in SQL; empty if the table is unused
   * @throws IllegalStateException if the table is missing, but was named or may have another name
   */
  static Optional<String> find(
      JdbcDatabase database,
      Map<String, String> names,
      String defaultName,
      String... typicalColumns) {
    var name = names.getOrDefault(defaultName, defaultName);
    if (name.isEmpty()) {
      return Optional.empty();
    } else if (exists(database, name)) {
      return Optional.of(name);
    }
    Passes.require(
        !names.containsKey(defaultName), "The table " + name + " does not exist. Check --table.");
    var similar = database.tablesWith(typicalColumns[0]);
    Stream.of(typicalColumns).skip(1).map(database::tablesWith).forEach(similar::retainAll);
    Passes.require(
        similar.isEmpty(),
        String.format(
            Locale.ROOT,
            "The table %1$s does not exist, but %2$s may have its data. Name it with --table"
                + " %1$s=NAME. If the application has no such table, pass --table %1$s= instead.",
            defaultName,
            similar));
    return Optional.empty();
  }

  static boolean exists(JdbcDatabase database, String table) {
    try {
      database.query("SELECT 1 FROM " + table + " LIMIT 0", row -> true);
      return true;
    } catch (IllegalStateException e) {
      if (e.getCause() instanceof SQLException cause
          && MISSING.contains(String.valueOf(cause.getSQLState()))) {
        return false;
      }
      throw e;
    }
  }
}
