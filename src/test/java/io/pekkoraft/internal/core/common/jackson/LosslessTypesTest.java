package io.pekkoraft.internal.core.common.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import java.time.DayOfWeek;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class LosslessTypesTest {
  private final ObjectMapper mapper = new ObjectMapper().registerModule(new JavaTimeModule());

  sealed interface Tree {}

  @SuppressWarnings("ArrayRecordComponent") // Applications store arrays in records.
  record Leaf(String name, long cents, byte[] bytes, Instant at, DayOfWeek day) implements Tree {
    public boolean isEmpty() {
      return cents == 0;
    }
  }

  record Fork(List<Tree> children) implements Tree {}

  record Untyped(List<Object> values) {}

  record Formatted(@JsonFormat(pattern = "yyyy", timezone = "UTC") Instant at) {}

  record Sorted(Set<String> names) {}

  record Generic<T>(T value) {}

  @Test
  @DisplayName("only the values of a class that can lose data keep being compared")
  void decidesByClass() {
    assertThat(List.of(Leaf.class, Fork.class)).noneMatch(this::keepsBeingCompared);
    assertThat(List.of(Untyped.class, Formatted.class, Sorted.class, Generic.class))
        .allMatch(this::keepsBeingCompared);
  }

  @Test
  @DisplayName("a setting of the application can make a scalar lossy")
  void applicationSettings() {
    mapper.disable(SerializationFeature.WRITE_DATE_TIMESTAMPS_AS_NANOSECONDS);

    assertThat(keepsBeingCompared(Fork.class)).isTrue();
  }

  private boolean keepsBeingCompared(Class<?> type) {
    var types = new LosslessTypes(PlainValuesModule.addedToCopyOf(mapper));
    var comparisons = new AtomicInteger();
    for (var i = 0; i < 100; i++) {
      types.difference(
          type,
          () -> {
            comparisons.incrementAndGet();
            return Optional.empty();
          });
    }
    return comparisons.get() == 100;
  }
}
