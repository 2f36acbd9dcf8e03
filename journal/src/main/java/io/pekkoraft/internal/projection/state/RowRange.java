package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.RecordOutput;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The rows that a query selects from one table of a view (a read model in the event store), as a
 * range of <em>positions</em>. A position is the byte string by which the store sorts a row.
 *
 * <p>In a query by key, the position is the row's {@linkplain RowKeys stored key} in UTF-8. That
 * key consists of the table's name, a zero character and the row's key within the table. In a query
 * by index, the position is the index key (the id of the index and an indexed value of the row),
 * followed by the stored key.
 *
 * @param index the id of the index, or empty for a query in key order
 * @param from the lower bound, inclusive
 * @param to the upper bound, exclusive
 * @param start the position at which the query continues after an earlier page, inclusive, or empty
 *     for the first page. It never widens the range, so that a forged page token cannot reveal
 *     other rows
 */
public record RowRange(
    String table,
    Optional<String> index,
    Bytes from,
    Bytes to,
    boolean isDescending,
    Optional<Bytes> start) {

  /**
   * Returns the range of all rows of a table, in key order. Their stored keys start with the
   * table's name and character 0, so they all sort before the name followed by character 1.
   */
  public static RowRange of(String table, boolean isDescending) {
    var from = Bytes.wrap(RecordOutput.utf8(RowKeys.of(table, "")));
    var to = Bytes.wrap(RecordOutput.utf8(table + '\1'));
    return new RowRange(table, Optional.empty(), from, to, isDescending, Optional.empty());
  }

  public static Bytes positionOf(Bytes indexKey, String rowKey) {
    var key = RecordOutput.utf8(rowKey);
    var position = ByteBuffer.allocate(indexKey.size() + key.length);
    indexKey.copyTo(position);
    return Bytes.wrap(position.put(key).array());
  }

  public RowRange continuedAt(Bytes position) {
    return new RowRange(table, index, from, to, isDescending, Optional.of(position));
  }

  /** Returns the inclusive lower bound of the positions that remain to be read. */
  public Bytes lower() {
    return start.filter(it -> !isDescending && it.compareTo(from) > 0).orElse(from);
  }

  /**
   * Returns the exclusive upper bound of the positions that remain to be read. A descending query
   * must still read {@code start} itself, so its bound is {@code start} followed by a zero byte,
   * which is the next higher position.
   */
  public Bytes upper() {
    return start
        .filter(it -> isDescending && it.compareTo(to) < 0)
        .map(it -> positionOf(it, "\0"))
        .orElse(to);
  }

  /** Compares two positions in the order in which the query returns them. */
  public int compare(Bytes one, Bytes other) {
    return isDescending ? other.compareTo(one) : one.compareTo(other);
  }

  /**
   * Returns true if the query must return the row at the given position. A row can have several
   * index entries within the range. It is then returned only at the first entry, even if the
   * entries are on different pages.
   */
  public boolean isFirstEntry(Bytes position, String rowKey, List<Bytes> indexKeys) {
    return !RowKeys.hasSeveralValues(index)
        || indexKeys.stream()
            .map(indexKey -> positionOf(indexKey, rowKey))
            .noneMatch(other ->
                compare(other, position) < 0
                    && other.compareTo(from) >= 0
                    && other.compareTo(to) < 0);
  }
}
