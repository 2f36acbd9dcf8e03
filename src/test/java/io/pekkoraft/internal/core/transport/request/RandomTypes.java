package io.pekkoraft.internal.core.transport.request;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Generates the Java source of random types without annotations, and of values of those types. */
final class RandomTypes {
  /** The imports, types and methods that the generated expressions use. */
  static final String PRELUDE =
      """
      import io.pekkoraft.*;
      import java.math.*;
      import java.time.*;
      import java.util.*;
      import org.pcollections.*;
      public class Generated {
        sealed interface Either<L, R> {}
        record Left<L, R>(L value) implements Either<L, R> {}
        record Right<L, R>(List<R> values) implements Either<L, R> {}
        record Pair<A, B>(A first, B second) {}
        static <K, V> Map<K, V> map(List<K> keys, List<V> values) {
          var map = new LinkedHashMap<K, V>();
          for (var i = 0; i < keys.size(); i++) map.put(keys.get(i), values.get(i));
          return map;
        }
      """;

  /**
   * @param name the type as it is written in a declaration
   * @param value returns an expression for a new random value of the type
   */
  record Type(String name, Supplier<String> value) {}

  private final SplittableRandom random;
  private final StringBuilder declarations = new StringBuilder();
  private int lastNumber;

  RandomTypes(long seed) {
    this.random = new SplittableRandom(seed);
  }

  /** The declarations of all types that were generated so far. */
  String declarations() {
    return declarations.toString();
  }

  Type next(int depth) {
    if (depth == 0) {
      return random.nextBoolean() ? key() : scalar();
    }
    return switch (random.nextInt(10)) {
      case 0 -> record(depth, "");
      case 1, 2 -> sealed(depth, "");
      case 3 -> generic(next(depth - 1), next(depth - 1));
      case 4 -> optional(next(depth - 1));
      case 5, 6 -> collection(next(depth - 1));
      case 7 -> sortedSet(key());
      default -> map(key(), next(depth - 1));
    };
  }

  /** A type that is comparable, and can be the key of a map. "Aa" and "BB" have one hash code. */
  private Type key() {
    return switch (random.nextInt(6)) {
      case 0 -> oneOf("Integer", "0", "-1", "17", "Integer.MIN_VALUE", "Integer.MAX_VALUE");
      case 1 -> oneOf("Long", "0L", "-5L", "1L << 31", "-(1L << 32)", "Long.MIN_VALUE");
      case 2 -> oneOf("UUID", "new UUID(1, 2)", "new UUID(-3, 4)", "new UUID(0, 0)");
      case 3 -> oneOf("Instant", "Instant.EPOCH", "Instant.ofEpochSecond(1800000000, 1)");
      case 4 -> enumeration("");
      default -> oneOf("String", "\"\"", "\"Aa\"", "\"BB\"", "\"@type\"", "\"z\\u00f6e\"", "\"7\"");
    };
  }

  private Type scalar() {
    return switch (random.nextInt(7)) {
      case 0 -> oneOf("Boolean", "true", "false");
      case 1 -> oneOf("Double", "0.1", "-0.0", "1.0", "Double.NaN");
      case 2 -> oneOf("BigDecimal", "new BigDecimal(\"1.50\")", "new BigDecimal(\"-1E+30\")");
      case 3 -> oneOf("Duration", "Duration.ZERO", "Duration.ofNanos(-1500000001)");
      case 4 -> oneOf("LocalDate", "LocalDate.of(2028, 2, 29)");
      case 5 -> oneOf("Character", "'a'", "'0'");
      default ->
          oneOf("ZonedDateTime", "ZonedDateTime.parse(\"2030-06-01T12:00+09:00[Asia/Tokyo]\")");
    };
  }

  private Type enumeration(String supertype) {
    var name = "Enum" + ++lastNumber;
    declare("enum %s %s { A, B {}, C }", name, supertype);
    return oneOf(name, name + ".A", name + ".B", name + ".C");
  }

  /** All records have the simple name R, or one of few others, so names collide. */
  private Type record(int depth, String supertype) {
    var outer = "Outer" + ++lastNumber;
    var name = "R" + random.nextInt(3);
    var fields = Stream.generate(() -> next(depth - 1)).limit(random.nextInt(4)).toList();
    var components =
        IntStream.range(0, fields.size()).mapToObj(i -> fields.get(i).name() + " field" + i);
    declare("interface %s { record %s(%s) %s {} }", outer, name, join(components), supertype);
    var type = outer + "." + name;
    return new Type(
        type, () -> "new " + type + "(" + join(fields.stream().map(it -> it.value().get())) + ")");
  }

