package io.pekkoraft.internal.core.common.jackson;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.CborSerializable;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.StringJoiner;
import javax.tools.ToolProvider;

/**
 * Generates and compiles random types with Jackson's usual annotations, and one value of each. All
 * of the types implement {@code equals}, so that a test needs none of the library's comparisons.
 */
final class AnnotatedValues {
  /** A command of a generated class. */
  record Sample(Object value, String source) {}

  /** The annotations, the type and an expression for the value of a property. */
  private record Property(String annotations, String type, String value) {
    Property(String type, String value) {
      this("", type, value);
    }
  }

  private static final String IMPORTS =
      """
      package generated;
      import com.fasterxml.jackson.annotation.*;
      import com.fasterxml.jackson.annotation.JsonTypeInfo.*;
      import com.fasterxml.jackson.databind.annotation.*;
      import java.time.*;
      import java.util.*;
      """;

  private final Random random;
  private final StringBuilder declarations = new StringBuilder();
  private int names;

  private AnnotatedValues(Random random) {
    this.random = random;
  }

  /** Returns the samples, whose classes share a class loader that reads from {@code directory}. */
  static List<Sample> generate(long seed, int count, Path directory) throws Exception {
    var random = new Random(seed);
    var generators = new ArrayList<AnnotatedValues>();
    var source = new StringBuilder(IMPORTS);
    for (var i = 0; i < count; i++) {
      var generator = new AnnotatedValues(random);
      generator.root();
      generators.add(generator);
      source.append("class Case%d {%n%s}%n".formatted(i, generator.declarations));
    }
    var loader = compile(source.toString(), directory);
    var samples = new ArrayList<Sample>();
    for (var generator : generators) {
      var value = loader.loadClass("generated.Case" + samples.size()).getDeclaredField("VALUE");
      value.setAccessible(true);
      samples.add(new Sample(value.get(null), generator.declarations.toString()));
    }
    return samples;
  }

  private static ClassLoader compile(String source, Path directory) throws Exception {
    var path = new StringJoiner(File.pathSeparator);
    for (var type :
        List.of(CborSerializable.class, JsonTypeInfo.class, JsonParser.class, ObjectMapper.class)) {
      path.add(
          Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString());
    }
    var file = Files.writeString(directory.resolve("Cases.java"), source).toString();
    var errors = new ByteArrayOutputStream();
    String[] arguments = {"-parameters", "-cp", path.toString(), "-d", directory.toString(), file};
    if (ToolProvider.getSystemJavaCompiler().run(null, null, errors, arguments) != 0) {
      throw new AssertionError(errors.toString(StandardCharsets.UTF_8));
    }
    return new URLClassLoader(
        new URL[] {directory.toUri().toURL()}, AnnotatedValues.class.getClassLoader());
  }

  private void root() {
    var content = property(3);
    declare(
        "record Root(%s %s content) implements io.pekkoraft.CborSerializable,"
            + " io.pekkoraft.Command<Long> {}",
        content.annotations(), content.type());
    declare("static final Object VALUE = new Root(%s);", content.value());
  }

  private Property property(int depth) {
    return switch (random.nextInt(depth == 0 ? 3 : 13)) {
      case 0, 1 -> scalar();
      case 2, 3 -> time();
      case 4, 5 -> container(property(depth - 1));
      case 6, 7 -> bean(property(depth - 1));
      case 8 -> openClass();
      case 9 -> defaultSubtype(property(depth - 1));
      default -> hierarchy(property(depth - 1));
    };
  }

  private Property scalar() {
    return pick(
        new Property("Long", "42L"),
        new Property("String", pick("\"text\"", "\"\"", "null")),
        new Property("Double", pick("0.1", "Double.NaN")),
        new Property("java.math.BigDecimal", "new java.math.BigDecimal(\"10.50\")"),
        new Property("UUID", "new UUID(1, 2)"),
        new Property("DayOfWeek", "DayOfWeek.FRIDAY"),
        new Property("@JsonFormat(shape = JsonFormat.Shape.STRING)", "Long", "7L"),
        new Property("Optional<String>", pick("Optional.<String>empty()", "null")),
        new Property("Object", pick("\"text\"", "5", "5L", "new UUID(1, 2)")));
  }

