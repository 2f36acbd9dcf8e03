package io.pekkoraft.internal.core.common.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import java.time.DayOfWeek;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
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

  record Counts(Map<String, List<Long>> byName, Map<Long, Tree> byId, Map<UUID, String> byKey) {}

  record Validated(long cents, String name, List<String> tags, Instant at) {
    Validated {
      if (cents < 0 || name.isBlank() || tags.isEmpty()) {
        throw new IllegalArgumentException("Invalid: " + name);
      }
      tags = List.copyOf(Objects.requireNonNull(tags, "tags"));
      Objects.requireNonNull(at);
    }
  }

  record Defaulted(String name) {
    Defaulted(String name) {
      this.name = name.isEmpty() ? name + System.nanoTime() : name;
    }
  }

  record Swapped(int first, int second) {
    Swapped(int first, int second) {
      this.first = second;
      this.second = first;
    }
  }

  record Counted(int count) {
    Counted {
      count++;
    }
  }

  record Appended(List<String> tags) {
    Appended {
      tags.add("new");
    }
  }

  record Masked(String secret) {
    @Override
    public String secret() {
      return secret.substring(1);
    }
  }

  private static final Fork TREE =
      new Fork(List.of(new Leaf("a", 1, new byte[0], Instant.EPOCH, DayOfWeek.MONDAY)));

  @Test
  @DisplayName("only the values of a class that can lose data are compared")
  void decidesByClass() {
    assertThat(List.of(TREE, new Counts(Map.of("a", List.of(1L)), Map.of(1L, TREE), null)))
        .allMatch(this::isKept);
    assertThat(
            List.of(
                new Untyped(List.of()),
                new Formatted(Instant.EPOCH),
                new Sorted(Set.of()),
                new Generic<>("")))
        .noneMatch(this::isKept);
  }

  @Test
  @DisplayName("a result without a serializer binding is compared only if its type can lose data")
  void decidesByDeclaredType() {
    mapper.registerModule(new Jdk8Module());
    var types = new LosslessTypes(PlainValuesModule.addedToCopyOf(mapper));
    var trees = mapper.constructType(new TypeReference<Optional<List<Tree>>>() {});

    assertThat(types.isKept(Optional.of(List.of(TREE)), trees)).isTrue();
    assertThat(types.isKept(1L, mapper.constructType(Number.class))).isFalse();
  }

  @Test
  @DisplayName("a record's code may validate and copy its components, but not change them")
  void recordCode() {
    assertThat(isKept(new Validated(1, "a", List.of("b"), Instant.EPOCH))).isTrue();
    assertThat(
            List.of(
                new Defaulted("a"),
                new Swapped(1, 1),
                new Counted(1),
                new Appended(new ArrayList<>()),
                new Masked("a")))
        .noneMatch(this::isKept);
  }

  @Test
  @DisplayName("a value of a lossless class is compared if it holds an unusual collection")
  void unusualCollection() {
    var nested = new Fork(List.of(new Fork(new ArrayList<>() {})));

    assertThat(isKept(new Counts(null, Map.of(1L, nested), null))).isFalse();
    assertThat(isKept(new Counts(new TreeMap<>(), null, null))).isFalse();
  }

  @Test
  @DisplayName("a setting of the application can make a scalar lossy")
  void applicationSettings() {
    mapper.disable(SerializationFeature.WRITE_DATE_TIMESTAMPS_AS_NANOSECONDS);

    assertThat(isKept(TREE)).isFalse();
  }

  private boolean isKept(Object value) {
    return new LosslessTypes(PlainValuesModule.addedToCopyOf(mapper)).isKept(value);
  }
}
