package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.RecordOutput;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The rows that a query selects from one table, as a range of <em>positions</em>. The position of a
 * row is its {@linkplain RowKeys stored key} in UTF-8. In an index, that follows the index key.
 *
 * @param index its id; empty for the order of the keys
 * @param to exclusive
 * @param start the position at which an earlier page has ended. It never widens the range, so that
 *     a forged page token reveals no other rows
 */
public record RowRange(
    String table,
    Optional<String> index,
    Bytes from,
    Bytes to,
    boolean isDescending,
    Optional<Bytes> start) {

  /** All rows of a table, by their keys. */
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

  /** The lowest position that is still to be read. */
  public Bytes lower() {
    return start.filter(it -> !isDescending && it.compareTo(from) > 0).orElse(from);
  }

  /** The lowest position above those that are still to be read. */
  public Bytes upper() {
    return start
        .filter(it -> isDescending && it.compareTo(to) < 0)
        .map(it -> positionOf(it, "\0"))
        .orElse(to);
  }

  /** Compares two positions in the order in which the query delivers them. */
  public int compare(Bytes one, Bytes other) {
    return isDescending ? other.compareTo(one) : one.compareTo(other);
  }

  /**
   * Whether a row is delivered at one of its index entries. If the range has several of them, that
   * is only the first, also when they lie on different pages.
   */
  public boolean isFirstEntry(Bytes position, String rowKey, List<Bytes> indexKeys) {
    return !RowKeys.hasSeveralValues(index)
        || indexKeys.stream()
            .map(indexKey -> positionOf(indexKey, rowKey))
            .noneMatch(
                other ->
                    compare(other, position) < 0
                        && other.compareTo(from) >= 0
                        && other.compareTo(to) < 0);
  }
}
