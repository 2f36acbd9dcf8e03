package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads values with a CBOR mapper, and reuses the generators and parsers. Creating one
 * of these costs more than processing a small value, so they are kept open, and each value is the
 * next root value of a stream. The bytes and values equal those of {@link
 * ObjectMapper#writeValueAsBytes} and {@link ObjectReader#readValue(byte[])}. Thread-safe.
 *
 * <p>A generator or parser is reused only if the value has left no trace in it. For example, bytes
 * that follow a value must not become the start of the next value.
 */
public final class CborStreams {
  /** The size above which a value is parsed in place, which saves copying it into the parser. */
  private static final int MAX_STREAMED_BYTES = 4096;

  /** Bounds the buffer of a generator, and the field names and map keys that a parser remembers. */
  private static final int MAX_RETAINED_BYTES = 256 << 10;

  private static final OutputStream DISCARD = OutputStream.nullOutputStream();

  private final ObjectMapper mapper;
  private final Pool<Output> outputs = new Pool<>();
  private final Pool<Input> inputs = new Pool<>();

  public CborStreams(ObjectMapper mapper) {
    this.mapper = mapper;
  }

  /** Returns {@code prefix}, followed by the serialized value. */
  public byte[] write(byte[] prefix, Object value) throws IOException {
    var output = outputs.take();
    if (output == null) {
      output = new Output(mapper);
    }
    output.buffer.reset();
    output.buffer.write(prefix, 0, prefix.length);
    mapper.writeValue(output.generator, value);
    var isReusable = output.isReusable();
    if (isReusable) {
      output.generator.flush();
    } else {
      output.generator.close();
    }
    var bytes = output.buffer.toByteArray();
    if (isReusable && (bytes.length > MAX_RETAINED_BYTES || !outputs.offer(output))) {
      output.generator.close();
    }
    return bytes;
  }

  /**
   * Deserializes a value.
   *
   * @param reader a reader of this object's mapper
   */
  public @Nullable Object read(ObjectReader reader, byte[] bytes, int offset, int size)
      throws IOException {
    if (size > MAX_STREAMED_BYTES) {
      return reader.readValue(bytes, offset, size);
    }
    var input = inputs.take();
    if (input == null) {
      input = new Input(mapper, bytes, offset, size);
    } else {
      input.source.continueWith(bytes, offset, size);
    }
    input.totalBytes += size;
    Object value = reader.readValue(input.parser);
    if (!input.isReusable() || !inputs.offer(input)) {
      input.parser.close();
    }
    return value;
  }

  private static final class Output {
    final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    final JsonGenerator generator;
    private final int features;
    private final int formatFeatures;

    /** True if each document starts with a tag, as it does with string references. */
    private final boolean hasPreamble;

    Output(ObjectMapper mapper) throws IOException {
      this.generator = mapper.createGenerator(buffer);
      this.features = generator.getFeatureMask();
      this.formatFeatures = generator.getFormatFeatures();
      this.hasPreamble = generator.getOutputBuffered() != 0;
    }

    boolean isReusable() {
      return !hasPreamble
          && !generator.isClosed()
          && generator.getOutputContext().inRoot()
          && generator.getFeatureMask() == features
          && generator.getFormatFeatures() == formatFeatures;
    }
  }

  private static final class Input {
    final Source source;
    final JsonParser parser;
    private final int features;
    int totalBytes;

    Input(ObjectMapper mapper, byte[] bytes, int offset, int size) throws IOException {
      this.source = new Source(bytes, offset, size);
      this.parser = mapper.createParser(source);
      this.features = parser.getFeatureMask();
    }

    boolean isReusable() throws IOException {
      return totalBytes < MAX_RETAINED_BYTES
          && source.release()
          && !parser.isClosed()
          && parser.releaseBuffered(DISCARD) == 0
          && parser.getParsingContext().inRoot()
          && parser.getFeatureMask() == features;
    }
  }

  private static final class Source extends ByteArrayInputStream {
    private static final byte[] NONE = {};

    Source(byte[] bytes, int offset, int size) {
      super(bytes, offset, size);
    }

    void continueWith(byte[] bytes, int offset, int size) {
      buf = bytes;
      pos = offset;
      count = offset + size;
    }

    /** Forgets the array, which may be large, and returns whether all bytes have been read. */
    boolean release() {
      var isExhausted = pos == count;
      continueWith(NONE, 0, 0);
      return isExhausted;
    }
  }

  /**
   * Holds at most one idle object in each slot, which a thread selects by its id. A thread-local
   * variable would not help virtual threads, and would keep the mapper of a stopped system alive.
   */
  private static final class Pool<T> {
    private static final int SLOTS =
        Integer.highestOneBit(Math.min(Runtime.getRuntime().availableProcessors(), 32)) * 8;

    /** Puts each slot into a cache line of its own. */
    private static final int STRIDE = 16;

    private final AtomicReferenceArray<@Nullable T> slots =
        new AtomicReferenceArray<>(SLOTS * STRIDE);

    @Nullable T take() {
      return slots.getAndSet(slot(), null);
    }

    boolean offer(T idle) {
      return slots.compareAndSet(slot(), null, idle);
    }

    private static int slot() {
      return ((int) Thread.currentThread().threadId() & (SLOTS - 1)) * STRIDE;
    }
  }
}
