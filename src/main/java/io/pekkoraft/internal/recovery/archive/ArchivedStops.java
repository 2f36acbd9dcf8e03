package io.pekkoraft.internal.recovery.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.values.RecordJson;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;

/**
 * The objects through which a cluster and its standby agree on which of them may accept writes.
 *
 * <pre>
 *   stops/N            a {@link CloseAttempt} has begun
 *   stops/N.final      its {@link FinalSegment}
 *   stops/N.resumed    the cluster accepts writes again, which voids that segment
 *   stops/N.overridden a setting has opened the cluster, even if a standby was promoted
 *   promoted           a standby has taken over; its ID is that of the standby and a random part
 *   stops/candidate    the ID of the last promotion that has tried to create the object promoted
 *   stops/ID.shared    a second command relies on that promotion, so the first must not revoke it
 *   stops/ID.revoked   that promotion was given up
 * </pre>
 *
 * <p>A closed cluster may be opened just when its standby is promoted, and they must not both
 * succeed. Some servers ignore {@code If-None-Match}, so creating one object can't decide that.
 * Instead, each side writes its own object, and then looks for the other's, as in Dekker's
 * algorithm. At least one of them sees the other, and gives up. The two sides are {@link #promote}
 * and {@link #hasEnded}.
 *
 * <p>Two standbys may also be promoted at the same moment. They don't know each other's names, so
 * they use the first half of Lamport's fast mutual exclusion algorithm: write the candidate, check
 * that {@code promoted} is missing, create it, and read the candidate again. At most one standby
 * finds its ID in both objects. It is possible that neither does.
 *
 * <p>The methods block, and throw a {@link BackupException}.
 */
public record ArchivedStops(Archive archive) {
  private static final String FOLDER = "stops/";
  private static final String FINAL = ".final";
  private static final String RESUMED = ".resumed";
  private static final String REVOKED = ".revoked";
  private static final String OVERRIDDEN = ".overridden";
  private static final String SHARED = ".shared";
  private static final String CANDIDATE = FOLDER + "candidate";
  private static final String PROMOTED = "promoted";

  /**
   * The promotion that shuts the former cluster out, as one standby sees it.
   *
   * @param isOwn false if another standby has been promoted, or may have been
   */
  public record Claim(String promotion, boolean isOwn) {}

  /**
   * The facts on which a standby has based its decision to take over. They tell later whether that
   * decision still holds.
   *
   * @param promotion the id of the promotion, also if it could not be written to the archive
   * @param stop the number of the stop whose final segment the standby has taken
   * @param segment the last segment that the standby has taken
   * @param reopenings how often {@code ctl open --force} had run; empty if that could not be read
   */
  public record Takeover(
      String promotion, Optional<Long> stop, long segment, Optional<Long> reopenings) {}

  /** What the archive says about a {@link Takeover}. */
  public enum Standing {
    /** The promotion still shuts the former cluster out. */
    HOLDS,
    /** The former cluster was opened again, and may have acknowledged later writes. */
    VOID,
    /** The archive can't be read, or has no trace of the promotion. */
    UNKNOWN
  }

  // For a standby.

  /** That of the newest stop; empty if it has none, or the cluster has resumed since. */
  public Optional<FinalSegment> finalSegment() {
    var newest = newest();
    return read(FOLDER + newest + FINAL, FinalSegment.class).filter(it -> !hasResumed(newest));
  }

  /**
   * Shuts the former cluster out, unless it has resumed since a final segment. It can be repeated.
   *
   * @param standby the id of the standby that takes over
   * @return whether that segment is still the end and now stays so, and no other standby was first
   */
  public boolean promote(FinalSegment end, String standby) {
    if (!isStillTheEnd(end)) {
      return false;
    }
    var id = newPromotionId(standby);
    createPromotion(id);
    var claim = claimOf(standby).filter(Claim::isOwn);
    var hasWon = isStillTheEnd(end);
    // The order of these reads matters: a command that shares the promotion takes the opposite one.
    if (!hasWon && claim.equals(Optional.of(new Claim(id, true))) && !isShared(id)) {
      revokePromotion();
    }
    return hasWon && claim.isPresent();
  }

  /** Lets each node of the former cluster refuse writes, as soon as it notices. */
  public void promoteByForce(String standby) {
    createPromotion(newPromotionId(standby));
  }

  /** Like the other method, for a promotion that has been decided without this step. */
  public void promoteByForce(Takeover takeover) {
    createPromotion(takeover.promotion());
  }

  /** How often {@code ctl open --force} has run. */
  public long reopenings() {
    return OperatorNotes.ofReopenings(archive).count();
  }

  /**
   * Never throws. A takeover is void only if an object says so, because the operator deletes the
   * former archive after a successful failover.
   */
  public Standing standingOf(Takeover takeover) {
    try {
      var isOverridden = takeover.stop().filter(it -> archive.has(FOLDER + it + OVERRIDDEN));
      if (isRevoked(takeover.promotion()) || isOverridden.isPresent()) {
        return Standing.VOID;
      } else if (promotion().equals(Optional.of(takeover.promotion()))) {
        return Standing.HOLDS; // No node opens then, even if a late `ctl open` has resumed.
      }
      var hasResumed = takeover.stop().filter(this::hasResumedSince).isPresent();
      return hasResumed || isReopenedAfter(takeover) ? Standing.VOID : Standing.UNKNOWN;
    } catch (BackupException unreadable) {
      return Standing.UNKNOWN;
    }
  }

