package io.pekkoraft.internal.core.common.digest;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.pekkoraft.CborSerializable;
import java.math.BigDecimal;
import java.net.URI;
import java.sql.Timestamp;
import java.time.Duration;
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
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import scala.Option;
import scala.Tuple2;
import scala.collection.immutable.Seq;
import scala.collection.immutable.TreeSet;
import scala.collection.immutable.VectorMap$;
import scala.jdk.javaapi.CollectionConverters;
import scala.math.BigInt;
import scala.math.Ordering;
import scala.util.Either;
import scala.util.Right;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReadBackComparisonTest {
  private static final List<String> NAMES = List.of("zoe", "max", "ann", "bob");

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create();

  record Waiting(@JsonDeserialize(as = java.util.TreeSet.class) Set<String> names)
      implements CborSerializable {}

  record Queue(@JsonDeserialize(as = LinkedHashSet.class) Set<String> names)
      implements CborSerializable {}

  record Bids(SortedMap<Long, String> bids) implements CborSerializable {}

  record Meeting(
      @JsonFormat(with = JsonFormat.Feature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
          Optional<ZonedDateTime> at)
      implements CborSerializable {}

  record Attributes(Map<Object, Object> values) implements CborSerializable {}

  record Bill(List<Line> lines) implements CborSerializable {}

  record Mixed(Set<Line> lines, byte[] bytes, BigDecimal price, Instant at, double ratio)
      implements CborSerializable {}

  /** Java sees the type arguments of Scala's Map[Long, Int] or Option[Long] as Object. */
  record ScalaMap(scala.collection.immutable.Map<Object, Object> map) implements CborSerializable {}

  record ScalaOption(Option<Object> option) implements CborSerializable {}

  record ScalaSeq(Seq<Object> seq) implements CborSerializable {}

  record ScalaSet(scala.collection.immutable.Set<Object> set) implements CborSerializable {}

  record ScalaPair(Tuple2<Object, Object> pair) implements CborSerializable {}

  record ScalaEither(Either<String, Object> either) implements CborSerializable {}

  record ScalaSorted(scala.collection.immutable.SortedSet<String> names)
      implements CborSerializable {}

  record TypedScala(
      @JsonDeserialize(keyAs = Long.class) scala.collection.immutable.Map<Object, Line> lines,
      Seq<Option<Long>> numbers,
      scala.collection.immutable.Set<Line> set,
      Tuple2<Long, Long> pair,
      Either<String, Long> either,
      BigInt big)
      implements CborSerializable {}

  record Anything(Object value) implements CborSerializable {}

  record Basket(Set<Line> lines, Set<Anything> things) implements CborSerializable {}

  record OwnSerializers(Set<UUID> ids, Map<URI, Duration> times, Pattern pattern, ActorRef<?> actor)
      implements CborSerializable {}

  record Stamped(Timestamp at) implements CborSerializable {}

  @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
  static class Ring implements CborSerializable {
    Ring next = this;
    Object content;
  }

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

  @Test
  @DisplayName("a Scala map whose keys come back as texts is a difference")
  void scalaKeys() {
    assertThat(difference(new ScalaMap(scalaMap(42L, 2))))
        .contains("ScalaMap.map.keySet() loses an element of the type Long");
    assertThat(difference(new ScalaMap(scalaMap("a", 2)))).isEmpty();
  }

  @Test
  @DisplayName("a Long that comes back as an Integer is a difference, although Scala equates them")
  void scalaNumbers() {
    assertThat(difference(new ScalaMap(scalaMap("a", 2L))))
        .contains("ScalaMap.map[] changes from Long to Integer");
    assertThat(difference(new ScalaOption(Option.apply(2L))))
        .contains("ScalaOption.option changes from Long to Integer");
    assertThat(difference(new ScalaSeq(scalaSeq(2L))))
        .contains("ScalaSeq.seq[] changes from Long to Integer");
    assertThat(difference(new ScalaSet(scalaSeq(2L).toSet())))
        .contains("ScalaSet.set loses an element of the type Long");
    assertThat(difference(new ScalaPair(new Tuple2<>("a", 2L))))
        .contains("ScalaPair.pair._2 changes from Long to Integer");
    assertThat(difference(new ScalaEither(new Right<>(2L))))
        .contains("ScalaEither.either.value changes from Long to Integer");
  }

  @Test
  @DisplayName("a Scala collection that loses its order, ordering or default value is a difference")
  void scalaBehavior() {
    var inserted = VectorMap$.MODULE$.<Object, Object>empty();
    for (var name : List.of("f", "e", "d", "c", "b", "a")) {
      inserted = inserted.updated(name, 1);
    }
    assertThat(difference(new ScalaMap(inserted)))
        .contains("ScalaMap.map.keySet() changes its order");
    assertThat(difference(new ScalaMap(scalaMap("a", 2).withDefaultValue(0))))
        .contains("ScalaMap.map loses its default value");

    Ordering<String> natural = Ordering.String$.MODULE$;
    assertThat(difference(new ScalaSorted(new TreeSet<>(natural.reverse()))))
        .contains("ScalaSorted.names loses its comparator");
    assertThat(difference(new ScalaSorted(new TreeSet<>(natural).incl("b").incl("a")))).isEmpty();
  }

  @Test
  @DisplayName("Scala values whose types Jackson knows are no differences")
  void typedScala() {
    var state =
        new TypedScala(
            scalaMap(42L, new Line()),
            CollectionConverters.asScala(List.of(Option.apply(2L), Option.<Long>empty())).toSeq(),
            scalaSeq(new Line()).toSet(),
            new Tuple2<>(1L, 2L),
            new Right<>(3L),
            BigInt.apply(4));
    assertThat(difference(state)).isEmpty();
  }

  @Test
  @DisplayName("a changed element of an unordered set is a difference, with or without equals")
  void elementsOfSets() {
    var cheap = new Line();
    cheap.cents = 1;
    assertThat(difference(new Basket(Set.of(cheap, new Line(), new Line()), Set.of()))).isEmpty();
    assertThat(difference(new Basket(Set.of(cheap, new Discounted()), Set.of())))
        .contains("Basket.lines loses an element of the type Discounted");
    // The set needs two elements, because Set.of declares a single element to be ordered.
    assertThat(difference(new Basket(Set.of(), Set.of(new Anything(5L), new Anything("a")))))
        .contains("Basket.things loses an element of the type Anything");
  }

  @Test
  @DisplayName("an object with a serializer of its own must come back equal")
  void ownSerializers() {
    var id = new UUID(1, 2);
    assertThat(difference(new Anything(id)).orElseThrow()).contains("changes from UUID");
    assertThat(difference(new Anything(new long[] {1})).orElseThrow()).contains("from long[]");
    assertThat(difference(new Stamped(Timestamp.from(Instant.ofEpochSecond(1, 1)))))
        .contains("Stamped.at changes to another Timestamp");

    var probe = kit.createTestProbe();
    var state =
        new OwnSerializers(
            Set.of(id),
            Map.of(URI.create("a:b"), Duration.ofNanos(1)),
            Pattern.compile("a"),
            probe.ref());
    assertThat(difference(state)).isEmpty();
    probe.stop();
    assertThat(difference(state)).as("with an actor that has stopped").isEmpty();
  }

  @Test
  @DisplayName("the objects of a cycle are compared once")
  void cycle() {
    var ring = new Ring();
    assertThat(difference(ring)).isEmpty();
    ring.content = 5L;
    assertThat(difference(ring)).contains("Ring.content changes from Long to Integer");
  }

  private static <V> scala.collection.immutable.Map<Object, V> scalaMap(Object key, V value) {
    return new scala.collection.immutable.Map.Map1<>(key, value);
  }

  private static <T> Seq<T> scalaSeq(T element) {
    return CollectionConverters.asScala(List.of(element)).toSeq();
  }

  private Optional<String> difference(Object value) {
    var serialization = SerializationExtension.get(kit.system());
    var copy =
        serialization.deserialize(serialization.serialize(value).get(), value.getClass()).get();
    return ReadBackComparison.difference(serialization.findSerializerFor(value), value, copy);
  }
}
