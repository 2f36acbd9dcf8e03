package io.pekkoraft.internal.core.common.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import com.fasterxml.jackson.dataformat.cbor.CBORGenerator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class CborStreamsTest {
  private static final byte[] NO_PREFIX = {};
  private static final Item ITEM = new Item("a", new byte[] {1}, Map.of("k", List.of(1L)));

  private final ObjectMapper mapper = new ObjectMapper(new CBORFactory());
  private final CborStreams streams = new CborStreams(mapper);

  @SuppressWarnings("ArrayRecordComponent") // Items are compared by their serialized form.
  record Item(String text, byte[] bytes, Map<String, List<Long>> numbers) {}

  @JsonSerialize(using = CarelessWriter.class)
  @JsonDeserialize(using = CarelessReader.class)
  record Careless(String mistake) {}

  static final class CarelessWriter extends JsonSerializer<Careless> {
    @Override
    public void serialize(Careless value, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      out.writeStartObject();
      switch (value.mistake()) {
        case "fails" -> throw new IOException("on purpose");
        case "changes a feature" -> {
          ((CBORGenerator) out).disable(CBORGenerator.Feature.WRITE_MINIMAL_INTS);
          out.writeEndObject();
        }
        default -> {}
      }
    }
  }

  /** Reads only the first token. */
  static final class CarelessReader extends JsonDeserializer<Careless> {
    @Override
    public Careless deserialize(JsonParser in, DeserializationContext context) {
      return new Careless("stops early");
    }
  }

  private Object read(Class<?> type, byte[] bytes) throws IOException {
    return streams.read(mapper.readerFor(type), bytes, 0, bytes.length);
  }

  private void assertUnaffected() throws IOException {
    var bytes = mapper.writeValueAsBytes(ITEM);
    assertThat(catchThrowable(() -> read(Item.class, bytes))).isNull();
    assertThat(streams.write(NO_PREFIX, read(Item.class, bytes))).isEqualTo(bytes);
  }

  @Test
  @DisplayName("each value of a series has the bytes that the mapper writes, and is read back")
  void sameAsMapper() throws IOException {
    var random = new Random(1);
    var prefix = new byte[] {7, 8, 9};
    for (var i = 0; i < 500; i++) {
      var bytes = new byte[random.nextInt(1 << random.nextInt(20))];
      var text = "ä".repeat(random.nextInt(1 << random.nextInt(14)));
      var item = new Item(text, bytes, Map.of("key " + i, List.of(random.nextLong())));
      var expected = mapper.writeValueAsBytes(item);

      var written = streams.write(prefix, item);
      var read = (Item) streams.read(mapper.readerFor(Item.class), written, 3, expected.length);

      assertThat(ByteBuffer.wrap(written))
          .isEqualTo(ByteBuffer.allocate(written.length).put(prefix).put(expected).flip());
      assertThat(Arrays.mismatch(mapper.writeValueAsBytes(read), expected)).isEqualTo(-1);
    }
  }

  @Test
  @DisplayName("each value starts with the tag that the mapper writes at the start of a document")
  void preamble() throws IOException {
    var tagging =
        new ObjectMapper(new CBORFactory().enable(CBORGenerator.Feature.WRITE_TYPE_HEADER));
    var tagged = new CborStreams(tagging);
    for (var i = 0; i < 3; i++) {
      assertThat(tagged.write(NO_PREFIX, ITEM)).isEqualTo(tagging.writeValueAsBytes(ITEM));
    }
  }

  @Test
  @DisplayName("a careless or failing serializer does not affect the next value")
  void carelessSerializer() throws IOException {
    for (var value : List.of(new Careless("stays open"), new Careless("changes a feature"))) {
      assertThat(streams.write(NO_PREFIX, value)).isEqualTo(mapper.writeValueAsBytes(value));
      assertUnaffected();
    }
    assertThatThrownBy(() -> streams.write(NO_PREFIX, new Careless("fails")))
        .hasMessageContaining("on purpose");
    assertUnaffected();
  }

  @Test
  @DisplayName("bytes that follow a value are not read as the next value")
  void trailingBytes() throws IOException {
    var bytes = mapper.writeValueAsBytes(new Item("other", NO_PREFIX, Map.of()));
    read(Item.class, ByteBuffer.allocate(2 * bytes.length).put(bytes).put(bytes).array());

    assertThat(((Item) read(Item.class, mapper.writeValueAsBytes(ITEM))).text()).isEqualTo("a");
  }

  @Test
  @DisplayName("a value that is truncated or read only in part does not affect the next value")
  void incompleteValues() throws IOException {
    var bytes = mapper.writeValueAsBytes(ITEM);
    for (var size = 1; size < bytes.length; size++) {
      var truncated = Arrays.copyOf(bytes, size);
      assertThatThrownBy(() -> read(Item.class, truncated)).isInstanceOf(IOException.class);
      assertUnaffected();
      read(Careless.class, truncated);
      assertUnaffected();
    }
  }
}
