package io.pekkoraft.internal.eventstore.replica;

import java.util.List;

/** How far the scrub has got. Thread-safe. */
public final class ScrubPosition {
  private volatile Pass pass = Pass.NONE;

  /**
   * @param ageMillis how long the node has run since the pass began
   * @param open the names of the checks that have no result yet
   */
  public record Pass(long ageMillis, List<String> open) {
    /** A pass that has ended long ago. */
    public static final Pass NONE = new Pass(Long.MAX_VALUE / 2, List.of());
  }

  public Pass pass() {
    return pass;
  }

  public void save(Pass current) {
    pass = current;
  }
}
