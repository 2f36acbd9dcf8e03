package io.pekkoraft.internal.core.common.digest;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import java.io.NotSerializableException;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.pekko.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the state of a state machine, or another value of the application, is unchanged after
 * it has been serialized and deserialized. Also creates the error messages that tell the developer
 * how to fix a value that fails the check.
 *
 * <p>A serializer can write many values that it cannot read, or that it reads back as something
 * else. For example, Jackson writes a field whose type is an ordinary interface, but does not know
 * which class to create when it reads that field. Without this check, such a mistake would appear
 * only when a peer restarts from a snapshot, perhaps weeks later.
 *
 * <p>The test kit and real peers both use this class, so they describe a mistake with the same
 * message. {@link ReadBackComparison} decides whether two values are the same.
 */
public final class RoundTrip {
  private static final String GUIDE = " See docs/raft/state-machines.md#serialization";

  /**
   * The maximum number of characters that an error message quotes from a serializer's exception.
   * Such exceptions may contain large parts of the data.
   */
  private static final int MAX_CAUSE_LENGTH = 600;

  /**
   * The maximum number of steps that an error message quotes from the property path in Jackson's
   * exception. For a cyclic value, Jackson reports a path with as many steps as fit on the stack.
   */
  private static final int MAX_PATH_STEPS = 12;

  private static final Pattern CHANGED_TIME =
      Pattern.compile(" changes to another (\\w*Time|Timestamp|Instant|Date)$");

  private static final Logger LOG = LoggerFactory.getLogger(RoundTrip.class);

  private static final Set<Class<?>> WARNED_CLASSES =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private RoundTrip() {}

  /**
   * Compares a value with the copy that was read from its serialized form. Does nothing if the
   * serializer does not extend Pekko's {@code JacksonSerializer}.
   *
   * @param serializer the serializer of {@code written}
   * @throws RoundTripException if the comparison finds a difference
   */
  public static void requireSame(Serializer serializer, Object written, @Nullable Object read)
      throws RoundTripException {
    var difference = ReadBackComparison.difference(serializer, written, read);
    if (difference.isPresent()) {
      throw changed(written, difference.get());
    }
  }

  /**
   * Checks a value that is about to be accepted, such as a command or an event. Does nothing if the
   * value's class cannot lose data, or if the application has bound the class to a serializer
   * itself.
   *
   * @param readBack returns the deserialized copy, and is called only if the copy is needed
   * @throws RoundTripException if the copy differs from the value
   */
  public static void requireKept(
      Serializer serializer, Object written, Supplier<@Nullable Object> readBack)
      throws RoundTripException {
    if (serializer instanceof CborValueSerializer own && !own.losslessTypes().isKept(written)) {
      requireSameValue(own, written, readBack.get());
    }
  }

  /** Performs the comparison of {@link #requireKept}, whatever the class of the value. */
  public static void requireSameValue(
      CborValueSerializer serializer, Object written, @Nullable Object read)
      throws RoundTripException {
    var difference = ReadBackComparison.differenceOfValue(serializer, written, read);
    if (difference.isPresent()) {
      throw changed(written, difference.get());
    }
  }

  /**
   * Describes how the command of a timer differs from its copy. Unlike with {@link #requireKept},
   * the order of sets and maps is ignored, so that the result is the same on all peers.
   */
  public static Optional<String> changeOfTimer(
      Serializer serializer, Object command, @Nullable Object read) {
    return serializer instanceof CborValueSerializer
        ? ReadBackComparison.differenceOfTimer(serializer, command, read)
            .map(it -> changed(command, it).getMessage())
        : Optional.empty();
  }

