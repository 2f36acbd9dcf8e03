package io.pekkoraft;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.NullMarked;

/**
 * Selects {@linkplain Effect.Builder#thenPublish(String, Object) published values} by their key.
 * The peers apply the selection, so a subscriber is not sent the values of other keys.
 *
 * @param key a key or a prefix: valid Unicode text of at most {@link #MAX_LENGTH} characters
 * @param exact true to select only {@code key}, and false to select all keys that start with it
 */
@NullMarked
public record Keys(String key, boolean exact) {
  /** The maximum {@link String#length} of a key. */
  public static final int MAX_LENGTH = 1024;

  private static final Keys ALL = prefix("");

  public Keys {
    requireValidLength(key);
    if (key.codePoints().anyMatch(point -> Character.getType(point) == Character.SURROGATE)) {
      throw new IllegalArgumentException("key must not contain half of a surrogate pair.");
    }
  }

  /** Selects all values, including those that were published without a key. */
  public static Keys all() {
    return ALL;
  }

  /** Selects the values whose key starts with {@code prefix}. */
  public static Keys prefix(String prefix) {
    return new Keys(prefix, false);
  }

  /** Selects the values of one key. */
  public static Keys exact(String key) {
    return new Keys(key, true);
  }

  /** Returns true if the values of {@code published} are selected. */
  public boolean matches(String published) {
    return exact ? published.equals(key) : published.startsWith(key);
  }

  static void requireValidLength(String key) {
    if (requireNonNull(key, "key must not be null").length() > MAX_LENGTH) {
      throw new IllegalArgumentException(
          "key must have at most " + MAX_LENGTH + " characters, but has " + key.length() + ".");
    }
  }
}
