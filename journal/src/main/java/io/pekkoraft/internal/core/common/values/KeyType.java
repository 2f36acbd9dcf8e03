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
 * The type of the primary key of a table in a view (a read model that the library maintains in the
 * event store). A key consists of one or more parts, each with its own {@link ValueType}.
 *
 * <p>The store supports only string keys, which it sorts by their code points. Any key other than a
 * single text is therefore stored as a string that has one character for each byte of the
 * {@linkplain ValueType encodings} of its parts. These strings sort in the same order as the parts.
 */
public record KeyType(List<ValueType> parts) {
  /** The type of a key that consists of a single text. Such a key is stored without encoding. */
  public static final KeyType TEXT = new KeyType(List.of(ValueType.TEXT));

  /** The maximum number of parts of a key or an index. */
  public static final int MAX_PARTS = 8;

  /**
   * Parses the name of a key type, such as {@code text+number}. This is the inverse of {@link
   * #toString}.
   *
   * @throws IllegalArgumentException if a part has an unknown type, or if there are too many parts
   */
  public static KeyType parse(String name) {
    if (!name.matches("(text|number|instant)(\\+(text|number|instant)){0,7}")) {
      throw new IllegalArgumentException(
          "The type of a key must be text, number or instant, or up to 8 of these joined by '+',"
              + " such as text+number+instant.");
    }
    var parts = Stream.of(name.toUpperCase(Locale.ROOT).split("\\+"));
    return new KeyType(parts.map(ValueType::valueOf).toList());
  }

  /**
   * Returns true if {@code key} is a complete key of this type, with one value of the right type
   * for each part.
   */
  public boolean has(List<Object> key) {
    return key.size() == parts.size()
        && IntStream.range(0, key.size()).allMatch(at -> parts.get(at).has(key.get(at)));
  }

  /**
   * Returns the string under which a key is stored.
   *
   * @throws IllegalArgumentException if a text in the key is not valid Unicode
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

  /**
   * Converts encoded key parts, or an encoded bound of a key range, to the stored string form,
   * which has one character for each byte.
   */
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
   * Parses the leading parts of a key from the text form in which a person or an export file writes
   * them.
   *
   * @throws IllegalArgumentException if there are too many parts, or if a part cannot be parsed as
   *     its type. The message does not contain the values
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

  /**
   * Parses a complete key like {@link #parseFirst}, and returns the string under which the key is
   * stored.
   */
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

  /**
   * Returns the names of the parts' types, joined by plus signs, for example {@code text+number}.
   */
  @Override
  public String toString() {
    return parts.stream().map(ValueType::toString).collect(Collectors.joining("+"));
  }
}
