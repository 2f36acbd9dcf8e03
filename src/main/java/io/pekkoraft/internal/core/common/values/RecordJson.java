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
 * Binds records to JSON, for the files of backups and archives and for the admin interface. Ids,
 * terms and indexes are plain values, times are ISO 8601, durations are milliseconds, and an empty
 * {@code Optional} is {@code null}.
 *
 * <p>A reader ignores unknown fields, which a newer version may have added. It requires all others
 * except primitives and {@code Optional}s, so a new component must be one of these.
 */
public final class RecordJson {
  private static final ObjectMapper MAPPER = builder().build();

  private RecordJson() {}

  /** The configuration of this class, for a mapper with further rules. */
  public static JsonMapper.Builder builder() {
    return JsonMapper.builder()
        .addModules(new Jdk8Module(), scalars(), new ValueModule())
        .disable(MapperFeature.USE_GETTERS_AS_SETTERS)
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
        // The numbers in an application's events keep all their digits.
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
   * @throws IllegalArgumentException if the bytes are not JSON of this type
   */
  public static <T> T read(byte[] json, Class<T> type) {
    return read(MAPPER, json, type);
  }

  /** Like {@link #read(byte[], Class)}, with a mapper that has further rules. */
  public static <T> T read(ObjectMapper mapper, byte[] json, Class<T> type) {
    try {
      return Optional.ofNullable(mapper.readValue(json, type))
          .orElseThrow(() -> new IOException("The JSON is null."));
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /** The name of a state in JSON and in tables, as in {@code under-replicated}. */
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

  /** Makes {@code module} write the values of {@code type} as plain values of {@code scalar}. */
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
