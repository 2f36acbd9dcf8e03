package io.pekkoraft.internal.projection.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.List;
import java.util.Optional;

/**
 * Encodes the table name into the row keys and index ids of a view (a read model in the event
 * store), so that all tables of the view share one key space. The code that stores, indexes and
 * deletes rows can then treat all tables as one.
 *
 * <p>The <em>stored key</em> of a row consists of the name of its table, a zero character and the
 * row's key within the table. The id of an index starts with the name of its table and a slash,
 * unless the table is {@link #UNNAMED}. An <em>index key</em> consists of the id of an index, a
 * zero byte and an indexed value, unless it is a {@linkplain #failureKeyOf failure key}. These
 * encodings are part of the on-disk format.
 */
public final class RowKeys {
  /**
   * The name of the unnamed table, which a view may have in addition to its named tables or instead
   * of them.
   */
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

  /**
   * Returns the id that identifies an index within the whole view, for example {@code
   * orders/customer:text}. That is the index {@code customer} of the table {@code orders}, with
   * values of type {@code text}. An index of the unnamed table has no prefix.
   */
  public static String indexId(String table, String idInTable) {
    return table.equals(UNNAMED) ? idInTable : table + '/' + idInTable;
  }

  public static String tableOfIndex(String id) {
    return id.substring(0, Math.max(0, id.indexOf('/')));
  }

  /**
   * Returns the <em>failure key</em> of an index. This index key marks a row whose regular keys for
   * that index could not be computed or were too large. A failure key starts with a zero byte, so
   * it is outside the key range of every index. The failure key is removed when the row is deleted,
   * or is rewritten without such a failure.
   */
  public static Bytes failureKeyOf(String index) {
    return Bytes.wrap(RecordOutput.utf8('\0' + index + '\0'));
  }

  /**
   * Returns the id of the index if the given key was created by {@link #failureKeyOf}, or empty for
   * any other index key.
   */
  public static Optional<String> failedIndexOf(Bytes indexKey) {
    return indexKey.size() > 1 && indexKey.array()[indexKey.offset()] == 0
        ? Optional.of(
            new String(indexKey.array(), indexKey.offset() + 1, indexKey.size() - 2, UTF_8))
        : Optional.empty();
  }

  /** Returns the prefix that all keys of the given index share. */
  public static byte[] startOfIndex(String index) {
    return RecordOutput.utf8(index + "\0");
  }

  /** Returns those index keys of a row that belong to the given index. */
  public static List<Bytes> keysInIndex(String index, List<Bytes> keys) {
    var start = Bytes.wrap(startOfIndex(index));
    return keys.stream()
        .filter(key -> key.size() >= start.size())
        .filter(key -> start.equals(new Bytes(key.array(), key.offset(), start.size())))
        .toList();
  }

  /**
   * Returns true if one row may have several entries in the given index. The id of such an index
   * contains {@code []} after the type of a value, as in {@code text[]}. Returns false if no index
   * is given.
   */
  public static boolean hasSeveralValues(Optional<String> index) {
    return index.filter(id -> id.contains("[]")).isPresent();
  }
}