  private Type sealed(int depth, String supertype) {
    var name = "Sealed" + ++lastNumber;
    declare("sealed interface %s %s {}", name, supertype);
    var subtypes = new ArrayList<Type>();
    for (var i = random.nextInt(1, 4); i > 0; i--) {
      subtypes.add(
          switch (random.nextInt(6)) {
            case 0 -> enumeration("implements " + name);
            case 1 -> sealed(depth, "extends " + name);
            default -> record(depth, "implements " + name);
          });
    }
    return new Type(name, () -> pick(subtypes).value().get());
  }

  private Type generic(Type first, Type second) {
    var arguments = "<" + first.name() + ", " + second.name() + ">";
    if (random.nextBoolean()) {
      return new Type(
          "Pair" + arguments,
          () ->
              "new Pair%s(%s, %s)".formatted(arguments, first.value().get(), second.value().get()));
    }
    return new Type(
        "Either" + arguments,
        () ->
            random.nextBoolean()
                ? "new Left%s(%s)".formatted(arguments, first.value().get())
                : "new Right%s(%s)".formatted(arguments, list(second, random.nextInt(3))));
  }

  /** Jackson can't tell an empty Optional inside another from an empty outer one. */
  private Type optional(Type content) {
    if (content.name().startsWith("Optional")) {
      return content;
    }
    var factory = "Optional.<" + content.name() + ">";
    return new Type(
        "Optional<" + content.name() + ">",
        () -> factory + (random.nextInt(3) == 0 ? "empty()" : "of(" + content.value().get() + ")"));
  }

  private Type collection(Type element) {
    return container(
        element.name(),
        () -> list(element, random.nextInt(4)),
        List.of(
            List.of("List", "#", "new LinkedList<$>(#)", "TreePVector.<$>from(#)"),
            List.of("Set", "new LinkedHashSet<$>(#)", "Set.<$>copyOf(#)", "new HashSet<$>(#)"),
            List.of("Set", "Collections.<$>unmodifiableSet(new LinkedHashSet<$>(#))"),
            List.of("PSet", "HashTreePSet.<$>from(#)", "OrderedPSet.<$>from(#)"),
            List.of("PVector", "TreePVector.<$>from(#)"),
            List.of("PStack", "ConsPStack.<$>from(#)"),
            List.of("PSequence", "TreePVector.<$>from(#)", "ConsPStack.<$>from(#)"),
            List.of("PBag", "HashTreePBag.<$>from(#)"),
            List.of("PCollection", "OrderedPSet.<$>from(#)", "TreePVector.<$>from(#)")));
  }

  private Type sortedSet(Type element) {
    return container(
        element.name(),
        () -> list(element, random.nextInt(4)),
        List.of(
            List.of("Set", "new TreeSet<$>(#)"),
            List.of("SortedSet", "new TreeSet<$>(#)"),
            List.of("PSet", "TreePSet.<$>from(#)"),
            List.of("PSortedSet", "TreePSet.<$>from(#)")));
  }

  private Type map(Type key, Type value) {
    var arguments = key.name() + ", " + value.name();
    return container(
        arguments,
        () -> {
          var size = random.nextInt(4);
          return "Generated.<%s>map(%s, %s)"
              .formatted(arguments, list(key, size), list(value, size));
        },
        List.of(
            List.of("Map", "#", "new TreeMap<$>(#)", "Map.<$>copyOf(#)", "new HashMap<$>(#)"),
            List.of("SortedMap", "new TreeMap<$>(#)"),
            List.of(
                "PMap", "HashTreePMap.<$>from(#)", "TreePMap.<$>from(#)", "OrderedPMap.<$>from(#)"),
            List.of("HashPMap", "HashTreePMap.<$>from(#)"),
            List.of("PSortedMap", "TreePMap.<$>from(#)")));
  }

  /**
   * @param kinds each has a declared type, followed by expressions that create it, in which {@code
   *     $} stands for the type arguments and {@code #} for the content
   */
  private Type container(String arguments, Supplier<String> content, List<List<String>> kinds) {
    var kind = pick(kinds);
    return new Type(
        kind.get(0) + "<" + arguments + ">",
        () ->
            pick(kind.subList(1, kind.size())).replace("$", arguments).replace("#", content.get()));
  }

  private static String list(Type element, int size) {
    return "List.<%s>of(%s)"
        .formatted(element.name(), join(Stream.generate(element.value()).limit(size)));
  }

  private Type oneOf(String name, String... values) {
    return new Type(name, () -> pick(List.of(values)));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private void declare(String format, Object... arguments) {
    declarations.append(format.formatted(arguments)).append('\n');
  }

  private static String join(Stream<String> parts) {
    return parts.collect(Collectors.joining(", "));
  }
}
