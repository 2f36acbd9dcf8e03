package io.pekkoraft;

/** How many seeds a randomized test runs. */
public final class Seeds {
  private Seeds() {}

  /** The value of {@code -Dsim.seeds}; otherwise one, unless the full tier runs. */
  public static int count(int inFullTier) {
    return Integer.getInteger("sim.seeds", Boolean.getBoolean("tests.full") ? inFullTier : 1);
  }
}
