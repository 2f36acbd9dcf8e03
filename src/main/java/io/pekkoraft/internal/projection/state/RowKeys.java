package io.pekkoraft.internal.projection.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.List;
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

  /**
   * The index key that a row gets in place of its keys for an index, if those can't be computed. It
   * begins with a zero, so it lies outside of all indexes. Like any index key it goes away when the
   * row is rewritten or deleted.
   */
  public static Bytes failureKeyOf(String index) {
    return Bytes.wrap(RecordOutput.utf8('\0' + index + '\0'));
  }

  /** The index that a key of {@link #failureKeyOf} names; empty for any other index key. */
  public static Optional<String> failedIndexOf(Bytes indexKey) {
    return indexKey.size() > 1 && indexKey.array()[indexKey.offset()] == 0
        ? Optional.of(
            new String(indexKey.array(), indexKey.offset() + 1, indexKey.size() - 2, UTF_8))
        : Optional.empty();
  }

  /** The common beginning of an index's keys. */
  public static byte[] startOfIndex(String index) {
    return RecordOutput.utf8(index + "\0");
  }

  /** Among the index keys of one row, those of an index. */
  public static List<Bytes> keysInIndex(String index, List<Bytes> keys) {
    var start = Bytes.wrap(startOfIndex(index));
    return keys.stream()
        .filter(key -> key.size() >= start.size())
        .filter(key -> start.equals(new Bytes(key.array(), key.offset(), start.size())))
        .toList();
  }

  /** Whether a row may have several entries in the index. */
  public static boolean hasSeveralValues(Optional<String> index) {
    return index.filter(id -> id.contains("[]")).isPresent();
  }
}
