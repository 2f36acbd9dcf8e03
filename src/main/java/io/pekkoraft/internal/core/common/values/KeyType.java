package io.pekkoraft.internal.core.common.values;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The types of the parts of a table's keys. The store knows only keys that are texts, and sorts
 * them by their code points. So any other key is stored as the text that has one character for each
 * byte of its parts' {@linkplain ValueType encodings}, which sorts like the parts.
 */
public record KeyType(List<ValueType> parts) {
  /** Such a key is stored as it is. */
  public static final KeyType TEXT = new KeyType(List.of(ValueType.TEXT));

  /** Of a key or an index. */
  public static final int MAX_PARTS = 8;

  /**
   * The inverse of {@link #toString}.
   *
   * @throws IllegalArgumentException if a type is unknown
   */
  public static KeyType parse(String name) {
    if (!name.matches("(text|number|instant)(\\+(text|number|instant)){0,7}")) {
      throw new IllegalArgumentException(
          "The type of a key must be like text or text+number+instant.");
    }
    var parts = Stream.of(name.toUpperCase(Locale.ROOT).split("\\+"));
    return new KeyType(parts.map(ValueType::valueOf).toList());
  }

  /** Whether these are all parts of a key. */
  public boolean has(List<Object> key) {
    return key.size() == parts.size()
        && IntStream.range(0, key.size()).allMatch(at -> parts.get(at).has(key.get(at)));
  }

  /**
   * @throws IllegalArgumentException if a text is not valid Unicode
   */
  public String encode(List<Object> key) {
    if (equals(TEXT)) {
      ValueType.utf8((String) key.get(0));
      return (String) key.get(0);
    }
    var bytes = new ByteArrayOutputStream();
    for (var at = 0; at < key.size(); at++) {
      parts.get(at).write(key.get(at), bytes);
    }
    return textOf(bytes.toByteArray());
  }

  /** The stored form of encoded parts, or of a bound between them. */
  public static String textOf(byte[] encoded) {
    return new String(encoded, ISO_8859_1);
  }

  public List<Object> decode(String stored) {
    if (equals(TEXT)) {
      return List.of(stored);
    }
    var in = ByteBuffer.wrap(stored.getBytes(ISO_8859_1));
    return parts.stream().map(type -> type.read(in)).toList();
  }

  /**
   * Reads the first parts of a key as a person or an export writes them.
   *
   * @throws IllegalArgumentException if they don't fit. The message has none of them
   */
  public List<Object> parseFirst(List<String> texts) {
    if (texts.size() > parts.size()) {
      throw wrongNumberOfParts(texts);
    }
    var values = new ArrayList<Object>();
    for (var text : texts) {
      var type = parts.get(values.size());
      var problem = "Part " + (values.size() + 1) + " of the key must be a valid " + type;
      var example = type == ValueType.INSTANT ? ", such as 2027-01-31T12:00:00Z." : ".";
      values.add(
          type.parse(text).orElseThrow(() -> new IllegalArgumentException(problem + example)));
    }
    return values;
  }

  /** Like {@link #parseFirst}, for a whole key. The result is its stored form. */
  public String parseAndEncode(List<String> texts) {
    if (texts.size() != parts.size()) {
      throw wrongNumberOfParts(texts);
    }
    return encode(parseFirst(texts));
  }

  private IllegalArgumentException wrongNumberOfParts(List<String> texts) {
    return new IllegalArgumentException(
        "The table's keys have the type "
            + this
            + ", but this one has "
            + texts.size()
            + " parts.");
  }

  /** For example, {@code text+number}. */
  @Override
  public String toString() {
    return parts.stream().map(ValueType::toString).collect(Collectors.joining("+"));
  }
}
