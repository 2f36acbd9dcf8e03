package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.DatabindContext;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.jsontype.TypeIdResolver;
import com.fasterxml.jackson.databind.jsontype.impl.TypeIdResolverBase;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maps the subtypes of one sealed type to the names under which Jackson stores them, as in {@code
 * {"@type": "Running", "worker": "w1"}}. {@link PlainValuesModule} uses this class so that sealed
 * types need no annotations. A stored name is looked up only among the permitted subtypes, so the
 * data cannot make Jackson load any other class.
 *
 * <p>A subtype is written with its {@code @JsonTypeName}, or else with its simple name. If two
 * subtypes have the same simple name, each name is qualified with the enclosing class, as in {@code
 * Payment.Failed}, or if necessary with the package too. An unambiguous longer name is accepted
 * when reading even if the simple name would suffice, so the data stays readable after one of the
 * two subtypes is removed.
 */
public final class SealedTypeNames extends TypeIdResolverBase {
  static final String PROPERTY = "@type";

  private final Map<Class<?>, String> names = new LinkedHashMap<>();
  private final Map<String, Class<?>> subtypes = new LinkedHashMap<>();

  SealedTypeNames(MapperConfig<?> config, JavaType sealedType) {
    super(sealedType, config.getTypeFactory());
    var claims = new LinkedHashMap<String, Set<Class<?>>>();
    var all = concreteSubtypes(sealedType.getRawClass()).distinct().toList();
    for (var subtype : all) {
      for (var name : possibleNames(config, subtype)) {
        claims.computeIfAbsent(name, it -> new LinkedHashSet<>()).add(subtype);
      }
    }
    for (var subtype : all) {
      for (var name : possibleNames(config, subtype)) {
        var rivals = claims.get(name).stream().filter(other -> other != subtype).toList();
        // An explicit name takes precedence over the same name that another subtype has by default.
        var isOwn =
            rivals.isEmpty()
                || name.equals(explicitName(config, subtype))
                    && rivals.stream().noneMatch(it -> name.equals(explicitName(config, it)));
        if (isOwn) {
          names.putIfAbsent(subtype, name);
          subtypes.put(name, subtype);
        }
      }
    }
  }

  /**
   * Returns true if a type is a sealed type of the application. Enums and the JDK's {@code java.*}
   * classes are excluded, although the JVM reports some of them as sealed: enums whose constants
   * have bodies, and classes such as {@code ZoneId} in newer versions of Java.
   */
  public static boolean isSealed(Class<?> type) {
    return type.isSealed() && !type.isEnum() && !type.getName().startsWith("java.");
  }

  /** Reads an object without a subtype name, which was stored before its class was sealed. */
  static final class FormerlyOpen extends DeserializationProblemHandler {
    @Override
    public @Nullable JavaType handleMissingTypeId(
        DeserializationContext context, JavaType declared, TypeIdResolver names, String failure) {
      return names instanceof SealedTypeNames && declared.isConcrete() ? declared : null;
    }
  }

  private static Stream<Class<?>> concreteSubtypes(Class<?> type) {
    var isConcrete = type.isEnum() || !Modifier.isAbstract(type.getModifiers());
    return Stream.concat(
        isConcrete ? Stream.of(type) : Stream.empty(),
        isSealed(type)
            ? Arrays.stream(type.getPermittedSubclasses())
                .flatMap(SealedTypeNames::concreteSubtypes)
            : Stream.empty());
  }

  /** Returns the names that a subtype may have in stored data, in order of preference. */
  private static List<String> possibleNames(MapperConfig<?> config, Class<?> subtype) {
    var simple = subtype.getSimpleName();
    var outer = subtype.getEnclosingClass();
    var nested = outer == null ? simple : outer.getSimpleName() + "." + simple;
    return Stream.of(explicitName(config, subtype), simple, nested, subtype.getName())
        .filter(name -> name != null && !name.isEmpty())
        .toList();
  }

  private static @Nullable String explicitName(MapperConfig<?> config, Class<?> subtype) {
    var annotations = config.introspectDirectClassAnnotations(subtype).getClassInfo();
    return config.getAnnotationIntrospector().findTypeName(annotations);
  }

  @Override
  public String idFromValue(Object value) {
    return idFromValueAndType(value, value.getClass());
  }

  @Override
  public String idFromValueAndType(@Nullable Object value, Class<?> type) {
    var isConstantWithBody = type.getSuperclass() != null && type.getSuperclass().isEnum();
    var name = names.get(isConstantWithBody ? type.getSuperclass() : type);
    if (name == null) {
      throw new IllegalArgumentException(
          type.getName()
              + " can't be stored as a "
              + _baseType.getRawClass().getName()
              + ", because it extends a non-sealed subtype. Make that subtype sealed.");
    }
    return name;
  }

  @Override
  public @Nullable JavaType typeFromId(DatabindContext context, String name) {
    var subtype = subtypes.get(name);
    return subtype == null ? null : context.constructType(subtype);
  }

  /**
   * Returns the known subtype names, followed by advice for the developer. Jackson appends this
   * text to its error message about an unknown subtype name.
   */
  @Override
  public String getDescForKnownTypeIds() {
    return names.values()
        + ". If a subtype was renamed, or another subtype now has the same simple name, annotate"
        + " the original subtype with @JsonTypeName and the name under which it was stored";
  }

  @Override
  public JsonTypeInfo.Id getMechanism() {
    return JsonTypeInfo.Id.CUSTOM;
  }
}
