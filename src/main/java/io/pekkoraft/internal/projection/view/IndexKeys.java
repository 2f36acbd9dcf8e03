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
 * Builds the index keys of a row: the id of an index, and the parts of one value in it. The key of
 * the row follows in an index entry. This is part of the format on disk.
 */
final class IndexKeys {
  /** One of them precedes each part but the first, so that a null sorts last. */
  static final int PRESENT = 1;

  private static final int NULL = 2;

  private IndexKeys() {}

  /**
   * @param parts the first parts of a value, or all of them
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
   * The keys of all combinations, sorted and without repetitions.
   *
   * @param values of a row, for each part of the index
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
