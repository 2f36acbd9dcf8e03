package io.pekkoraft.internal.ops.adminapi;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.cluster.placement.cluster.NodeInfo;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.core.common.values.WrittenAsWord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Converts the records of the admin HTTP interface to and from JSON. In addition to the rules of
 * {@link RecordJson}, it writes the constants of the enums that {@code Words} lists, or that are
 * {@link WrittenAsWord}, as lowercase words such as {@code under-replicated}, and adds derived
 * values such as {@code summary} to the JSON of a {@link ClusterStatus}.
 */
public final class AdminJson {
  private static final ObjectMapper MAPPER = builder().build();

  private AdminJson() {}

  /**
   * Returns a builder with this class's JSON configuration, for creating a mapper that has
   * additional rules.
   */
  public static JsonMapper.Builder builder() {
    return RecordJson.builder()
        .addModule(new Words())
        .addMixIn(ClusterStatus.class, StatusMixIn.class)
        .addMixIn(ClusterStatus.Node.class, StatusMixIn.class)
        .addMixIn(ClusterStatus.Group.class, StatusMixIn.class)
        .addMixIn(ClusterStatus.Traffic.class, StatusMixIn.class)
        .addMixIn(Problem.class, StatusMixIn.class);
  }

  public static JsonNode tree(Object value) {
    return MAPPER.valueToTree(value);
  }

  public static byte[] write(Object value) {
    return tree(value).toString().getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Parses JSON bytes as a value of the given type.
   *
   * @throws IllegalArgumentException if the bytes are not valid JSON for this type
   */
  public static <T> T read(byte[] json, Class<T> type) {
    return RecordJson.read(MAPPER, json, type);
  }

  /**
   * A Jackson mix-in that adds derived values, such as {@code summary}, to the JSON of {@link
   * ClusterStatus} and its parts, because web pages and scripts cannot call the methods that
   * compute these values.
   */
  private interface StatusMixIn {
    @JsonProperty
    ClusterStatus.Condition condition();

    @JsonProperty
    String summary();

    @JsonProperty
    Problem.Severity severity();

    @JsonProperty
    String description();

    @JsonProperty
    int toleratedFailures();

    @JsonProperty
    Optional<Integer> toleratedZoneFailures();

    @JsonProperty
    int healthyReplicas();

    @JsonProperty
    boolean refusesWrites();

    @JsonProperty("medianMillis")
    Optional<Duration> median();

    @JsonProperty("p99Millis")
    Optional<Duration> p99();
  }

  /**
   * Returns the name of an enum constant as a lowercase word, such as {@code under-replicated} for
   * {@code UNDER_REPLICATED}. The command-line tool prints this form in its tables. The JSON uses
   * it for the enums that {@code Words} lists, and for those that are {@link WrittenAsWord}.
   */
  public static String word(Enum<?> state) {
    return RecordJson.word(state);
  }

  private static final class Words extends SimpleModule {
    Words() {
      addWords(ClusterStatus.Condition.class);
      addWords(ClusterStatus.GroupState.class);
      addWords(Problem.Severity.class);
      RecordJson.addScalar(this, Problem.Kind.class, String.class, AdminJson::word, Words::kindOf);
      addWords(PlacementStatus.State.class);
      addWords(NodeInfo.Membership.class);
      addWords(ProjectionStatus.State.class);
      addWords(ProjectionStatus.Gap.class);
      addSerializer(
          WrittenAsWord.class,
          new JsonSerializer<WrittenAsWord>() {
            @Override
            public void serialize(WrittenAsWord value, JsonGenerator out, SerializerProvider unused)
                throws IOException {
              out.writeString(word((Enum<?>) value));
            }
          });
    }

    @Override
    public void setupModule(SetupContext context) {
      super.setupModule(context);
      context.addDeserializers(
          new Deserializers.Base() {
            @Override
            public JsonDeserializer<?> findEnumDeserializer(
                Class<?> type, DeserializationConfig config, BeanDescription description) {
              return WrittenAsWord.class.isAssignableFrom(type) ? readerOf(type) : null;
            }
          });
    }

    private static JsonDeserializer<?> readerOf(Class<?> type) {
      return new JsonDeserializer<Object>() {
        @Override
        @SuppressWarnings({"unchecked", "rawtypes"}) // Jackson passes only enum types.
        public Object deserialize(JsonParser in, DeserializationContext context)
            throws IOException {
          return constantOf((Class) type, context.readValue(in, String.class));
        }
      };
    }

    private static <E extends Enum<E>> E constantOf(Class<E> type, String word) {
      return Enum.valueOf(type, word.toUpperCase(Locale.ROOT).replace('-', '_'));
    }

    /**
     * Parses the kind of a problem. Returns {@code UNKNOWN} for an unrecognized word, because a
     * node with a newer version may report a kind that this version does not have.
     */
    private static Problem.Kind kindOf(String word) {
      return Stream.of(Problem.Kind.values())
          .filter(kind -> word(kind).equals(word))
          .findAny()
          .orElse(Problem.Kind.UNKNOWN);
    }

    private <E extends Enum<E>> void addWords(Class<E> type) {
      RecordJson.addScalar(
          this, type, String.class, AdminJson::word, word -> constantOf(type, word));
    }
  }
}
