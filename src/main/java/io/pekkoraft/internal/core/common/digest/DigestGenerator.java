package io.pekkoraft.internal.core.common.digest;

import com.fasterxml.jackson.core.Base64Variant;
import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.base.GeneratorBase;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;

/**
 * A Jackson generator that computes a digest of the written values instead of producing output.
 * {@link StateDigest} uses it so that Raft peers can compare their states.
 *
 * <p>The digest does not depend on the order of an array's elements or an object's fields, because
 * Jackson writes sets as arrays and maps as objects, and equal sets or maps may iterate in
 * different orders. As a consequence, two lists that differ only in their order also have equal
 * digests.
 *
 * <p>A field of a bean or a record that is null, false, zero or empty is treated as absent. The
 * reason is a rolling upgrade in which the new version of a class adds a field. As long as that
 * field has such a default value, the upgraded peers compute the same digest as the old peers,
 * which lack the field.
 */
final class DigestGenerator extends GeneratorBase {
  /** The multiplier of the FNV-1a hash. */
  static final long FNV_PRIME = 0x100000001B3L;

  // These constants are arbitrary seeds, which give different hashes to different kinds of values.
  private static final long ARRAY = 0x632BE59BD9B4E019L;
  private static final long OBJECT = 0x9E3779B97F4A7C15L;
  private static final long TEXT = 0xD1B54A32D192ED03L;
  private static final long BINARY = 0x8CB92BA72F3D8DD7L;

  /** The hash of null, false, zero and empty values. */
  private static final long EMPTY_HASH = mix(0);

  /**
   * {@code sums}, {@code nameHashes} and {@code isBean} are stacks with one element for each open
   * array or object. For that array or object, {@code sums} holds the sum of the hashes of its
   * elements or fields, {@code nameHashes} the hash of the current field's name, and {@code isBean}
   * whether it is a bean or a record.
   */
  private long[] sums = new long[8];

  private long[] nameHashes = new long[8];
  private boolean[] isBean = new boolean[8];
  private int depth;
  private long remainingBytes;

  /** Thrown when the content to be digested exceeds the maximum size. */
  static final class TooLargeException extends IOException {}

  // Use the deprecated constructor of the superclass, because Jackson 2.14 does not have its
  // replacement.
  @SuppressWarnings("deprecation")
  DigestGenerator(long maxSize) {
    super(0, null);
    remainingBytes = maxSize;
  }

  long digest() {
    return sums[0];
  }

  /** Scrambles the bits of a value with the finalizer of the SplitMix64 random number generator. */
  static long mix(long value) {
    var z = value + 0x9E3779B97F4A7C15L;
    z = (z ^ z >>> 30) * 0xBF58476D1CE4E5B9L;
    z = (z ^ z >>> 27) * 0x94D049BB133111EBL;
    return z ^ z >>> 31;
  }

  private void addValue(long hash, int size) throws IOException {
    remainingBytes -= size;
    if (remainingBytes < 0) {
      throw new TooLargeException();
    }
    if (!isBean[depth] || hash != EMPTY_HASH) {
      sums[depth] += mix(nameHashes[depth] ^ hash);
    }
  }

  private void push() {
    if (++depth == sums.length) {
      sums = Arrays.copyOf(sums, 2 * depth);
      nameHashes = Arrays.copyOf(nameHashes, 2 * depth);
      isBean = Arrays.copyOf(isBean, 2 * depth);
    }
    sums[depth] = 0;
    nameHashes[depth] = 0;
    isBean[depth] = false;
  }

  private void pop(long kind) throws IOException {
    var sum = sums[depth--];
    addValue(sum == 0 ? EMPTY_HASH : mix(kind ^ sum), 1);
  }

  @Override
  public void writeStartArray() {
    push();
    _writeContext = _writeContext.createChildArrayContext();
  }

  @Override
  public void writeEndArray() throws IOException {
    _writeContext = _writeContext.getParent();
    pop(ARRAY);
  }

  @Override
  public void writeStartObject() {
    push();
    _writeContext = _writeContext.createChildObjectContext();
  }

  @Override
  public void writeStartObject(Object forValue) {
    writeStartObject();
    isBean[depth] = forValue != null && !(forValue instanceof Map);
    assignCurrentValue(forValue);
  }

  @Override
  public void writeStartObject(Object forValue, int size) {
    writeStartObject(forValue);
  }

  @Override
  public void writeEndObject() throws IOException {
    _writeContext = _writeContext.getParent();
    pop(OBJECT);
  }

