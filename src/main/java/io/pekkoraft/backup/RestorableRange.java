package io.pekkoraft.backup;

import java.time.Instant;

/** An archive can restore each instant from {@code first} to {@code last}, inclusive. */
public record RestorableRange(Instant first, Instant last) {
  @Override
  public String toString() {
    return first + " to " + last;
  }
}
