package io.pekkoraft;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import org.jspecify.annotations.Nullable;

/**
 * Selects {@linkplain Effect.Builder#thenPublish(String, Object) published values} by their key.
 * The peers apply the selection, so a subscriber is not sent the values of other keys. A key or
 * prefix is valid Unicode text of at most {@link #MAX_LENGTH} characters. This class is immutable.
 */
public final class Keys {
  /** The maximum {@link String#length} of a key. */
  public static final int MAX_LENGTH = 1024;

  private static final Keys ALL = prefix("");

  @JsonProperty private final String key;
  @JsonProperty private final boolean exact;

  @JsonCreator
  private Keys(@JsonProperty("key") String key, @JsonProperty("exact") boolean exact) {
    requireValidLength(key);
    if (key.codePoints().anyMatch(point -> Character.getType(point) == Character.SURROGATE)) {
      throw new IllegalArgumentException("key must not contain half of a surrogate pair.");
    }
    this.key = key;
    this.exact = exact;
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

  /** Returns the key or the prefix. */
  public String key() {
    return key;
  }

  /** Returns true if only {@link #key} is selected, and false if it is a prefix. */
  public boolean exact() {
    return exact;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Keys that && key.equals(that.key) && exact == that.exact;
  }

  @Override
  public int hashCode() {
    return 31 * key.hashCode() + Boolean.hashCode(exact);
  }

  @Override
  public String toString() {
    return (exact ? "Keys.exact(" : "Keys.prefix(") + key + ")";
  }

  static void requireValidLength(String key) {
    if (requireNonNull(key, "key must not be null").length() > MAX_LENGTH) {
      throw new IllegalArgumentException(
          "key must have at most " + MAX_LENGTH + " characters, but has " + key.length() + ".");
    }
  }
}