  private Property time() {
    var zoned =
        "Instant.ofEpochSecond(1900000000, %d).atZone(%s)"
            .formatted(
                pick(0, 0, 123_456_789), pick("ZoneOffset.UTC", "ZoneId.of(\"Europe/Berlin\")"));
    var time =
        pick(
            new Property("ZonedDateTime", zoned),
            new Property("ZonedDateTime", zoned),
            new Property("OffsetDateTime", zoned + ".toOffsetDateTime()"),
            new Property("Instant", zoned + ".toInstant()"),
            new Property("LocalDateTime", zoned + ".toLocalDateTime()"),
            new Property("Date", "Date.from(" + zoned + ".toInstant())"));
    var format =
        pick(
            "",
            "shape = JsonFormat.Shape.NUMBER",
            "pattern = \"yyyy-MM-dd HH:mm:ssXXX\"",
            "pattern = \"yyyy-MM-dd HH:mm:ssXXX\", shape = JsonFormat.Shape.STRING",
            converting(),
            converting(),
            converting());
    return format.isEmpty()
        ? time
        : new Property("@JsonFormat(" + format + ")", time.type(), time.value());
  }

  private String converting() {
    return "pattern = \"yyyy-MM-dd HH:mm:ss%s\", timezone = \"%s\"%s"
        .formatted(
            pick("", "XXX", " VV"),
            pick("UTC", "Europe/Berlin"),
            pick("", ", shape = JsonFormat.Shape.STRING"));
  }

  private Property container(Property element) {
    var kind =
        pick(
            new Property("List<%s>", "Collections.<%s>singletonList(%s)"),
            new Property("Set<%s>", "Collections.<%s>singleton(%s)"),
            new Property("Collection<%s>", "Collections.<%s>singleton(%s)"),
            new Property("Map<Long, %s>", "Collections.<Long, %s>singletonMap(1L, %s)"),
            new Property("Optional<%s>", "Optional.<%s>ofNullable(%s)"));
    return new Property(
        element.annotations(),
        kind.type().formatted(element.type()),
        kind.value().formatted(element.type(), element.value()));
  }

  private Property bean(Property content) {
    var name = "Bean" + names++;
    declareBean(name, "", "", content, "");
    return new Property(name, "new %s(%s)".formatted(name, content.value()));
  }

  /** Declares a class with one property, and a constructor that takes the property's value. */
  private void declareBean(
      String name, String supertype, String suffix, Property content, String members) {
    var annotations =
        content.annotations()
            + pick("", "", " @JsonAlias(\"old\")", " @JsonInclude(JsonInclude.Include.NON_EMPTY)");
    var getter =
        pick(
            "",
            "public int getSize() { return 1; }",
            "public List<String> getNames() { return List.of(\"a\"); }",
            "public int getFirst() { throw new NoSuchElementException(); }");
    var equality =
        """
        public boolean equals(Object o) { return o instanceof $N it && Objects.equals($F, it.$F); }
        public int hashCode() { return 0; }\
        """;
    var template =
        pick(
            "record $N($A $T $F) $S { $M }",
            "record $N($A $T $F) $S { $M }",
            "record $N(@JsonProperty(\"stored\") $A $T $F) $S { $M }",
            """
            record $N($A $T $F) $S { $M
              @JsonCreator static $N of(@JsonProperty("$F") $T $F) { return new $N($F); } }\
            """,
            """
            @JsonDeserialize(builder = $N.Builder.class) record $N($A $T $F) $S { $M
              public int getVersion() { return 2; }
              static class Builder { $A $T $F; int version;
                $N build() { return new $N(version == 2 ? $F : null); } } }\
            """,
            """
            static final class $N $S { $A final $T $F; $M $E
              @JsonCreator $N(@JsonProperty("$F") $T $F) { this.$F = $F; } }\
            """,
            "static final class $N $S { $A $T $F; $M $E $N() {} $N($T it) { $F = it; } }");
    declare(
        "%s",
        template
            .replace("$E", equality)
            .replace("$M", getter + " " + members)
            .replace("$S", supertype.isEmpty() ? "" : "implements " + supertype)
            .replace("$A", annotations)
            .replace("$T", content.type())
            .replace("$F", "value" + suffix)
            .replace("$N", name));
  }

