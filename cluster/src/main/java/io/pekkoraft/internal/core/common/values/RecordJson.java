package io.pekkoraft.internal.core.common.values;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/**
 * Converts records to and from JSON, for example for the files of backups, including the continuous
 * backup (the archive), and for the admin interface. Ids, terms and indexes are written as plain
 * values, times in ISO 8601 format, durations as milliseconds, and an empty {@code Optional} as
 * {@code null}.
 *
 * <p>When reading, unknown fields are ignored, because a newer version may have added them. A known
 * field may be missing only if its component is a primitive or an {@code Optional}, or is annotated
 * with {@code JsonSetter(nulls = Nulls.AS_EMPTY)}. A component that is added to a record must be
 * one of these, so that older JSON remains readable.
 */
public final class RecordJson {
  private static final ObjectMapper MAPPER = builder().build();

  private RecordJson() {}

  /**
   * Returns a mapper builder with the configuration that this class uses, for callers that need to
   * add further rules.
   */
  public static JsonMapper.Builder builder() {
    return JsonMapper.builder()
        .addModules(new Jdk8Module(), scalars(), new ValueModule(), new BackupValueModule())
        .disable(MapperFeature.USE_GETTERS_AS_SETTERS)
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
        // Read decimal numbers as BigDecimal, so that the numbers in an application's events keep
        // all their digits.
        .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
        .nodeFactory(new JsonNodeFactory(/* bigDecimalExact= */ true));
  }

  public static JsonNode tree(Object value) {
    return MAPPER.valueToTree(value);
  }

  public static byte[] write(Object value) {
    return tree(value).toString().getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Reads a value of the given type from JSON.
   *
   * @throws IllegalArgumentException if the bytes are not valid JSON for this type
   */
  public static <T> T read(byte[] json, Class<T> type) {
    return read(MAPPER, json, type);
  }

  /**
   * Reads a value like {@link #read(byte[], Class)}, but with a mapper that has additional rules.
   */
  public static <T> T read(ObjectMapper mapper, byte[] json, Class<T> type) {
    try {
      return Optional.ofNullable(mapper.readValue(json, type))
          .orElseThrow(() -> new IOException("The JSON is null."));
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /**
   * Returns the name of an enum constant in lower case and with hyphens, as in {@code
   * under-replicated}. Printed tables and the JSON of the admin interface use this form for certain
   * enums. The mapper of this class does not use it.
   */
  public static String word(Enum<?> state) {
    return state.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static SimpleModule scalars() {
    var module = new SimpleModule("scalars");
    addScalar(module, PeerId.class, String.class, PeerId::value, PeerId::of);
    addScalar(module, Term.class, Long.class, Term::value, Term::of);
    addScalar(module, LogIndex.class, Long.class, LogIndex::value, LogIndex::of);
    addScalar(module, Instant.class, String.class, Instant::toString, Instant::parse);
    addScalar(
        module,
        Duration.class,
        Double.class,
        duration -> duration.toNanos() / 1e6,
        millis -> Duration.ofNanos(Math.round(millis * 1e6)));
    return module.addSerializer(GroupId.class, ToStringSerializer.instance);
  }

  /**
   * Makes {@code module} write and read the values of {@code type} as plain JSON values of the type
   * {@code scalar}.
   */
  public static <T, S> void addScalar(
      SimpleModule module,
      Class<T> type,
      Class<S> scalar,
      Function<T, S> encode,
      Function<S, T> decode) {
    module.addSerializer(
        type,
        new JsonSerializer<T>() {
          @Override
          public void serialize(T value, JsonGenerator out, SerializerProvider provider)
              throws IOException {
            provider.defaultSerializeValue(encode.apply(value), out);
          }
        });
    module.addDeserializer(
        type,
        new JsonDeserializer<T>() {
          @Override
          public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
            return decode.apply(context.readValue(in, scalar));
          }
        });
  }
}
