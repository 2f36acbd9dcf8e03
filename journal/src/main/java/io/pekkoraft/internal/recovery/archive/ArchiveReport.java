package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * What one node knows about the archive (the continuous backup). Every node on which the archive is
 * enabled runs an {@link Archiver}, which exchanges these reports in each of its periodic rounds.
 * However, only one node uploads segments (objects with the newest writes), and <em>the
 * archiver</em> means that node. The archiver needs the reports for the {@link OwnershipCheck},
 * which verifies that the archive belongs to this cluster. The other nodes learn from the reports
 * which segment is the newest. They read that segment's table of contents and record that they have
 * seen the segment, as evidence for later ownership checks.
 *
 * @param location the archive location that the reporting node is configured to use
 * @param lastSeen the last segment at that location that the node has recorded as seen
 * @param identityMatch whether the node's name and the path of its data directory (where it stores
 *     its data) are still the same as when it last recorded a segment, at any location. A change
 *     suggests that the node runs on a cloned disk
 * @param archiverId the ID of the last {@link ArchiveGeneration} (a period in which one node is the
 *     archiver) that the node's current process has started
 * @param isWriting true if the node is the archiver and has written {@code lastSeen} itself
 * @param problem the reason why the node's last attempt to write to the archive failed
 * @param periods empty if the node runs version 0.4.0
 * @param isEstablished whether the cluster has been running ever since it had a working archive.
 *     Empty if the node runs version 0.4.0
 */
record ArchiveReport(
    String location,
    @JsonProperty("mark") Optional<SegmentId> lastSeen,
    @JsonProperty("place") LastSeenSegment.IdentityMatch identityMatch,
    @JsonProperty("writer") Optional<String> archiverId,
    boolean isWriting,
    Optional<Problem> problem,
    Optional<ArchivePeriods> periods,
    Optional<Boolean> isEstablished) {

  /**
   * Describes why a round of the archiver failed.
   *
   * @param isRefusal true if the cluster is not allowed to write to the location, as opposed to
   *     other failures such as an unreachable location
   * @param hasOtherOwner see {@link OwnershipCheck#hasOtherOwner}. Empty if the node runs version
   *     0.4.0
   */
  record Problem(String reason, boolean isRefusal, Optional<Boolean> hasOtherOwner) {}

  static Optional<SegmentId> newestSeen(List<ArchiveReport> reports) {
    return reports.stream().flatMap(it -> it.lastSeen().stream()).max(Comparator.naturalOrder());
  }
}
