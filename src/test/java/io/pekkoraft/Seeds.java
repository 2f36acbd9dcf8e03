package io.pekkoraft;

/** How many seeds a randomized test runs. */
public final class Seeds {
  private Seeds() {}

  /**
   * The value of {@code -Dsim.seeds}; otherwise one, unless the full tier runs. Its short form has
   * half of the seeds.
   */
  public static int count(int inFullTier) {
    var seeds = Boolean.getBoolean("tests.short") ? (inFullTier + 1) / 2 : inFullTier;
    return Integer.getInteger("sim.seeds", Boolean.getBoolean("tests.full") ? seeds : 1);
  }
}
