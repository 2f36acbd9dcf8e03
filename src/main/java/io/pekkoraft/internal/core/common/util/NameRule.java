package io.pekkoraft.internal.core.common.util;

/**
 * Validates names, such as peer ids and group names. A valid name consists of ASCII letters,
 * digits, dots, hyphens and underscores, and is neither {@code .} nor {@code ..}. It can therefore
 * be used as a directory name.
 *
 * @param subject the start of the error message, such as {@code A group name}
 * @param maxLength the maximum length, in characters
 */
public record NameRule(String subject, int maxLength) {
  /**
   * Checks that {@code name} is valid.
   *
   * @throws IllegalArgumentException if the name is empty, too long or otherwise not allowed
   */
  public void require(String name) {
    if (!isValid(name)) {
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

  /**
   * Returns true if the name is valid. This method avoids regular expressions for speed, because
   * the peer ids of every received message are checked.
   */
  private boolean isValid(String name) {
    for (var i = 0; i < name.length(); i++) {
      if (!isAllowed(name.charAt(i))) {
        return false;
      }
    }
    return !name.isEmpty() && name.length() <= maxLength && !name.equals(".") && !name.equals("..");
  }

  static boolean isAllowed(char c) {
    return c < 128 && Character.isLetterOrDigit(c) || c == '.' || c == '-' || c == '_';
  }
}
