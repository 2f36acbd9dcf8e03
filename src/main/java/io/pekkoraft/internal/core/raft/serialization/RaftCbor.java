package io.pekkoraft.internal.core.raft.serialization;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.std.StdDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.StdSerializer;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.CborFormat;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.values.ValueModule;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.Function;

/**
 * The Jackson CBOR configuration for Java records that Pekko Raft itself stores on disk or sends
 * between nodes, such as the messages between peers. Fields are stored by name. By default, a
 * reader ignores unknown fields, but rejects a record in which a known field is missing.
 *
 * <p>Therefore, never add a field to an existing record, because data written by an earlier version
 * would become unreadable. Add a new record instead, and keep the old record readable. A new record
 * that {@link RaftSerializer} handles needs its own manifest there, and a new client message needs
 * its own name in {@code ClientMessageFormat}.
 */
public final class RaftCbor {
  private static final ObjectMapper RECORDS = recordMapper();

  private RaftCbor() {}

  /**
   * Creates a new mapper for the library's own records. The caller may change the mapper's
   * configuration.
   */
  public static ObjectMapper mapper() {
    return CborFormat.strictMapper()
        .addModule(new Jdk8Module())
        .addMixIn(Term.class, LongValueMixIn.class)
        .addMixIn(LogIndex.class, LongValueMixIn.class)
        .addMixIn(Incarnation.class, LongValueMixIn.class)
        .addMixIn(GroupId.class, LongValueMixIn.class)
        .addMixIn(PeerId.class, StringValueMixIn.class)
        .addMixIn(EntryBatch.class, EntryBatchMixIn.class)
        .addModule(new BinaryValues())
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .enable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
        .build();
  }

  /**
   * Creates a mapper like {@link #mapper}, with three differences: it does not treat methods such
   * as {@code isEmpty()} as fields, it supports {@code java.time} values and the types of {@link
   * ValueModule}, and it rejects null elements in lists.
   */
  public static ObjectMapper recordMapper() {
    var mapper =
        mapper()
            .registerModule(new JavaTimeModule())
            .registerModule(new ValueModule())
            .setVisibility(PropertyAccessor.IS_GETTER, Visibility.NONE);
    mapper.configOverride(List.class).setSetterInfo(JsonSetter.Value.forContentNulls(Nulls.FAIL));
    return mapper;
  }

  /**
   * Serializes a record. The bytes do not identify the record's type, so the reader must specify
   * that type.
   */
  public static byte[] write(Object value) {
    try {
      return RECORDS.writeValueAsBytes(value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Deserializes a record of the given type.
   *
   * @throws IllegalArgumentException if the bytes are not a valid value of {@code type}
   */
  public static <T> T read(Bytes bytes, Class<T> type) {
    return read(RECORDS.readerFor(type), bytes);
  }

  /**
   * Deserializes a record with the given Jackson reader.
   *
   * @throws IllegalArgumentException if the bytes are not a valid value of the reader's type
   */
  public static <T> T read(ObjectReader reader, Bytes bytes) {
    try {
      T value = reader.readValue(bytes.array(), bytes.offset(), bytes.size());
      if (value == null) {
        throw new IOException("The content is null.");
      }
      return value;
    } catch (IOException e) {
      throw new IllegalArgumentException(PrintableText.line("Malformed record: " + e), e);
    }
  }

  abstract static class LongValueMixIn {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    LongValueMixIn(long value) {}

    @JsonValue
    abstract long value();
  }

  abstract static class StringValueMixIn {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    StringValueMixIn(String value) {}

    @JsonValue
    abstract String value();
  }

  @JsonIgnoreProperties({"entries", "empty"})
  abstract static class EntryBatchMixIn {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static EntryBatch unpack(Bytes packed) {
      throw new UnsupportedOperationException("a mix-in is never called");
    }

    @JsonValue
    abstract Bytes packed();
  }

  /**
   * A Jackson module that serializes {@code Bytes} and Raft membership configurations as CBOR byte
   * strings. A configuration has the same binary format as in a log entry.
   */
  static final class BinaryValues extends SimpleModule {
    BinaryValues() {
      registerAsByteString(Bytes.class, Function.identity(), Function.identity());
      registerAsByteString(
          Configuration.class, ConfigurationFormat::encode, ConfigurationFormat::decode);
    }

    private <T> void registerAsByteString(
        Class<T> type, Function<T, Bytes> encode, Function<Bytes, T> decode) {
      addSerializer(
          type,
          new StdSerializer<>(type) {
            @Override
            public void serialize(T value, JsonGenerator out, SerializerProvider serializers)
                throws IOException {
              var encoded = encode.apply(value);
              out.writeBinary(encoded.array(), encoded.offset(), encoded.size());
            }
          });
      addDeserializer(
          type,
          new StdDeserializer<>(type) {
            @Override
            public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
              return decode.apply(Bytes.wrap(in.getBinaryValue()));
            }
          });
    }
  }
}
