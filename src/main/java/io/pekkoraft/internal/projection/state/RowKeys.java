package io.pekkoraft.internal.projection.state;

import java.util.Optional;

/**
 * How the tables of a view share its keys. The stored key of a row begins with the name of its
 * table and a zero, and the id of an index with that name and a slash. So commits, backfills and
 * sweeps treat all tables as one. This is part of the format on disk.
 */
public final class RowKeys {
  /** The name of the table that a view declares with its own row type. */
  public static final String UNNAMED = "";

  private RowKeys() {}

  public static String of(String table, String keyInTable) {
    return table + '\0' + keyInTable;
  }

  public static String tableOf(String key) {
    return key.substring(0, Math.max(0, key.indexOf('\0')));
  }

  public static String keyInTable(String key) {
    return key.substring(key.indexOf('\0') + 1);
  }

  /** For example, {@code orders/customer:text}. The unnamed table adds nothing. */
  public static String indexId(String table, String idInTable) {
    return table.equals(UNNAMED) ? idInTable : table + '/' + idInTable;
  }

  public static String tableOfIndex(String id) {
    return id.substring(0, Math.max(0, id.indexOf('/')));
  }

  /** Whether a row may have several entries in the index. */
  public static boolean hasSeveralValues(Optional<String> index) {
    return index.filter(id -> id.contains("[]")).isPresent();
  }
}
