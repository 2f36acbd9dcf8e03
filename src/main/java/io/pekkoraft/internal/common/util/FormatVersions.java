package io.pekkoraft.internal.common.util;

import java.util.Locale;
import java.util.Optional;

/**
 * A range of format versions; both bounds are inclusive. One format version stands for all formats
 * that the library stores or sends. Versions 1 to 5 were never released.
 */
public record FormatVersions(int oldest, int newest) {
  /** The versions that this build reads and writes. */
  public static final FormatVersions SUPPORTED = new FormatVersions(6, 7);

  /** The first version with the keys of projections, and with the marks of deleted events. */
  public static final int PROJECTIONS = 7;

  /** The first version whose backups and bases have compressed pages. */
  public static final int COMPRESSED_BACKUPS = 7;

  /** The first version whose erasures know that the position of the scrub has keys. */
  public static final int SCRUB_KEYS = 7;

  /**
   * Why a build with this range must not use data, and the remedy; empty if it may.
   *
   * @param data begins the message, such as {@code The backup}
   */
  public Optional<String> refusal(String data, int version) {
    if (oldest <= version && version <= newest) {
      return Optional.empty();
    }
    var remedy = version > newest ? "Use a newer release." : "Use the release that wrote it.";
    return Optional.of(
        String.format(
            Locale.ROOT,
            "%s has format version %d, but this release of Pekko Raft supports only %s. Nothing was"
                + " changed. %s",
            data,
            version,
            this,
            remedy));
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
