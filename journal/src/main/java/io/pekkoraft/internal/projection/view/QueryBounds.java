package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.values.KeyType;
import io.pekkoraft.internal.core.common.values.ValueType;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewQuery.Operator;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.Optional;

/**
 * Converts the conditions of a query on a view (a read model in the event store) into one {@link
 * RowRange}, which is a contiguous range of positions (the byte strings by which the store sorts
 * rows). One range is enough because a query specifies exact values for the leading parts of a
 * compound key or index value, and its other conditions apply only to the next part.
 *
 * <p>For example, {@code within("ann").above(5)} selects the rows whose first part is "ann" and
 * whose second part is above 5. In a query by key, its range starts after all positions that begin
 * with the encodings of "ann" and 5, and ends after all positions that begin with the encoding of
 * "ann".
 */
final class QueryBounds {
  private final ViewQuery.Parts<?> query;

  /**
   * True if the query is by key and the table's keys are plain strings. Such a key is stored
   * without a terminator.
   */
  private final boolean isPlainText;

  /**
   * The encoded prefix that all selected keys share. For a query by index, these are the keys that
   * {@link IndexKeys} builds from the indexed values.
   */
  private final byte[] fixed;

  private byte[] from;
  private byte[] to;

  private QueryBounds(Optional<String> index, ViewQuery.Parts<?> query) {
    this.query = query;
    this.isPlainText = index.isEmpty() && query.table().keyType().equals(KeyType.TEXT.toString());
    var out = new ByteArrayOutputStream();
    if (index.isPresent()) {
      out.writeBytes(IndexKeys.of(index.get(), query.fixed()));
      if (!query.fixed().isEmpty() && !query.conditions().isEmpty()) {
        out.write(IndexKeys.PRESENT);
      }
    } else if (!isPlainText) {
      query.fixed().forEach(part -> IndexKeys.write(part.orElseThrow(), out));
    }
    this.fixed = out.toByteArray();
    this.from = fixed;
    this.to = append(fixed, ValueType.LAST_BYTE);
  }

  static RowRange rangeOf(String table, ViewQuery.Parts<?> query) {
    var index = query.index().map(id -> RowKeys.indexId(table, id));
    var bounds = new QueryBounds(index, query);
    if (bounds.isPlainText && !query.fixed().isEmpty()) {
      bounds.narrow(Operator.AT_LEAST, query.fixed().get(0).orElseThrow());
      bounds.narrow(Operator.AT_MOST, query.fixed().get(0).orElseThrow());
    }
    query.conditions().forEach(it -> bounds.narrow(it.getKey(), it.getValue()));
    return new RowRange(
        table,
        index,
        bounds.positionOf(table, bounds.from),
        bounds.positionOf(table, bounds.to),
        query.isDescending(),
        Optional.empty());
  }

  private void narrow(Operator operator, Object value) {
    var out = new ByteArrayOutputStream();
    out.writeBytes(fixed);
    if (isPlainText) {
      out.writeBytes(RecordOutput.utf8((String) value));
    } else if (operator == Operator.PREFIX) {
      ValueType.writePrefix((String) value, out);
    } else {
      IndexKeys.write(value, out);
    }
    var first = out.toByteArray();
    var behind =
        append(first, isPlainText && operator != Operator.PREFIX ? 0 : ValueType.LAST_BYTE);
    switch (operator) {
      case AT_LEAST -> narrow(first, to);
      case ABOVE -> narrow(behind, to);
      case AT_MOST -> narrow(from, behind);
      case BELOW -> narrow(from, first);
      case PREFIX -> narrow(first, behind);
    }
  }

  private void narrow(byte[] lower, byte[] upper) {
    from = Arrays.compareUnsigned(lower, from) > 0 ? lower : from;
    to = Arrays.compareUnsigned(upper, to) < 0 ? upper : to;
  }

  private Bytes positionOf(String table, byte[] bound) {
    if (query.index().isPresent()) {
      return Bytes.wrap(bound);
    }
    var position = new ByteArrayOutputStream();
    position.writeBytes(RecordOutput.utf8(RowKeys.of(table, "")));
    position.writeBytes(isPlainText ? bound : RecordOutput.utf8(KeyType.textOf(bound)));
    return Bytes.wrap(position.toByteArray());
  }

  private static byte[] append(byte[] bytes, int last) {
    var longer = Arrays.copyOf(bytes, bytes.length + 1);
    longer[bytes.length] = (byte) last;
    return longer;
  }
}
