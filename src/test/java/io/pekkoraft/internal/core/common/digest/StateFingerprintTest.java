package io.pekkoraft.internal.core.common.digest;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.FullTier;
import io.pekkoraft.SnapshotFormat;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.jackson.JacksonMigration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.pcollections.PVector;
import org.pcollections.TreePVector;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("ArrayRecordComponent") // Applications write such records.
@FullTier
class StateFingerprintTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create();

  private final SnapshotFormat<Object> format = formatOf(kit);

  private static SnapshotFormat<Object> formatOf(ActorTestKit kit) {
    return SnapshotFormat.serialized(SerializationExtension.get(kit.system()));
  }

  private StateFingerprint of(Object state) throws IOException {
    return of(format, state);
  }

  private static StateFingerprint of(SnapshotFormat<Object> format, Object state)
      throws IOException {
    return StateDigest.fingerprint(state, it -> format.digest(it, 1 << 20)).orElseThrow();
  }

  sealed interface Phase extends CborSerializable {}

  record Waiting() implements Phase {}

  record Failed() implements Phase {}

  record Running(List<String> steps) implements Phase {}

  /** A record whose serialized form depends on the order of a set. */
  record Joined(Set<String> names) {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static Joined parse(String text) {
      return new Joined(text.isEmpty() ? Set.of() : Set.of(text.split(",")));
    }

    @JsonValue
    String text() {
      return String.join(",", names);
    }
  }

  /** A class of which only its serializer knows the content. */
  static class Money {
    private final long cents;
    private final int identity = System.identityHashCode(this);

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    Money(long cents) {
      this.cents = cents;
    }

    @JsonValue
    long cents() {
      return cents;
    }

    @Override
    public String toString() {
      return cents + "@" + identity;
    }
  }

  /** A bean with derived properties and caches. */
  static final class Team {
    Set<String> members;
    transient Object cache = new Random().nextLong();
    @JsonIgnore long loadedAt = System.nanoTime();

    @JsonProperty(access = JsonProperty.Access.READ_ONLY)
    long reads = System.nanoTime();

    public List<String> getMembers() {
      return new ArrayList<>(members);
    }

    public String getCaptain() {
      return members.stream().findFirst().orElse("");
    }
  }

  record Sequences(
      List<String> list,
      Deque<String> deque,
      String[] array,
      PVector<String> vector,
      Map<String, List<String>> inMap,
      Optional<List<String>> inOptional,
      Set<Phase> inSet)
      implements CborSerializable {}

  record Unordered(
      Set<String> set,
      Map<String, Integer> map,
      Collection<String> collection,
      Iterable<String> iterable,
      Queue<String> heap,
      Object any,
      Joined joined,
      Team team)
      implements CborSerializable {}

  record Scalars(
      Object number, BigDecimal price, ZonedDateTime time, UUID id, byte[] bytes, Money money)
      implements CborSerializable {}

  record World(Sequences sequences, Unordered unordered, Scalars scalars)
      implements CborSerializable {}

  /** Builds a state whose content depends on one seed, and whose representation on another. */
  private static World world(long contentSeed, long representationSeed) {
    var content = new Random(contentSeed);
    var form = new Random(representationSeed);
    var names = content.ints(content.nextInt(8), 0, 999).distinct().mapToObj(n -> "n" + n).toList();
    Function<List<String>, Set<String>> set =
        elements -> {
          var shuffled = new ArrayList<>(elements);
          Collections.shuffle(shuffled, form);
          return form.nextInt(4) == 0 ? new HashSet<>(shuffled) : new LinkedHashSet<>(shuffled);
        };
    var map = new LinkedHashMap<String, Integer>();
    set.apply(names).forEach(name -> map.put(name, name.hashCode()));
    var heap = new PriorityQueue<String>();
    set.apply(names).forEach(heap::add);
    var team = new Team();
    team.members = set.apply(names);
    var number = content.nextInt();
    var zone = ZoneId.of(List.of("UTC", "Asia/Tokyo", "America/Lima").get(form.nextInt(3)));
    return new World(
        sequences(names, -1),
        new Unordered(
            set.apply(names),
            map,
            set.apply(names),
            set.apply(names),
            heap,
            set.apply(names),
            new Joined(set.apply(names)),
            team),
        new Scalars(
            List.<Object>of(number, (long) number, (double) number).get(form.nextInt(3)),
            BigDecimal.valueOf(content.nextInt(), 2).setScale(2 + form.nextInt(3)),
            Instant.ofEpochMilli(content.nextInt()).atZone(zone),
            new UUID(content.nextLong(), content.nextLong()),
            new byte[] {(byte) content.nextInt()},
            new Money(content.nextInt())));
  }

  /** Returns sequences of the names, of which the field with the given number is reversed. */
  private static Sequences sequences(List<String> names, int reversed) {
    Function<Integer, List<String>> at = field -> field == reversed ? names.reversed() : names;
    return new Sequences(
        at.apply(0),
        new ArrayDeque<>(at.apply(1)),
        at.apply(2).toArray(String[]::new),
        TreePVector.from(at.apply(3)),
        Map.of("key", at.apply(4)),
        Optional.of(at.apply(5)),
        Set.of(new Waiting(), new Running(at.apply(6))));
  }

  @Test
  @DisplayName("equal states have one fingerprint, however they were built or read back")
  void equalStates() throws IOException {
    for (var seed = 0; seed < 200; seed++) {
      var expected = of(world(seed, 0));
      var other = world(seed, seed + 1);
      var read = restored(other);

      assertThat(of(other)).as("seed %d", seed).isEqualTo(expected);
      assertThat(of(read)).as("seed %d, read back", seed).isEqualTo(expected);
      assertThat(of(world(seed + 1, 0)).differsFrom(expected)).as("seed %d", seed).isTrue();
    }
  }

  @Test
  @DisplayName("the order of each kind of sequence counts, wherever the sequence is")
  void orderOfSequences() throws IOException {
    var names = List.of("a", "b", "c");
    for (var field = 0; field < 7; field++) {
      assertThat(of(sequences(names, field)).differsFrom(of(sequences(names, -1))))
          .as("field %d", field)
          .isTrue();
    }
  }

  private Object restored(Object state) throws IOException {
    var bytes = new ByteArrayOutputStream();
    format.write(state, bytes);
    return format.read(new ByteArrayInputStream(bytes.toByteArray()));
  }

  record Slot<T>(T content) {}

  record Line(Queue<String> queue, Collection<String> collection, Slot<List<String>> slot)
      implements CborSerializable {}

  @Test
  @DisplayName("the order of a list or a FIFO queue counts, whatever type its field declares")
  @SuppressWarnings("JdkObsolete") // Jackson reads a Queue as a LinkedList.
  void orderOfUndeclaredSequences() throws IOException {
    var names = List.of("a", "b", "c");
    for (var line :
        List.<Function<List<String>, Line>>of(
            it -> new Line(new LinkedList<>(it), null, null),
            it -> new Line(new ArrayDeque<>(it), null, null),
            it -> new Line(new ConcurrentLinkedQueue<>(it), null, null),
            it -> new Line(null, new ArrayList<>(it), null),
            it -> new Line(null, List.copyOf(it), null),
            it -> new Line(null, null, new Slot<>(it)))) {
      var state = line.apply(names);

      assertThat(of(line.apply(names.reversed())).differsFrom(of(state))).as("%s", state).isTrue();
      assertThat(of(restored(state)).differsFrom(of(state))).as("%s", state).isFalse();
    }
  }

  @Test
  @DisplayName("a restored list may have been a set, so it counts by content, and others by order")
  void restoredLists() throws IOException {
    var names = List.of("a", "b", "c");
    var one = (Line) restored(new Line(null, new LinkedHashSet<>(names), null));
    var other = (Line) restored(new Line(null, new LinkedHashSet<>(names.reversed()), null));
    assertThat(of(one).differsFrom(of(other))).isFalse();
    assertThat(of(one).differsFrom(of(new Line(null, List.of("a", "b"), null)))).isTrue();

    var later = new Line(new ArrayDeque<>(List.of("x", "y")), one.collection(), null);
    var neverRestored = new Line(new ArrayDeque<>(List.of("y", "x")), names, null);
    assertThat(of(later).differsFrom(of(neverRestored))).isTrue();
  }

  static final class Crew implements CborSerializable {
    private Collection<String> members;

    public Collection<String> getMembers() {
      return new ArrayList<>(members);
    }
  }

  @Test
  @DisplayName("the order of a list that a getter copies from a set does not count")
  void copyingGetter() throws IOException {
    var one = new Crew();
    var other = new Crew();
    one.members = new LinkedHashSet<>(List.of("a", "b"));
    other.members = new LinkedHashSet<>(List.of("b", "a"));

    assertThat(of(one).differsFrom(of(other))).isFalse();
  }

  /** An immutable class with a cache that Jackson stores, because it stores private fields. */
  static final class Word implements CborSerializable {
    private final String text = "word";
    private int length;

    int length() {
      if (length == 0) {
        length = text.length();
      }
      return length;
    }
  }

  @Test
  @DisplayName("a cache that a query has filled on one peer does not count")
  void lazyField() throws IOException {
    var queried = new Word();
    assertThat(queried.length()).isEqualTo(4);
    assertThat(of(queried)).isEqualTo(of(new Word()));
  }

  record Box(Object content) implements CborSerializable {}

  record Wallet(Money money) implements CborSerializable {}

  static final class Gift extends Money {
    Gift(long cents) {
      super(cents);
    }
  }

  @Test
  @DisplayName("the content of a value with its own serializer counts, but not its class")
  void ownSerializers() throws IOException {
    assertThat(of(new Wallet(new Gift(1))).differsFrom(of(new Wallet(new Money(1))))).isFalse();
    assertThat(of(new Wallet(new Money(1))).differsFrom(of(new Wallet(new Money(2))))).isTrue();
    assertThat(of(new Box(Joined.parse("a"))).differsFrom(of(new Box(Joined.parse("b"))))).isTrue();
  }

  @Test
  @DisplayName("states that hold different subtypes of a sealed type differ")
  void subtypes() throws IOException {
    assertThat(of(new Waiting()).differsFrom(of(new Failed()))).isTrue();
    assertThat(of(new Waiting()).differsFrom(of(new Running(List.of())))).isTrue();
  }

  @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
  static final class Ring implements CborSerializable {
    int value;
    Ring next = this;

    Ring(int value) {
      this.value = value;
    }
  }

  @Test
  @DisplayName("a state with a cycle has a fingerprint")
  void cycle() throws IOException {
    assertThat(of(new Ring(1))).isEqualTo(of(new Ring(1))).isNotEqualTo(of(new Ring(2)));
  }

  @Test
  @DisplayName("a fingerprint is the same in every JVM, because logs store it")
  void stable() throws IOException {
    assertThat(of(new Running(List.of("a", "b"))))
        .isEqualTo(
            new StateFingerprint(5571928703597413049L, Map.of(0L, 995920042719219374L), Map.of()));
  }

  @Test
  @DisplayName("no change of a declaration makes the states of two releases differ")
  void releases(@TempDir Path directory) throws Exception {
    var item = "record Item(List<String> tags) {} record Note(int n) {}";
    var sample = "new Item(List.of(\"a\", \"b\")), new Note(1)";
    var before = release(directory, sample, item);
    assertThat(of(release(directory, sample, item))).as("the same release").isEqualTo(of(before));
    for (var after :
        List.of(
            release(
                directory, sample.replace("))", "), 7)"), item.replace("tags", "tags, int max")),
            release(directory, sample, item.replace("tags", "labels")),
            release(directory, sample.replace("List", "Set"), item.replace("List", "Set")),
            release(directory, sample.replace("Note", "Memo"), item.replace("Note", "Memo")),
            release(
                directory, sample.replace("(1)", "(1, 2)"), item.replace(" n)", " n, int m)")))) {
      assertThat(of(after).digest()).as("%s", after).isNotEqualTo(of(before).digest());
      assertThat(of(after).isComparableWith(of(before))).as("%s", after).isFalse();
    }
  }

  @Test
  @DisplayName("states are not comparable if a release has raised the version of a migration")
  void migration() throws IOException {
    var config =
        "pekko.serialization.jackson.migrations { \""
            + Box.class.getName()
            + "\" = \""
            + ToCents.class.getName()
            + "\" }";
    var next = ActorTestKit.create(ConfigFactory.parseString(config));
    try {
      assertThat(of(formatOf(next), new Box(500)).isComparableWith(of(new Box(5)))).isFalse();
    } finally {
      next.shutdownTestKit();
    }
  }

  public static final class ToCents extends JacksonMigration {
    @Override
    public int currentVersion() {
      return 2;
    }

    @Override
    public JsonNode transform(int fromVersion, JsonNode json) {
      return json;
    }
  }

  @Test
  @DisplayName("the application's own digests are comparable only for the same classes and format")
  void ownDigest() throws IOException {
    var before = ownDigest(new Waiting(), Money.class, 1);
    assertThat(ownDigest(new Failed(), Money.class, 2).differsFrom(before)).isTrue();
    assertThat(ownDigest(new Box(1), Money.class, 2).isComparableWith(before)).isFalse();
    assertThat(ownDigest(new Waiting(), Team.class, 2).isComparableWith(before)).isFalse();
  }

  private static StateFingerprint ownDigest(Object state, Class<?> format, long digest)
      throws IOException {
    return StateDigest.fingerprint(
            state,
            _ -> {
              StateDigest.computedBy(format);
              return OptionalLong.of(digest);
            })
        .orElseThrow();
  }

  /** Compiles a release of the application, and returns its sample state. */
  private static Object release(Path parent, String sample, String classes) throws Exception {
    var directory = Files.createTempDirectory(parent, "release");
    var source = directory.resolve("State.java");
    Files.writeString(
        source,
        String.format(
            Locale.ROOT,
            """
            package shop;
            import java.util.*;
            public record State(Item item, Object any) implements io.pekkoraft.CborSerializable {
              public static Object sample() { return new State(%s); }
            }
            %s
            """,
            sample,
            classes));
    var library =
        Path.of(CborSerializable.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    var options =
        Stream.of("-proc:none", "-cp", library, "-d", directory, source).map(Object::toString);
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, options.toArray(String[]::new)))
        .isZero();
    var loader =
        new URLClassLoader(
            new URL[] {directory.toUri().toURL()}, CborSerializable.class.getClassLoader());
    return loader.loadClass("shop.State").getMethod("sample").invoke(null);
  }
}
