package io.pekkoraft;

/** How many seeds a randomized test runs. */
public final class Seeds {
  private static final int IN_QUICK_TIER = 3;

  private Seeds() {}

  /** The value of {@code -Dsim.seeds}; otherwise at most three, unless the full tier runs. */
  public static int count(int inFullTier) {
    return Integer.getInteger(
        "sim.seeds",
        Boolean.getBoolean("tests.full") ? inFullTier : Math.min(inFullTier, IN_QUICK_TIER));
  }
}
