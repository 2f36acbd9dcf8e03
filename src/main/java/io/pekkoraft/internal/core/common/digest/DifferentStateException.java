package io.pekkoraft.internal.core.common.digest;

import java.io.IOException;

/** A snapshot can be read, but has a different state than the one that was written. */
public final class DifferentStateException extends IOException {
  private final transient Object read;

  /**
   * @param difference a result of {@link ReadBackComparison}
   */
  public DifferentStateException(String difference, Object read) {
    super(
        "Jackson returns a different state: "
            + difference
            + ". Change the type or the annotations of that property; see"
            + " docs/guide/state-machines.md#values-that-jackson-changes");
    this.read = read;
  }

  /** The state that was read from the snapshot. */
  public Object read() {
    return read;
  }
}
