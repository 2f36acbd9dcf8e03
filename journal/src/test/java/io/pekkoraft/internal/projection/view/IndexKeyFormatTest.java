package io.pekkoraft.internal.projection.view;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.values.KeyType;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.projection.ViewIndex;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Compares the encoding of the index keys of views with golden files. If the encoding changed, a
 * query would miss the rows that an earlier release has indexed.
 */
class IndexKeyFormatTest {
  private final RecordOutput keys = new RecordOutput();

  @Test
  @DisplayName("the index keys of texts, numbers and instants match their golden file")
  void goldenFile() {
    add(ViewIndex.text("t", row -> null), "", "a\0b", "Zoë");
    add(ViewIndex.number("n", row -> null), 0, 120L, -120, 0.1, new BigDecimal("-0.0500"));
    add(ViewIndex.instant("i", row -> null), Instant.ofEpochSecond(-1, 2), Instant.MAX);

    GoldenFile.matching("store/index-keys/7", keys.toArray());
  }

  @Test
  @DisplayName("compound index keys and compound keys match their golden file")
  void compound() {
    List<Object> parts = List.of("a\0", -1.5, Instant.ofEpochSecond(3, 4));
    var values = List.of(parts.subList(0, 1), List.<Object>of(), List.<Object>of(2, 1));
    IndexKeys.ofAll("t/c:text+instant+number[]", values).forEach(keys::bytes);
    keys.text(RowKeys.of("t", KeyType.parse("text+number+instant").encode(parts)));

    GoldenFile.matching("store/compound-keys/8", keys.toArray());
  }

  private void add(ViewIndex<?, ?> index, Object... values) {
    for (var value : values) {
      keys.bytes(Bytes.wrap(IndexKeys.of(index.id(), List.of(Optional.of(value)))));
    }
  }
}