  @Override
  public void writeFieldName(String name) throws IOException {
    _writeContext.writeFieldName(name);
    remainingBytes -= name.length();
    nameHashes[depth] = hashOf(name);
  }

  private static long hashOf(String text) {
    var hash = TEXT;
    for (var i = 0; i < text.length(); i++) {
      hash = (hash ^ text.charAt(i)) * FNV_PRIME;
    }
    return mix(hash);
  }

  @Override
  public void writeString(String text) throws IOException {
    if (text == null) {
      writeNull();
    } else {
      addValue(text.isEmpty() ? EMPTY_HASH : hashOf(text), text.length() + 1);
    }
  }

  @Override
  public void writeString(char[] buffer, int offset, int length) throws IOException {
    writeString(new String(buffer, offset, length));
  }

  @Override
  public void writeRawUTF8String(byte[] buffer, int offset, int length) throws IOException {
    writeUTF8String(buffer, offset, length);
  }

  @Override
  public void writeUTF8String(byte[] buffer, int offset, int length) throws IOException {
    writeString(new String(buffer, offset, length, StandardCharsets.UTF_8));
  }

  @Override
  public void writeRawValue(String text) throws IOException {
    writeString(text);
  }

  @Override
  public void writeRawValue(String text, int offset, int length) throws IOException {
    writeString(text.substring(offset, offset + length));
  }

  @Override
  public void writeRawValue(char[] text, int offset, int length) throws IOException {
    writeString(text, offset, length);
  }

  @Override
  public void writeRawValue(SerializableString text) throws IOException {
    writeString(text.getValue());
  }

  @Override
  public void writeRaw(String text) throws IOException {
    writeString(text);
  }

  @Override
  public void writeRaw(String text, int offset, int length) throws IOException {
    writeString(text.substring(offset, offset + length));
  }

  @Override
  public void writeRaw(char[] text, int offset, int length) throws IOException {
    writeString(text, offset, length);
  }

  @Override
  public void writeRaw(char character) throws IOException {
    writeString(String.valueOf(character));
  }

  @Override
  public void writeBinary(Base64Variant variant, byte[] data, int offset, int length)
      throws IOException {
    var hash = BINARY;
    for (var i = offset; i < offset + length; i++) {
      hash = (hash ^ data[i]) * FNV_PRIME;
    }
    addValue(length == 0 ? EMPTY_HASH : mix(hash), length + 1);
  }

  @Override
  public int writeBinary(Base64Variant variant, InputStream data, int length) throws IOException {
    var bytes = length < 0 ? data.readAllBytes() : data.readNBytes(length);
    writeBinary(variant, bytes, 0, bytes.length);
    return bytes.length;
  }

  @Override
  public void writeNumber(int number) throws IOException {
    addValue(mix(number), 4);
  }

  @Override
  public void writeNumber(long number) throws IOException {
    addValue(mix(number), 8);
  }

  /**
   * Adds a floating-point number to the digest. A whole number such as 1.0 has the same digest as
   * the integer 1, because a number in a field of type {@code Object} or {@code Number} may change
   * its Java type when it is serialized and deserialized.
   */
  @Override
  public void writeNumber(double number) throws IOException {
    addValue(mix(number == (long) number ? (long) number : Double.doubleToLongBits(number)), 8);
  }

  @Override
  public void writeNumber(float number) throws IOException {
    writeNumber((double) number);
  }

  @Override
  public void writeNumber(BigInteger number) throws IOException {
    if (number == null) {
      writeNull();
    } else if (number.bitLength() < Long.SIZE) {
      writeNumber(number.longValue());
    } else {
      addValue(hashOf(number.toString()), number.bitLength() / Byte.SIZE);
    }
  }

  @Override
  public void writeNumber(BigDecimal number) throws IOException {
    if (number == null) {
      writeNull();
    } else {
      writeNumber(number.doubleValue());
    }
  }

  @Override
  public void writeNumber(String number) throws IOException {
    writeNumber(new BigDecimal(number));
  }

  @Override
  public void writeBoolean(boolean state) throws IOException {
    addValue(mix(state ? 1 : 0), 1);
  }

  @Override
  public void writeNull() throws IOException {
    addValue(EMPTY_HASH, 1);
  }

  @Override
  public void flush() {}

  @Override
  protected void _releaseBuffers() {}

  @Override
  protected void _verifyValueWrite(String what) {}
}