  private Property openClass() {
    var name = "Open" + names++;
    declare(
        """
        %2$s static class %1$s { long cents = 1;
          public boolean equals(Object o) { return o != null && o.getClass() == getClass(); }
          public int hashCode() { return 0; } }
        static class %1$sSub extends %1$s { %3$s }\
        """,
        name, pick("", "", "@JsonTypeInfo(use = Id.CLASS)"), pick("", "long discount = 2;"));
    return new Property(name, "new " + name + pick("", "Sub", "Sub") + "()");
  }

  private Property hierarchy(Property content) {
    var name = "Base" + names++;
    var subtypes = List.of(name + "A", name + "B");
    var named = "use = Id.NAME, property = \"type\", include = As.";
    var form =
        pick(
            "",
            "use = Id.CLASS",
            "use = Id.MINIMAL_CLASS",
            "use = Id.DEDUCTION",
            named + "PROPERTY",
            named + "WRAPPER_OBJECT",
            named + "WRAPPER_ARRAY",
            named + "EXTERNAL_PROPERTY",
            named + "EXISTING_PROPERTY",
            named + "EXISTING_PROPERTY");
    var options = pick("", ", visible = true", ", defaultImpl = " + name + "A.class");
    var annotations =
        form.isEmpty()
            ? ""
            : "@JsonTypeInfo(%s%s) @JsonSubTypes({%s})"
                .formatted(
                    form,
                    options,
                    subtypes.stream()
                        .map("@JsonSubTypes.Type(value = %1$s.class, name = \"%1$s\")"::formatted)
                        .collect(joining(", ")));
    var isOnProperty = form.contains("EXTERNAL") || random.nextInt(3) == 0;
    declare("%s %s interface %s {}", isOnProperty ? "" : annotations, pick("", "sealed"), name);
    var hasSameFields = random.nextBoolean();
    for (var subtype : subtypes) {
      var getter =
          form.contains("EXISTING")
              ? "public String getType() { return \"%s\"; }".formatted(subtype)
              : pick("", "public boolean is%s() { return true; }".formatted(subtype));
      declareBean(
          /* name= */ subtype,
          /* supertype= */ name,
          hasSameFields ? "" : subtype,
          content,
          getter);
    }
    var value = "new %s(%s)".formatted(subtypes.get(pick(0, 1, 1)), content.value());
    return new Property(isOnProperty ? annotations : "", name, value);
  }

  /** Declares two subtypes with the same content, of which the default one may lack its id. */
  private Property defaultSubtype(Property content) {
    var name = "Entry" + names++;
    var id = pick("null", "null", "\"A\"");
    var template =
        """
        @JsonTypeInfo(use = Id.NAME, property = "type", include = As.EXISTING_PROPERTY,
            defaultImpl = $NA.class, visible = $V)
        @JsonSubTypes({@JsonSubTypes.Type(value = $NA.class, name = "A"),
            @JsonSubTypes.Type(value = $NB.class, name = "B")}) interface $N {}
        record $NB($P value) implements $N { public String getType() { return "B"; } }
        """
            + pick(
                "record $NA($P value, $I String type) implements $N { $NA($T it) { this(it, $D); }"
                    + " }",
                "$I record $NA(String type, $P value) implements $N { $NA($T it) { this($D, it); }"
                    + " }",
                "$I record $NA($P value) implements $N { public String getType() { return $D; } }",
                "record $NA($P value) implements $N {}");
    declare(
        "%s",
        template
            .replace("$V", pick("true", "false"))
            .replace(
                "$I",
                pick(
                    "",
                    "@JsonInclude(JsonInclude.Include.NON_NULL)",
                    "@JsonInclude(JsonInclude.Include.NON_EMPTY)"))
            .replace("$D", id)
            .replace("$P", content.annotations() + " " + content.type())
            .replace("$T", content.type())
            .replace("$N", name));
    return new Property(name, "new %s%s(%s)".formatted(name, pick("A", "A", "B"), content.value()));
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
  private void declare(String template, Object... arguments) {
    declarations.append(String.format(template, arguments)).append('\n');
  }

  @SafeVarargs
  private <T> T pick(T... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
