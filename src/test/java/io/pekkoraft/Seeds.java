package io.pekkoraft;

/**
 * Determines how many seeds a randomized test runs, depending on the Maven profile and on {@code
 * -Dsim.seeds}.
 */
public final class Seeds {
  private Seeds() {}

  /**
   * The value of {@code -Dsim.seeds}; otherwise one, unless the full tier runs. Its short form has
   * a quarter of the seeds.
   */
  public static int count(int inFullTier) {
    var seeds = Boolean.getBoolean("tests.short") ? (inFullTier + 3) / 4 : inFullTier;
    return Integer.getInteger("sim.seeds", Boolean.getBoolean("tests.full") ? seeds : 1);
  }
}
