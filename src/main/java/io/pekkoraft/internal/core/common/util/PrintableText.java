package io.pekkoraft.internal.core.common.util;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * Escapes untrusted text for log lines and terminals. An id, a header or an exception message may
 * contain control characters, which could forge log lines or control a terminal.
 */
public final class PrintableText {
  private PrintableText() {}

  /**
   * Formats group names for a message. Up to three names are listed in full. A longer list is
   * shortened to the first name and the number of other groups.
   */
  public static String groups(List<String> names) {
    return names.size() <= 3
        ? String.join(", ", names)
        : names.get(0) + " and " + (names.size() - 1) + " other groups";
  }

  /**
   * Converts a value of the application to text, without escaping it. The result is the value's
   * {@code toString}, except for an array, whose content is printed instead. A byte array is
   * printed like {@code 2 bytes: 0aff}.
   */
  public static String of(Object value) {
    if (value instanceof byte[] bytes) {
      var size = bytes.length == 1 ? "1 byte" : bytes.length + " bytes";
      return bytes.length == 0 ? size : size + ": " + HexFormat.of().formatHex(bytes);
    }
    // Wrap the value in an array, so that deepToString handles arrays of every element type. Then
    // remove the brackets of the wrapper.
    var text = Arrays.deepToString(new Object[] {value});
    return text.substring(1, text.length() - 1);
  }

  /**
   * Returns the text as one line. Control characters, line separators, unpaired surrogates and the
   * characters for bidirectional embeddings, overrides and isolates are replaced with Java escape
   * sequences.
   */
  public static String line(String text) {
    return escape(text, false);
  }

  /** Escapes like {@link #line}, but keeps line feeds. */
  public static String lines(String text) {
    return escape(text, true);
  }

  private static String escape(String text, boolean keepLineFeeds) {
    var escaped = new StringBuilder(text.length());
    text.codePoints()
        .forEach(c -> {
          if (isPrintable(c) || (keepLineFeeds && c == '\n')) {
            escaped.appendCodePoint(c);
          } else {
            escaped.append(escape(c));
          }
        });
    return escaped.toString();
  }

  private static String escape(int c) {
    var hex = Integer.toHexString(c);
    return switch (c) {
      case '\n' -> "\\n";
      case '\r' -> "\\r";
      case '\t' -> "\\t";
      default -> "\\u" + "0".repeat(4 - hex.length()) + hex;
    };
  }

  /** Returns true if {@link #line} would return the text unchanged. */
  public static boolean isPrintable(String text) {
    return text.codePoints().allMatch(PrintableText::isPrintable);
  }

  private static boolean isPrintable(int c) {
    var isLineSeparator = c == '\u2028' || c == '\u2029';
    var isBidiControl = (c >= '\u202A' && c <= '\u202E') || (c >= '\u2066' && c <= '\u2069');
    // An unpaired surrogate has no UTF-8 encoding and would become a question mark.
    var isUnpairedSurrogate = Character.getType(c) == Character.SURROGATE;
    return !Character.isISOControl(c) && !isLineSeparator && !isBidiControl && !isUnpairedSurrogate;
  }
}
