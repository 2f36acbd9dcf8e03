package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.values.ValueType;
import io.pekkoraft.internal.projection.state.RowKeys;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Builds the index keys for the rows of a view (a read model in the event store). An index key
 * consists of the id of an index, followed by the encoded parts of one indexed value. A compound
 * index has several parts per value. A stored index entry consists of the index key followed by the
 * key of the row. This encoding is part of the on-disk format.
 */
final class IndexKeys {
  /**
   * The marker byte for a part that is not null. Each part except the first is preceded by either
   * this marker or {@link #NULL}, so that nulls sort last. The first part needs no marker, because
   * a row without a value for that part is not indexed.
   */
  static final int PRESENT = 1;

  private static final int NULL = 2;

  private IndexKeys() {}

  /**
   * Returns the index key of a value, or the common prefix of several keys if only the leading
   * parts are given.
   *
   * @param parts all parts of the value, or its leading parts. An empty element represents null
   */
  static byte[] of(String index, List<Optional<Object>> parts) {
    var key = new ByteArrayOutputStream();
    key.writeBytes(RowKeys.startOfIndex(index));
    for (var at = 0; at < parts.size(); at++) {
      if (at > 0) {
        key.write(parts.get(at).isPresent() ? PRESENT : NULL);
      }
      parts.get(at).ifPresent(value -> write(value, key));
    }
    return key.toByteArray();
  }

  /**
   * Returns the index keys of a row, one for each combination of the values of its parts. The keys
   * are sorted and distinct. If the first part has no value, the row has no keys. A later part
   * without a value counts as null.
   *
   * @param values for each part of the index, the row's values for that part
   */
  static List<Bytes> ofAll(String index, List<List<Object>> values) {
    var keys = new TreeSet<>(Bytes::compareTo);
    combine(values, new ArrayList<>(), parts -> keys.add(Bytes.wrap(of(index, parts))));
    return List.copyOf(keys);
  }

  private static void combine(
      List<List<Object>> values,
      List<Optional<Object>> chosen,
      Consumer<List<Optional<Object>>> out) {
    var at = chosen.size();
    if (at == values.size()) {
      out.accept(chosen);
      return;
    }
    var choices = new ArrayList<Optional<Object>>();
    values.get(at).forEach(value -> choices.add(Optional.of(value)));
    if (choices.isEmpty() && at > 0) {
      choices.add(Optional.empty());
    }
    for (var choice : choices) {
      chosen.add(choice);
      combine(values, chosen, out);
      chosen.remove(at);
    }
  }

  static void write(Object value, ByteArrayOutputStream out) {
    ValueType.of(value.getClass()).orElseThrow().write(value, out);
  }
}
