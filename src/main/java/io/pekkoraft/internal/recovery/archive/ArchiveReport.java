package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * What a node tells the others about the archive in each round. The archiver needs the reports for
 * the {@link OwnershipCheck}. The other nodes learn from them which segment to read.
 *
 * @param location the location that the node is configured for
 * @param lastSeen the newest segment that it has read there
 * @param identityMatch whether its name and path have changed since then
 * @param archiverId the id of the last generation that its process has begun
 * @param isWriting whether it is the archiver, and has written {@code lastSeen}
 * @param problem why its last attempt to write has failed
 */
record ArchiveReport(
    String location,
    @JsonProperty("mark") Optional<SegmentId> lastSeen,
    @JsonProperty("place") LastSeenSegment.IdentityMatch identityMatch,
    @JsonProperty("writer") Optional<String> archiverId,
    boolean isWriting,
    Optional<Problem> problem) {

  /**
   * The failure of a round.
   *
   * @param isRefusal whether the cluster must not write to the location, rather than can't reach it
   */
  record Problem(String reason, boolean isRefusal) {}

  static Optional<SegmentId> newestSeen(List<ArchiveReport> reports) {
    return reports.stream().flatMap(it -> it.lastSeen().stream()).max(Comparator.naturalOrder());
  }
}
