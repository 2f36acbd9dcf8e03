package io.pekkoraft.internal.ops.adminapi;

import com.fasterxml.jackson.annotation.JsonProperty;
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
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.internal.cluster.placement.PlacementStatus;
import io.pekkoraft.internal.cluster.placement.cluster.NodeInfo;
import io.pekkoraft.internal.core.common.values.ValueModule;
import io.pekkoraft.internal.ops.repair.Cleanup;
import io.pekkoraft.internal.ops.repair.RepairOption;
import io.pekkoraft.internal.ops.repair.RepairReport;
import io.pekkoraft.internal.projection.admin.SkippedEvent;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Binds the records of the admin interface to JSON. Ids, terms and indexes are plain values, times
 * are ISO 8601, durations are milliseconds, and an empty {@code Optional} is {@code null}.
 *
 * <p>A reader ignores unknown fields, which a newer version may have added. It requires all others
 * except primitives and {@code Optional}s, so a new component must be one of these.
 */
public final class AdminJson {
  private static final ObjectMapper MAPPER = builder().build();

  private AdminJson() {}

  /** The configuration of this class, for a mapper with further rules. */
  public static JsonMapper.Builder builder() {
    return JsonMapper.builder()
        .addModules(new Jdk8Module(), new Scalars(), new ValueModule())
        .addMixIn(ClusterStatus.class, StatusMixIn.class)
        .addMixIn(ClusterStatus.Node.class, StatusMixIn.class)
        .addMixIn(ClusterStatus.Group.class, StatusMixIn.class)
        .addMixIn(ClusterStatus.Traffic.class, StatusMixIn.class)
        .addMixIn(Problem.class, StatusMixIn.class)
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
    try {
      return Optional.ofNullable(MAPPER.readValue(json, type))
          .orElseThrow(() -> new IOException("The JSON is null."));
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /**
   * Adds what a {@link ClusterStatus} and its parts derive, because pages and scripts can't call
   * them.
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

  /** The name of a state in JSON and in tables, as in {@code under-replicated}. */
  public static String word(Enum<?> state) {
    return state.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static final class Scalars extends SimpleModule {
    Scalars() {
      add(PeerId.class, String.class, PeerId::value, PeerId::of);
      add(Term.class, Long.class, Term::value, Term::of);
      add(LogIndex.class, Long.class, LogIndex::value, LogIndex::of);
      add(Instant.class, String.class, Instant::toString, Instant::parse);
      add(
          Duration.class,
          Double.class,
          duration -> duration.toNanos() / 1e6,
          millis -> Duration.ofNanos(Math.round(millis * 1e6)));
      addSerializer(GroupId.class, ToStringSerializer.instance);
      addWords(ClusterStatus.Condition.class);
      addWords(ClusterStatus.GroupState.class);
      addWords(Problem.Severity.class);
      add(Problem.Kind.class, String.class, AdminJson::word, Scalars::kindOf);
      addWords(PlacementStatus.State.class);
      addWords(NodeInfo.Membership.class);
      addWords(ErasureApi.State.class);
      addWords(ProjectionStatus.State.class);
      addWords(ProjectionStatus.Gap.class);
      addWords(SkippedEvent.Reason.class);
      addWords(Cleanup.Data.class);
      addWords(RepairOption.class);
      addWords(RepairReport.Status.class);
    }

    /** A newer node may report a kind that this version lacks. */
    private static Problem.Kind kindOf(String word) {
      return Stream.of(Problem.Kind.values())
          .filter(kind -> word(kind).equals(word))
          .findAny()
          .orElse(Problem.Kind.UNKNOWN);
    }

    private <E extends Enum<E>> void addWords(Class<E> type) {
      add(
          type,
          String.class,
          AdminJson::word,
          word -> Enum.valueOf(type, word.toUpperCase(Locale.ROOT).replace('-', '_')));
    }

    private <T, S> void add(
        Class<T> type, Class<S> scalar, Function<T, S> encode, Function<S, T> decode) {
      addSerializer(
          type,
          new JsonSerializer<T>() {
            @Override
            public void serialize(T value, JsonGenerator out, SerializerProvider provider)
                throws IOException {
              provider.defaultSerializeValue(encode.apply(value), out);
            }
          });
      addDeserializer(
          type,
          new JsonDeserializer<T>() {
            @Override
            public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
              return decode.apply(context.readValue(in, scalar));
            }
          });
    }
  }
}
