package io.pekkoraft.projection;

/**
 * A row of a {@link View} together with its key, as returned by a query.
 *
 * @param compoundKey the key of the row. A plain string key is represented as a key with one part
 * @param value the row
 * @param <R> the type of the rows
 */
public record ViewRow<R>(ViewKey compoundKey, R value) {
  /** Creates a row with a string key. */
  public ViewRow(String key, R value) {
    this(ViewKey.of(key), value);
  }

  /**
   * Returns the key of the row as a string.
   *
   * @throws IllegalStateException if the key is not a single string. Use {@link #compoundKey} for
   *     such a key
   */
  public String key() {
    if (compoundKey.parts().size() == 1 && compoundKey.parts().get(0) instanceof String text) {
      return text;
    }
    throw new IllegalStateException(
        "The key of this row is not a string. Use compoundKey() instead.");
  }
}
