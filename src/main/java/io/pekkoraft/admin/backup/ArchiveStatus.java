package io.pekkoraft.admin.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The state of the continuous archive, by what one node has read back from it.
 *
 * @param location the directory, or the address in S3
 * @param newest the newest certain instant. A restore to it has all writes that were acknowledged
 *     before, within the skew of 1 s. Empty until the first base backup is complete, until this
 *     node has reached the archive, and while the location is not the archive that it has seen
 * @param age the time since {@code newest}, or else since this node has started
 * @param problem why the archive does not advance
 * @param lastDrill empty until the first drill has ended
 * @param warnings a loss within the last base interval, times that are uncertain, or a late expiry
 */
public record ArchiveStatus(
    String location,
    Optional<Instant> newest,
    Duration age,
    Optional<String> problem,
    Optional<RestoreDrill> lastDrill,
    List<String> warnings) {

  public ArchiveStatus {
    warnings = List.copyOf(warnings);
  }
}