  /**
   * Like {@link #requireSame}, but for the state of a state machine.
   *
   * <p>The check is less strict if the application has bound the state's class to a Jackson
   * serializer itself, instead of implementing {@code CborSerializable}. Some differences in
   * collections (see {@link ReadBackComparison#differenceOfState}) then cause no exception, and are
   * logged as a warning once for each state class. Version 0.3.0 of this library did not check for
   * these differences, and an upgrade must not break a working application.
   */
  public static void requireSameState(Serializer serializer, Object written, @Nullable Object read)
      throws RoundTripException {
    var difference = ReadBackComparison.difference(serializer, written, read);
    if (difference.isEmpty()) {
      return;
    }
    var rejected = ReadBackComparison.differenceOfState(serializer, written, read);
    if (rejected.isPresent()) {
      throw changed(written, rejected.get());
    }
    if (WARNED_CLASSES.add(written.getClass())) {
      LOG.warn(
          "Replicas can differ after a restart if a handler depends on the order of a collection."
              + " {}",
          changed(written, difference.get()).getMessage());
    }
  }

  /**
   * Creates the exception for a difference that {@link ReadBackComparison} has found between {@code
   * value} and its deserialized copy.
   */
  public static RoundTripException changed(Object value, String difference) {
    var hint =
        CHANGED_TIME.matcher(difference).find()
            ? ". If a @JsonFormat omits a part of the time, such as its zone or its fraction of a"
                + " second, extend the pattern, or remove that part in the constructor"
            : "";
    return failure(value, "is read back as a different value: " + difference + hint, null);
  }

  /**
   * Creates an exception that explains why a serializer or a snapshot format failed to write {@code
   * value}, and what the developer can change.
   */
  public static RoundTripException notWritable(Object value, Throwable cause) {
    if (find(NotSerializableException.class, cause).isPresent()) {
      return new RoundTripException(
          value.getClass().getName()
              + " can't be serialized: "
              + describe(value, cause)
              + (value.getClass().isRecord()
                  ? ". Let it implement CborSerializable"
                  : ". Make it a record that implements CborSerializable")
              + ", or bind a serializer to its class."
              + GUIDE,
          cause);
    }
    return find(RoundTripException.class, cause)
        .orElseGet(() -> failure(value, "can't be serialized: " + describe(value, cause), cause));
  }

  /**
   * Returns an exception that explains why a serializer or a snapshot format failed to read {@code
   * value} back, and what the developer can change.
   */
  public static RoundTripException notReadable(Object value, Throwable cause) {
    return find(RoundTripException.class, cause)
        .orElseGet(() ->
            failure(
                value, "can be serialized, but not read back: " + describe(value, cause), cause));
  }

  private static RoundTripException failure(Object value, String what, @Nullable Throwable cause) {
    var advice = adviceForTypeParameters(value) + adviceFor(value, cause);
    var message = value.getClass().getName() + " " + what + ". " + advice + GUIDE;
    return new RoundTripException(message, cause);
  }

  /**
   * Returns advice if the class of {@code value} appears to be a generic application class, and
   * otherwise an empty string. Pekko stores only the class of a value and not its type arguments,
   * so Jackson reads each type parameter as {@code Object}.
   */
  private static String adviceForTypeParameters(Object value) {
    var name = value.getClass().getSimpleName();
    var isOfLibrary = value.getClass().getName().matches("(java|scala|org\\.pcollections)\\..*");
    return !isOfLibrary && value.getClass().getTypeParameters().length > 0
        ? name
            + " is generic, and the type arguments of a state, a command or a notification are not"
            + " stored. Put it into a record that names them, such as \"record Jobs("
            + name
            + "<Job> content)\". "
        : "";
  }

  /**
   * Returns advice on the usual fixes for the language (Kotlin, Scala or Java) in which the class
   * of {@code value} appears to be written.
   */
  private static String adviceFor(Object value, @Nullable Throwable cause) {
    var isKotlin =
        Stream.of(value.getClass().getAnnotations())
            .anyMatch(it -> it.annotationType().getName().equals("kotlin.Metadata"));
    if (isKotlin) {
      return "In Kotlin, add KotlinModule to pekko.serialization.jackson.jackson-modules. Use data"
          + " classes, enum classes, and \"data object\" instead of \"object\". Declare an ordered"
          + " set as LinkedHashSet, and avoid \"by lazy\" and kotlin.time.Duration.";
    }
    if (value instanceof scala.Product || value.getClass().getName().startsWith("scala.")) {
      return "In Scala, use case classes. Replace an enum by a sealed trait of case classes with"
          + " @JsonTypeInfo and @JsonSubTypes. Use String for the keys of a map, and java.lang.Long"
          + " instead of Long inside an Option or a collection. Keep ordered elements in a Seq.";
    }
    return Optional.ofNullable(cause)
        .flatMap(it -> find(InvalidDefinitionException.class, it))
        .flatMap(RoundTrip::adviceForRejectedType)
        .orElse(
            "Use records, sealed interfaces, enums and collections, and declare each property with"
                + " its exact type, or add Jackson's annotations to it.");
  }

