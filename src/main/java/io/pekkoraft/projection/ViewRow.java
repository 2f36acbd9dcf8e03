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

  /**
   * The key of a row in a table whose keys are texts.
   *
   * @throws IllegalStateException for any other key, of which {@link #compoundKey} has the parts
   */
  public String key() {
    if (compoundKey.parts().size() == 1 && compoundKey.parts().get(0) instanceof String text) {
      return text;
    }
    throw new IllegalStateException("The key of this row is no text. Use compoundKey() instead.");
  }
}
