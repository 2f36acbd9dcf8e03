package io.pekkoraft.projection;

/**
 * A row of a {@link View} with its key.
 *
 * @param compoundKey the parts of the key. A key that is a text has one
 * @param <R> the type of the rows
 */
public record ViewRow<R>(ViewKey compoundKey, R value) {
  /** A row whose key is a text. */
  public ViewRow(String key, R value) {
    this(ViewKey.of(key), value);
  }

  /** The key, if that is a text. Of any other key, it is a form for people to read. */
  public String key() {
    return compoundKey.toString();
  }
}
