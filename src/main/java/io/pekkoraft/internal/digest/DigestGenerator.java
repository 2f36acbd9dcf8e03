package io.pekkoraft.internal.digest;

import com.fasterxml.jackson.core.Base64Variant;
import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.base.GeneratorBase;
import com.fasterxml.jackson.core.io.IOContext;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;

/**
 * Computes a digest of the values that Jackson writes. The digest does not depend on the order of
 * an array's elements or an object's fields.
 *
 * <p>A field of a bean or a record that is null, false, zero or empty counts as absent: during a
 * rolling upgrade the old version of a state lacks the fields of the new one.
 */
final class DigestGenerator extends GeneratorBase {
  /** The multiplier of the FNV-1a hash. */
  static final long FNV_PRIME = 0x100000001B3L;

  // Arbitrary numbers, which give values of different kinds different hashes.
  private static final long ARRAY = 0x632BE59BD9B4E019L;
  private static final long OBJECT = 0x9E3779B97F4A7C15L;
  private static final long TEXT = 0xD1B54A32D192ED03L;
  private static final long BINARY = 0x8CB92BA72F3D8DD7L;

  /** The hash of null, false, zero and empty values. */
  private static final long DEFAULT = mix(0);

  /**
   * {@code sums}, {@code names} and {@code beans} are stacks with one element for each open array
   * or object. They hold the sum of the hashes of its elements or fields, the hash of the current
   * field's name, and whether it is a bean.
   */
  private long[] sums = new long[8];

  private long[] names = new long[8];
  private boolean[] beans = new boolean[8];
  private int depth;
  private long remaining;

  /** Thrown when the content is larger than the maximum size. */
  static final class TooLarge extends IOException {
    private static final long serialVersionUID = 1L;
  }

  DigestGenerator(long maxSize) {
    super(0, null, (IOContext) null);
    remaining = maxSize;
  }

  long digest() {
    return sums[0];
  }

  /** The finalizer of SplitMix64. */
  private static long mix(long value) {
    var z = value + 0x9E3779B97F4A7C15L;
    z = (z ^ z >>> 30) * 0xBF58476D1CE4E5B9L;
    z = (z ^ z >>> 27) * 0x94D049BB133111EBL;
    return z ^ z >>> 31;
  }

  private void value(long hash, int size) throws IOException {
    remaining -= size;
    if (remaining < 0) {
      throw new TooLarge();
    }
    if (!beans[depth] || hash != DEFAULT) {
      sums[depth] += mix(names[depth] ^ hash);
    }
  }

  private void open() {
    if (++depth == sums.length) {
      sums = Arrays.copyOf(sums, 2 * depth);
      names = Arrays.copyOf(names, 2 * depth);
      beans = Arrays.copyOf(beans, 2 * depth);
    }
    sums[depth] = 0;
    names[depth] = 0;
    beans[depth] = false;
  }

  private void close(long kind) throws IOException {
    var sum = sums[depth--];
    value(sum == 0 ? DEFAULT : mix(kind ^ sum), 1);
  }

  @Override
  public void writeStartArray() {
    open();
    _writeContext = _writeContext.createChildArrayContext();
  }

  @Override
  public void writeEndArray() throws IOException {
    _writeContext = _writeContext.getParent();
    close(ARRAY);
  }

  @Override
  public void writeStartObject() {
    open();
    _writeContext = _writeContext.createChildObjectContext();
  }

  @Override
  public void writeStartObject(Object forValue) {
    writeStartObject();
    beans[depth] = forValue != null && !(forValue instanceof Map);
    assignCurrentValue(forValue);
  }

  @Override
  public void writeStartObject(Object forValue, int size) {
    writeStartObject(forValue);
  }

  @Override
  public void writeEndObject() throws IOException {
    _writeContext = _writeContext.getParent();
    close(OBJECT);
  }

  @Override
  public void writeFieldName(String name) throws IOException {
    _writeContext.writeFieldName(name);
    remaining -= name.length();
    names[depth] = text(name);
  }

  private static long text(String text) {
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
      value(text.isEmpty() ? DEFAULT : text(text), text.length() + 1);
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
    value(length == 0 ? DEFAULT : mix(hash), length + 1);
  }

  @Override
  public int writeBinary(Base64Variant variant, InputStream data, int length) throws IOException {
    var bytes = length < 0 ? data.readAllBytes() : data.readNBytes(length);
    writeBinary(variant, bytes, 0, bytes.length);
    return bytes.length;
  }

  @Override
  public void writeNumber(int number) throws IOException {
    value(mix(number), 4);
  }

  @Override
  public void writeNumber(long number) throws IOException {
    value(mix(number), 8);
  }

  /**
   * Digests 1.0 like 1, because a number without a declared type may change its Java type when it
   * is serialized and deserialized.
   */
  @Override
  public void writeNumber(double number) throws IOException {
    value(mix(number == (long) number ? (long) number : Double.doubleToLongBits(number)), 8);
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
      value(text(number.toString()), number.bitLength() / Byte.SIZE);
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
    value(mix(state ? 1 : 0), 1);
  }

  @Override
  public void writeNull() throws IOException {
    value(DEFAULT, 1);
  }

  @Override
  public void flush() {}

  @Override
  protected void _releaseBuffers() {}

  @Override
  protected void _verifyValueWrite(String what) {}
}
