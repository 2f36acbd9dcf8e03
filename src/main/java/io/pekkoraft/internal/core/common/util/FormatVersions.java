package io.pekkoraft.internal.core.common.util;

import java.util.Locale;
import java.util.Optional;

/**
 * A range of format versions; both bounds are inclusive. One format version stands for all formats
 * that the library stores or sends.
 */
public record FormatVersions(int oldest, int newest) {
  /**
   * The versions that this build can write, and in which it can talk to other nodes. It also reads
   * the data of all earlier published versions. Before it writes to such data, it raises the data's
   * version, so that the earlier release refuses the data instead of misreading it.
   */
  public static final FormatVersions SUPPORTED = new FormatVersions(9, 9);

  /**
   * The version of release 0.3.0. No upgrade leads from an older one, which was never published.
   */
  private static final int FIRST_PUBLISHED = 8;

  /**
   * Why a build with this range must not use data, and the remedy; empty if it may.
   *
   * @param data begins the message, such as {@code The backup}
   */
  public Optional<String> refusal(String data, int version) {
    if (FIRST_PUBLISHED <= version && version <= newest) {
      return Optional.empty();
    }
    return Optional.of(
        String.format(
            Locale.ROOT,
            "%s has format version %d, but this release of Pekko Raft supports only %s. Nothing was"
                + " changed. %s",
            data,
            version,
            new FormatVersions(FIRST_PUBLISHED, newest),
            remedy(version)));
  }

  private String remedy(int version) {
    if (version > newest) {
      return "Use a newer release.";
    }
    return "Start or restore it with version 0.2.0, and run its `pekko-raft ctl export`. Then fill"
        + " empty data directories with `pekko-raft migrate from-export` of this release. An export"
        + " lacks your own state machines: see docs/operations/upgrades.md.";
  }

  /**
   * @throws IllegalStateException with the {@link #refusal}, if there is one
   */
  public void require(String data, int version) {
    var refusal = refusal(data, version);
    if (refusal.isPresent()) {
      throw new IllegalStateException(refusal.get());
    }
  }

  /** The version in which this build continues data that has the version {@code stored}. */
  public int writtenAfter(int stored) {
    return Math.max(stored, oldest);
  }

  public boolean overlaps(FormatVersions other) {
    return oldest <= other.newest && other.oldest <= newest;
  }

  /** Like {@link #require}, for data that keeps its version when the cluster is upgraded. */
  public void requireNotNewer(String data, int version) {
    require(data, Math.max(version, oldest));
  }

  @Override
  public String toString() {
    return oldest == newest ? String.valueOf(oldest) : oldest + " to " + newest;
  }
}
