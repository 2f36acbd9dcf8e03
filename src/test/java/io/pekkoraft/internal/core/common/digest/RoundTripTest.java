package io.pekkoraft.internal.core.common.digest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.core.raft.persistence.TrialSnapshot;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.OrderedPMap;
import org.pcollections.OrderedPSet;
import org.pcollections.TreePMap;
import scala.Tuple2;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RoundTripTest {
  private static final List<String> NAMES = List.of("zoe", "max", "ann", "bob");
  private static final Map<String, String> BY_NAME =
      NAMES.stream().collect(Collectors.toMap(Function.identity(), Function.identity()));

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
              "pekko.actor.serialization-bindings.\""
                  + OwnHolder.class.getName()
                  + "\" = jackson-cbor"));

  private final Serialization serialization = SerializationExtension.get(kit.system());

  interface Phase {}

  record Running(String worker) implements Phase {}

  record Job(Phase phase) {}

  record Jobs(Map<String, Job> jobs) implements CborSerializable {}

  record Point(int x, int y) {}

  record Board(Map<Point, String> pieces) {}

  record Game(Board board) implements CborSerializable {}

  record Holder(Object content) implements CborSerializable {}

  /** The form in which Kotlin compiles {@code object Rejected}. */
  static final class Rejected {
    static final Rejected INSTANCE = new Rejected();

    private Rejected() {}
  }

  record Sale(Rejected outcome) implements CborSerializable {}

  /** An ordinary class without {@code equals}, which happens to have a constant. */
  static final class Tally implements CborSerializable {
    static final Tally EMPTY = new Tally();

    long count;
  }

  @Test
  @DisplayName("the error for an unreadable state names the class and the property, but no key")
  void unreadable() {
    assertThatThrownBy(() -> roundTrip(new Jobs(Map.of("secret", new Job(new Running("w"))))))
        .hasMessageContainingAll(
            Jobs.class.getName(), "at Jobs.jobs[].phase", "Make Phase a sealed type")
        .hasMessageNotContaining("secret");
  }

  @Test
  @DisplayName("the error names the property of a type that Jackson rejects before it reads data")
  void rejectedType() {
    assertThatThrownBy(() -> roundTrip(new Game(new Board(Map.of()))))
        .hasMessageContaining("at Game.board.pieces")
        .hasMessageContaining("Use a string, a number, an enum, a UUID or a time as the key");
  }

  @Test
  @DisplayName("a state above the limit is not verified")
  void limit() throws Exception {
    var format = SnapshotFormat.serialized(serialization);
    assertThat(TrialSnapshot.verify(format, new Holder(5L), 10)).isEmpty();
    assertThat(TrialSnapshot.verify(format, new Holder("intact"), 1000)).isPresent();
  }

  @Test
  @DisplayName("a singleton that comes back as a second instance is rejected")
  void singleton() throws Exception {
    assertThatThrownBy(() -> roundTrip(new Sale(Rejected.INSTANCE)))
        .hasMessageContaining(
            "Sale.outcome changes from the singleton Rejected to another instance");
    assertThat(roundTrip(Tally.EMPTY)).isPresent();
  }

  @Test
  @DisplayName("a value of Scala gets advice for Scala")
  void scalaAdvice() {
    var failure = RoundTrip.notReadable(new Tuple2<>(1, 2), new IllegalStateException());
    assertThat(failure).hasMessageContaining("In Scala");
  }

  @Test
  @DisplayName("a changed order is found in any collection that may have an order")
  void changedOrder() {
    for (var set :
        List.<Set<?>>of(
            new LinkedHashSet<>(NAMES),
            Collections.unmodifiableSet(new LinkedHashSet<>(NAMES)),
            new TreeMap<>(BY_NAME).keySet(),
            new CopyOnWriteArraySet<>(NAMES),
            EnumSet.allOf(DayOfWeek.class),
            OrderedPSet.from(NAMES))) {
      assertThat(difference(set, reversed(set)))
          .as(set.getClass().getName())
          .contains("Holder.content changes its order");
    }
    for (var map :
        List.of(Collections.unmodifiableMap(new TreeMap<>(BY_NAME)), OrderedPMap.from(BY_NAME))) {
      assertThat(difference(map, reversed(map)))
          .as(map.getClass().getName())
          .contains("Holder.content.keySet() changes its order");
    }
  }

  @Test
  @DisplayName("a collection whose order is unspecified may come back in any order")
  void unspecifiedOrder() {
    for (var set :
        List.<Set<?>>of(
            new HashSet<>(NAMES),
            Set.copyOf(NAMES),
            Set.of("a", "b"),
            Collections.unmodifiableSet(new HashSet<>(NAMES)),
            BY_NAME.keySet(),
            Map.copyOf(BY_NAME).keySet(),
            HashTreePSet.from(NAMES))) {
      assertThat(difference(set, reversed(set))).as(set.getClass().getName()).isEmpty();
    }
    for (var map :
        List.of(
            new HashMap<>(BY_NAME),
            Map.copyOf(BY_NAME),
            new ConcurrentHashMap<>(BY_NAME),
            Collections.unmodifiableMap(BY_NAME),
            HashTreePMap.from(BY_NAME))) {
      assertThat(difference(map, reversed(map))).as(map.getClass().getName()).isEmpty();
    }
  }

  @Test
  @DisplayName("a copy that can't keep the order is rejected, even if its order is still the same")
  void lostOrder() {
    assertThat(difference(new LinkedHashSet<>(List.of(1, 2)), new HashSet<>(List.of(1, 2))))
        .contains(
            "Holder.content changes from LinkedHashSet to HashSet, which does not keep its order");
    assertThat(difference(TreePMap.<String, String>empty(), OrderedPMap.empty())).isPresent();
    assertThat(difference(OrderedPMap.empty(), HashTreePMap.empty())).isPresent();

    var sorted = new TreeMap<>(BY_NAME);
    assertThat(difference(sorted, new LinkedHashMap<>(sorted))).isEmpty();
    assertThat(difference(Collections.singleton("a"), new HashSet<>(Set.of("a")))).isEmpty();
  }

  record Shifts(Set<DayOfWeek> days, Map<DayOfWeek, String> names) implements CborSerializable {}

  record ExactShifts(EnumSet<DayOfWeek> days, EnumMap<DayOfWeek, String> names)
      implements CborSerializable {}

  @Test
  @DisplayName("an EnumSet or an EnumMap in a state must be declared as such, even if it is empty")
  void enumCollections() throws Exception {
    var days = EnumSet.noneOf(DayOfWeek.class);
    var names = new EnumMap<DayOfWeek, String>(DayOfWeek.class);
    assertThatThrownBy(() -> roundTrip(new Shifts(days, Map.of())))
        .hasMessageContaining(
            "Shifts.days changes from EnumSet to LinkedHashSet, so declare it as EnumSet");
    assertThatThrownBy(() -> roundTrip(new Shifts(Set.of(), names)))
        .hasMessageContaining(
            "Shifts.names changes from EnumMap to LinkedHashMap, so declare it as EnumMap");
    assertThat(differenceOfRow(new Shifts(days, names))).isEmpty();

    assertThat(roundTrip(new ExactShifts(days, names))).isPresent();
    names.put(DayOfWeek.FRIDAY, "zoe");
    assertThat(roundTrip(new ExactShifts(EnumSet.allOf(DayOfWeek.class), names))).isPresent();
  }

  record Wrapped(Set<String> names, Set<DayOfWeek> days, Map<String, String> byName)
      implements CborSerializable {}

  @Test
  @DisplayName("an unmodifiable view keeps its order, even if the comparison can't see that order")
  void unmodifiableViews() {
    var written =
        new Wrapped(
            Collections.unmodifiableSet(OrderedPSet.from(NAMES)),
            Collections.unmodifiableSet(EnumSet.allOf(DayOfWeek.class)),
            Collections.unmodifiableMap(OrderedPMap.from(reversed(BY_NAME))));

    var read = serialization.deserialize(serialization.serialize(written).get(), Wrapped.class);

    assertThat(read.get()).hasToString(written.toString());
  }

  sealed interface Step {}

  record Retry(int attempt) implements Step {}

  record Plan(List<Step> steps) implements CborSerializable {}

  @Test
  @DisplayName("a state with a sealed type passes the check")
  void sealedType() {
    assertThatCode(() -> roundTrip(new Plan(List.of(new Retry(1))))).doesNotThrowAnyException();
  }

  record Patch(Optional<Optional<String>> note) implements CborSerializable {}

  @Test
  @DisplayName("the error for an Optional of an Optional says why it can't be stored")
  void nestedOptional() {
    assertThatThrownBy(() -> roundTrip(new Patch(Optional.empty())))
        .hasMessageContainingAll("Patch.note is an Optional of an Optional", "sealed type");
  }

  record Page<T>(List<T> items) implements CborSerializable {}

  record Pages(Page<Point> content) implements CborSerializable {}

  @Test
  @DisplayName("the error for a generic state recommends a record around it, which works")
  void genericState() throws Exception {
    var page = new Page<>(List.of(new Point(1, 2)));

    assertThatThrownBy(() -> roundTrip(page))
        .hasMessageContainingAll("Page.items[] changes from Point", "Page is generic");
    assertThat(roundTrip(new Pages(page))).isPresent();
  }

  record OwnHolder(Set<DayOfWeek> days, Set<String> names, Object content) {}

  @Test
  @DisplayName("with the application's own binding, the collections that 0.3.0 accepted still pass")
  void ownBinding() throws Exception {
    var days = EnumSet.allOf(DayOfWeek.class);
    var linked = new LinkedHashSet<>(NAMES);
    var accepted = new OwnHolder(days, Collections.unmodifiableSet(linked), null);
    assertThat(roundTrip(accepted)).isPresent();
    assertThat(differenceOfRow(accepted)).isEmpty();
    assertThat(roundTrip(new OwnHolder(days, new LinkedHashSet<>(List.of("a", "b")), null)))
        .isPresent();

    // Version 0.3.0 rejected this order in a state, but did not compare rows.
    var reordered = new OwnHolder(days, linked, null);
    assertThatThrownBy(() -> roundTrip(reordered))
        .hasMessageContaining("OwnHolder.names changes its order");
    assertThat(differenceOfRow(reordered)).isEmpty();
    assertThat(differenceOfRow(new OwnHolder(days, linked, 5L)))
        .contains("OwnHolder.content changes from Long to Integer");
  }

  private Optional<String> differenceOfRow(Object row) {
    var copy = serialization.deserialize(serialization.serialize(row).get(), row.getClass()).get();
    return ReadBackComparison.differenceOfRow(serialization.findSerializerFor(row), row, copy);
  }

  private static <T> Set<T> reversed(Set<T> set) {
    var elements = new ArrayList<>(set);
    Collections.reverse(elements);
    return new LinkedHashSet<>(elements);
  }

  private static Map<String, String> reversed(Map<String, String> map) {
    var reversed = new LinkedHashMap<String, String>();
    reversed(map.keySet()).forEach(key -> reversed.put(key, map.get(key)));
    return reversed;
  }

  private Optional<String> difference(Object written, Object read) {
    var holder = new Holder(written);
    return ReadBackComparison.difference(
        serialization.findSerializerFor(holder), holder, new Holder(read));
  }

  private OptionalLong roundTrip(Object state) throws RoundTripException {
    return TrialSnapshot.verify(SnapshotFormat.serialized(serialization), state, Long.MAX_VALUE);
  }
}
