package io.pekkoraft.internal.util;

import java.util.regex.Pattern;

/**
 * Validates names that are also used as directory names. A valid name consists of ASCII letters,
 * digits, dots, hyphens and underscores, and is neither {@code .} nor {@code ..}.
 *
 * @param subject the start of the error message, such as {@code A group name}
 * @param maxLength the maximum length, in characters
 */
public record NameRule(String subject, int maxLength) {
  private static final Pattern VALID_NAME = Pattern.compile("(?!\\.{1,2}$)[A-Za-z0-9._-]+");

  /**
   * @throws IllegalArgumentException if the name is not allowed
   */
  public void require(String name) {
    if (name.length() > maxLength || !VALID_NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          subject
              + " must have 1 to "
              + maxLength
              + " ASCII letters, digits, '.', '-' or '_', and must not be \".\" or \"..\", but was"
              + " \""
              + PrintableText.line(name)
              + "\".");
    }
  }
}
