package io.pekkoraft.internal.recovery.archive;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Makes a node reject writes if its cluster has started with the archive location of another
 * cluster. A new cluster or a copy would otherwise serve without a backup. Unlike a restored node
 * (see {@link RestoredLocationCheck}), such a node learns of the mistake only from the {@link
 * OwnershipCheck}, after it has started. A node that finds {@linkplain
 * RestoredLocationCheck#hasUnknownArchive an unknown archive} at its start therefore rejects writes
 * until it learns that its cluster has used an archive before, as a joining node does at once.
 *
 * <p>A cluster is <em>established</em> once it has confirmed a segment, and stays so until all its
 * nodes are down at the same time. Nothing that happens to the archive stops the writes of an
 * established cluster.
 *
 * <p>Only the steps of the {@link Archiver} change this object. {@link #isEstablished} is
 * thread-safe.
 */
final class ForeignArchiveGuard {
  static final Optional<String> UNCONFIRMED =
      Optional.of(
          "This node accepts no writes until it has confirmed that the archive in"
              + " pekko-raft.archive.location belongs to its cluster.");

  private final Consumer<Optional<String>> onChange;
  private volatile boolean isEstablished;
  private Optional<String> refusal;

  /**
   * Creates the guard of a node.
   *
   * @param refusal {@link #UNCONFIRMED} if the node has started with that refusal, or else empty
   * @param onChange receives the reason for rejecting writes, or empty to accept them again
   */
  ForeignArchiveGuard(Optional<String> refusal, Consumer<Optional<String>> onChange) {
    this.refusal = refusal;
    this.onChange = onChange;
  }

  boolean isEstablished() {
    return isEstablished;
  }

  void establish() {
    isEstablished = true;
    change(Optional.empty());
  }

  void onReports(List<ArchiveReport> reports) {
    // A node of version 0.4.0 has been running since before a rolling upgrade.
    if (reports.stream().anyMatch(it -> it.isEstablished().orElse(true))) {
      establish();
    } else if (refusal.equals(UNCONFIRMED)
        && reports.stream().anyMatch(it -> it.lastSeen().isPresent())) {
      change(Optional.empty());
    }
    reports.stream().flatMap(it -> it.problem().stream()).forEach(this::onProblem);
  }

  void onProblem(ArchiveReport.Problem problem) {
    if (!isEstablished && problem.hasOtherOwner().orElse(false)) {
      change(
          Optional.of("The cluster rejects writes, because it has no backup. " + problem.reason()));
    }
  }

  private void change(Optional<String> next) {
    if (!next.equals(refusal)) {
      refusal = next;
      onChange.accept(next);
    }
  }
}