  private boolean isReopenedAfter(Takeover takeover) {
    return OperatorNotes.ofReopenings(archive)
        .newest()
        .filter(
            note ->
                takeover
                    .reopenings()
                    .map(before -> note.number() > before)
                    .orElse(note.segment() >= takeover.segment()))
        .isPresent();
  }

  /** Returns empty if no standby has taken over, or if the promotion is being revoked. */
  public Optional<Claim> claimOf(String standby) {
    return promotion()
        .filter(id -> !isRevoked(id))
        .map(id -> new Claim(id, id.startsWith(standby + ".") && isCandidate(id)));
  }

  /**
   * Whether the location has an archive, however damaged. A promotion in an empty location, such as
   * the mount point of a missing volume, would shut nobody out.
   */
  public boolean hasArchive() {
    return archive.hasBegun(1)
        || !archive.store().list(Archive.MARKERS).isEmpty()
        || NewestSegment.search(archive).catalog().isPresent();
  }

  private boolean isStillTheEnd(FinalSegment end) {
    return finalSegment().equals(Optional.of(end));
  }

  public static String newPromotionId(String standby) {
    return standby + "." + UUID.randomUUID();
  }

  private void createPromotion(String id) {
    if (promotion().isEmpty()) {
      if (archive.has(CANDIDATE)) {
        archive.store().delete(CANDIDATE);
      }
      archive.store().create(CANDIDATE, id.getBytes(UTF_8));
    }
    var existing = promotion();
    if (existing.isEmpty()) {
      archive.store().create(PROMOTED, id.getBytes(UTF_8));
    } else {
      mark(nameOf(existing.get(), SHARED));
    }
  }

  private boolean isCandidate(String id) {
    return archive
        .store()
        .get(CANDIDATE)
        .filter(it -> id.equals(new String(it, UTF_8)))
        .isPresent();
  }

  private boolean isShared(String promotion) {
    return archive.has(nameOf(promotion, SHARED));
  }

  /** The ID comes from an object that may be corrupt, and must still give a valid name. */
  private static String nameOf(String promotion, String suffix) {
    return FOLDER + promotion.replaceAll("[^\\w.-]", "_") + suffix;
  }

  // For the cluster.

  /** Empty if another node has begun a stop at the same moment. */
  Optional<CloseAttempt> begin(List<PeerId> peers) {
    var stop = new CloseAttempt(newest() + 1, UUID.randomUUID().toString(), peers);
    var isCreated = archive.store().create(FOLDER + stop.number(), RecordJson.write(stop));
    return isCreated ? Optional.of(stop) : Optional.empty();
  }

  void declare(FinalSegment end) {
    var object = FOLDER + end.stop() + FINAL;
    if (!archive.store().create(object, RecordJson.write(end))) {
      throw archive.damaged(object + " has other content");
    }
  }

  /** False if the location was changed or emptied, or is not mounted. */
  boolean has(CloseAttempt stop) {
    return read(FOLDER + stop.number(), CloseAttempt.class).equals(Optional.of(stop));
  }

  /** The number of the newest stop; 0 if there is none. */
  long newest() {
    return NewestSegment.lastExisting(number -> archive.has(FOLDER + number), 0);
  }

  /** Voids the final segment of a stop, also if that is declared only later. */
  void resume(long stop) {
    mark(FOLDER + stop + RESUMED);
  }

  private boolean hasResumed(long stop) {
    return archive.has(FOLDER + stop + RESUMED);
  }

  /**
   * Whether the nodes that this stop has closed may accept writes again. If so, {@link #promote}
   * can never succeed with its final segment: the stop had been resumed before this method found no
   * promotion, and a later promotion checks for that after it has created its own object.
   */
  boolean hasEnded(CloseAttempt stop) {
    return hasResumedSince(stop.number()) && promotion().isEmpty();
  }

  /** A node that was down may have missed a later stop, which an operator has ended. */
  private boolean hasResumedSince(long stop) {
    return LongStream.iterate(stop, number -> archive.has(FOLDER + number), number -> number + 1)
        .anyMatch(this::hasResumed);
  }

  /** The id of the promotion; empty if no standby has taken over. */
  Optional<String> promotion() {
    return archive.store().get(PROMOTED).map(id -> new String(id, UTF_8));
  }

  /** Like {@link #resume}, for nodes that have opened without looking for a promotion. */
  void override(long stop) {
    mark(FOLDER + stop + OVERRIDDEN);
    resume(stop);
  }

  /** Voids each takeover so far, also one that could not write its promotion to the archive. */
  void abandonPromotions() {
    OperatorNotes.ofReopenings(archive).add();
    revokePromotion();
  }

  /** Leaves a trace, because a missing mount also lacks the object {@code promoted}. */
  void revokePromotion() {
    var promotion = promotion();
    if (promotion.isPresent()) {
      mark(nameOf(promotion.get(), REVOKED));
      archive.store().delete(PROMOTED);
    }
  }

  boolean isRevoked(String promotion) {
    return archive.has(nameOf(promotion, REVOKED));
  }

  /** Only the existence of such an object counts. */
  private void mark(String object) {
    if (!archive.has(object)) {
      archive.store().create(object, "yes".getBytes(UTF_8));
    }
  }

  private <T> Optional<T> read(String object, Class<T> type) {
    try {
      return archive.store().get(object).map(json -> RecordJson.read(json, type));
    } catch (IllegalArgumentException e) {
      throw archive.damaged(object + " can't be read");
    }
  }
}