  private static Optional<String> adviceForRejectedType(InvalidDefinitionException rejection) {
    if (rejection.getType() == null) {
      return Optional.empty();
    }
    var name = rejection.getType().getRawClass().getSimpleName();
    if (String.valueOf(rejection.getOriginalMessage()).contains("Key deserializer")) {
      return Optional.of(
          "Use a string, a number, an enum, a UUID or a time as the key of a map, or put @JsonValue"
              + " on the only component of "
              + name
              + ".");
    }
    var isOfJdk = rejection.getType().getRawClass().getName().startsWith("java.");
    return rejection.getType().isAbstract() && !isOfJdk
        ? Optional.of("Make " + name + " a sealed type whose subtypes are records or enums.")
        : Optional.empty();
  }

  /**
   * Describes the cause of a serialization failure. The description starts with the path of the
   * affected property, if that path is known.
   */
  private static String describe(Object value, Throwable failure) {
    var jackson = find(JsonMappingException.class, failure);
    var reason =
        jackson
            .map(JsonMappingException::getOriginalMessage)
            .orElseGet(() -> ExceptionCauses.root(failure).toString());
    var path = jackson.map(e -> pathOf(value, e)).orElse("");
    return (path.isEmpty() ? "" : "at " + value.getClass().getSimpleName() + path + ": ")
        + (reason.length() > MAX_CAUSE_LENGTH
            ? reason.substring(0, MAX_CAUSE_LENGTH) + "…"
            : reason);
  }

  /**
   * Returns the path of the property at which Jackson failed, such as {@code .jobs[].phase}. A long
   * path may be cut off. The keys of maps are omitted, because they are user data.
   */
  private static String pathOf(Object value, JsonMappingException failure) {
    var path = new StringBuilder();
    for (var step : failure.getPath().stream().limit(MAX_PATH_STEPS).toList()) {
      var isElement =
          step.getFieldName() == null
              || step.getFrom() instanceof Map
              || step.getFrom() instanceof Collection
              || step.getFrom() instanceof scala.collection.Iterable;
      path.append(isElement ? "[]" : "." + step.getFieldName());
    }
    if (path.isEmpty() && failure instanceof InvalidDefinitionException e && e.getType() != null) {
      // Search the declared fields for the rejected type, because Jackson rejects some types before
      // it reads any data, and then reports no path.
      var rejected = e.getType().getRawClass();
      return pathToType(value.getClass(), rejected, new LinkedHashSet<>()).orElse("");
    }
    return path.toString();
  }

  /**
   * Searches the fields that {@code from} declares, recursively, and returns the path to the first
   * field whose declared type is {@code wanted} or has it as a type argument.
   */
  private static Optional<String> pathToType(Type from, Class<?> wanted, Set<Type> visited) {
    if (from == wanted) {
      return Optional.of("");
    } else if (!visited.add(from)) {
      return Optional.empty();
    } else if (from instanceof ParameterizedType generic) {
      return Stream.concat(
              Stream.of(generic.getRawType()), Stream.of(generic.getActualTypeArguments()))
          .flatMap(type -> pathToType(type, wanted, visited).stream())
          .findFirst();
    } else if (from instanceof Class<?> type && type.getClassLoader() != null) {
      for (var field : type.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers())) {
          var rest = pathToType(field.getGenericType(), wanted, visited);
          if (rest.isPresent()) {
            return Optional.of("." + field.getName() + rest.get());
          }
        }
      }
    }
    return Optional.empty();
  }

  private static <E> Optional<E> find(Class<E> type, Throwable failure) {
    return ExceptionCauses.of(failure).stream()
        .filter(type::isInstance)
        .map(type::cast)
        .findFirst();
  }
}
