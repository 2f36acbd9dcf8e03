package io.pekkoraft.internal.common.digest;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.pekkoraft.CborSerializable;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReadBackComparisonTest {
  private static final List<String> NAMES = List.of("zoe", "max", "ann", "bob");

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create();

  record Waiting(Set<String> names) implements CborSerializable {}

  record Queue(@JsonDeserialize(as = LinkedHashSet.class) Set<String> names)
      implements CborSerializable {}

  record Bids(SortedMap<Long, String> bids) implements CborSerializable {}

  record Meeting(Optional<ZonedDateTime> at) implements CborSerializable {}

  record Attributes(Map<Object, Object> values) implements CborSerializable {}

  record Bill(List<Line> lines) implements CborSerializable {}

  record Mixed(Set<Line> lines, byte[] bytes, BigDecimal price, Instant at, double ratio)
      implements CborSerializable {}

  static class Line {
    long cents = 100;
    @JsonIgnore long cached;
  }

  static class Discounted extends Line {
    long off = 30;
  }

  @Test
  @DisplayName("a lost order is a difference only if the written set had one")
  void order() {
    assertThat(difference(new Waiting(new LinkedHashSet<>(NAMES))))
        .contains("Waiting.names changes its order");
    assertThat(difference(new Waiting(Set.copyOf(NAMES)))).isEmpty();
    assertThat(difference(new Queue(new LinkedHashSet<>(NAMES)))).isEmpty();
  }

  @Test
  @DisplayName("a lost comparator is found before it changes an order")
  void comparator() {
    assertThat(difference(new Bids(new TreeMap<>(Comparator.reverseOrder()))))
        .contains("Bids.bids loses its comparator");
    assertThat(difference(new Bids(new TreeMap<>(Map.of(1L, "a", 2L, "b"))))).isEmpty();
  }

  @Test
  @DisplayName("an element, a value or a key that comes back with another class is a difference")
  void otherClass() {
    assertThat(difference(new Bill(List.of(new Discounted()))))
        .contains("Bill.lines[] changes from Discounted to Line");
    assertThat(difference(new Attributes(Map.of("n", 5L))))
        .contains("Attributes.values[] changes from Long to Integer");
    assertThat(difference(new Attributes(Map.of(5L, "n"))))
        .contains("Attributes.values.keySet() loses an element of the type Long");
  }

  @Test
  @DisplayName("a lost time zone is a difference")
  void timeZone() {
    var at = ZonedDateTime.parse("2030-01-01T00:30+01:00[Europe/Berlin]");
    assertThat(difference(new Meeting(Optional.of(at))))
        .contains("Meeting.at changes to another ZonedDateTime");
  }

  @Test
  @DisplayName("classes without equals, arrays and ignored fields are no differences")
  void noFalseReports() {
    var line = new Line();
    line.cached = 7;
    assertThat(difference(new Bill(List.of(line)))).isEmpty();
    assertThat(
            difference(
                new Mixed(
                    Set.of(line),
                    new byte[] {1},
                    new BigDecimal("10.50"),
                    Instant.ofEpochSecond(1, 1),
                    Double.NaN)))
        .isEmpty();
  }

  private Optional<String> difference(Object value) {
    var serialization = SerializationExtension.get(kit.system());
    var copy =
        serialization.deserialize(serialization.serialize(value).get(), value.getClass()).get();
    return ReadBackComparison.difference(serialization.findSerializerFor(value), value, copy);
  }
}
