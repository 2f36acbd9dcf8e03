package io.pekkoraft.internal.core.common.util;

import java.util.Locale;
import java.util.Optional;

/**
 * A range of format versions, with both bounds inclusive. A format version is a single number that
 * covers all formats that the library stores on disk or sends to other nodes. The library checks
 * this number so that it rejects data that it would misread.
 */
public record FormatVersions(int oldest, int newest) {
  /** The format version of release 0.4.0. A group has it until its log raises the version. */
  public static final int OF_0_4_0 = 9;

  /** The format version of release 0.5.0, which gave each group a format version of its own. */
  public static final int OF_0_5_0 = 10;

  /**
   * The format versions that this release can write, and in which it can communicate with other
   * nodes. This release also reads the data of all earlier published versions. Before it modifies
   * such data, it raises the data's format version, so that the earlier release rejects the data
   * instead of misreading it.
   */
  public static final FormatVersions SUPPORTED = new FormatVersions(9, 10);

  /**
   * The format version of release 0.3.0, which is the oldest version that can be read. Releases
   * 0.1.0 and 0.2.0 were never published. Their data has to be exported with 0.2.0 and then
   * imported.
   */
  private static final int FIRST_PUBLISHED = 8;

  /**
   * Returns a message that explains why a release with this range must not use data of the given
   * format version, and what the operator can do. Returns empty if the release may use the data.
   *
   * @param data the name of the data, with which the message starts, such as {@code The backup}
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
    return "Start or restore it with version 0.2.0, and run `pekko-raft ctl export` of that"
        + " version. Then import the exported file into empty data directories with"
        + " `pekko-raft migrate from-export` of this release. An export contains only the"
        + " journal's data, not your own state machines: see docs/operations/upgrades.md.";
  }

  /**
   * Checks that a release with this range may use data of the given format version.
   *
   * @throws IllegalStateException if it may not. The message is the result of {@link #refusal}
   */
  public void require(String data, int version) {
    var refusal = refusal(data, version);
    if (refusal.isPresent()) {
      throw new IllegalStateException(refusal.get());
    }
  }

  /**
   * Returns the format version that this release writes when it continues to use data that has the
   * version {@code stored}.
   */
  public int writtenAfter(int stored) {
    return Math.max(stored, oldest);
  }

  public boolean overlaps(FormatVersions other) {
    return oldest <= other.newest && other.oldest <= newest;
  }

  /**
   * Throws like {@link #require} if {@code version} is newer than this range. Unlike {@code
   * require}, this method has no lower limit.
   */
  public void requireNotNewer(String data, int version) {
    require(data, Math.max(version, oldest));
  }

  @Override
  public String toString() {
    return oldest == newest ? String.valueOf(oldest) : oldest + " to " + newest;
  }
}
