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
 * Reads and writes the archive objects through which a cluster and its standby agree on which of
 * the two may accept writes. The archive is the cluster's continuous backup, which stores the
 * writes in numbered <em>segments</em>. A standby is a copy of the data that follows the archive. A
 * <em>promotion</em> turns the standby into a new cluster, which replaces the <em>former
 * cluster</em>.
 *
 * <p>For a planned failover, an operator first runs {@code ctl close}. This starts a <em>stop</em>:
 * the nodes stop accepting writes (they are <em>closed</em>), and the cluster declares a <em>final
 * segment</em>, up to which the archive contains every acknowledged write. The operator then either
 * promotes the standby or <em>resumes</em> the cluster with {@code ctl open}. The following objects
 * record these steps:
 *
 * <pre>
 *   stops/N            stop N (a {@link CloseAttempt}) has started
 *   stops/N.final      the {@link FinalSegment} of stop N
 *   stops/N.resumed    stop N has been resumed, so its final segment is invalid
 *   stops/N.overridden a closed node has reopened because of archive.final-segment = off
 *   promoted           a standby has taken over; contains the promotion ID (standby ID + random part)
 *   stops/candidate    the ID of the last promotion that has tried to create the object "promoted"
 *   stops/ID.shared    a second `backup promote` command may rely on the promotion with this ID
 *   stops/ID.revoked   the promotion with this ID was abandoned
 * </pre>
 *
 * Two {@code backup promote} commands may promote the same standby at the same time. The second
 * command then reuses the first command's promotion, and creates the ".shared" object. Normally, a
 * command revokes its promotion if it finds that the cluster has resumed. It leaves the object
 * {@code promoted} in place if it finds the ".shared" object, because the second command may have
 * succeeded.
 *
 * <p>The setting {@code archive.final-segment = off} reopens a closed node that finds no promotion
 * when it starts. An operator uses the setting if the archive is lost.
 *
 * <p>An operator may open a closed cluster at the same moment as its standby is promoted, and the
 * two operations must not both succeed. Some S3-compatible servers ignore {@code If-None-Match}, so
 * the creation of a single object cannot decide the race. Instead, each side writes its own object
 * and then checks for the other side's object, as in Dekker's algorithm. At least one side sees the
 * other and aborts. The checks of the two sides are in {@link #promote} and {@link #hasEnded}.
 *
 * <p>Two standbys may also be promoted at the same moment. They decide that race with the first
 * half of Lamport's fast mutual exclusion algorithm: write {@code stops/candidate}, check that
 * {@code promoted} does not exist, create {@code promoted}, and read {@code stops/candidate} again.
 * At most one standby finds its own ID in both objects. It is possible that neither does.
 *
 * <p>The methods block, and throw a {@link BackupException} on failure.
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
   * The promotion that is recorded in the archive and bars the former cluster from accepting
   * writes, as seen by one standby.
   *
   * @param promotion the ID of the promotion
   * @param isOwn true if the promotion is this standby's own. False if the promotion belongs to
   *     another standby. Also false if {@code stops/candidate} does not contain the promotion's ID,
   *     because a competing standby may then have won the race
   */
  public record Claim(String promotion, boolean isOwn) {}

  /**
   * A standby's decision to take over from the former cluster, with the facts on which the decision
   * was based. An operator can force a takeover even if the archive cannot be written, so the
   * promotion may be missing from the archive. {@link ArchivedStops#standingOf} later compares
   * these facts with the archive to determine whether the decision is still valid.
   *
   * @param promotion the ID of the promotion, even if the promotion could not be written to the
   *     archive
   * @param stop the number of the stop ({@code ctl close}) whose final segment the standby relied
   *     on, or empty if there was no such stop
   * @param segment the number of the last archive segment that the takeover includes
   * @param reopenings the number of times that {@code ctl open --force} had been run, or empty if
   *     that number could not be read. That command reopens the former cluster despite a promotion,
   *     so a later increase of the number normally invalidates the takeover
   */
  public record Takeover(
      String promotion, Optional<Long> stop, long segment, Optional<Long> reopenings) {}

  /** Indicates whether a {@link Takeover} is still valid according to the archive. */
  public enum Standing {
    /**
     * The promotion is recorded in the archive, and still bars the former cluster from accepting
     * writes.
     */
    HOLDS,
    /**
     * The takeover is invalid: the former cluster has been reopened, and may have acknowledged
     * later writes.
     */
    VOID,
    /** The archive cannot be read, or contains no record of the promotion. */
    UNKNOWN
  }

  // Methods that a standby calls.

  /**
   * Returns the final segment of the newest stop. Returns empty if there is no stop, if the newest
   * stop has not declared a final segment, or if the cluster has resumed since that stop.
   */
  public Optional<FinalSegment> finalSegment() {
    var newest = newest();
    return read(FOLDER + newest + FINAL, FinalSegment.class).filter(it -> !hasResumed(newest));
  }

  /**
   * Records a promotion, which bars the former cluster from accepting writes, unless that cluster
   * has resumed since it declared the final segment {@code end}. This method can safely be called
   * again.
   *
   * @param standby the ID of the standby that takes over
   * @return true if {@code end} was still the valid final segment after the promotion had been
   *     recorded, and this standby has won any race with other standbys
   */
  public boolean promote(FinalSegment end, String standby) {
    if (!isStillTheEnd(end)) {
      return false;
    }
    var id = newPromotionId(standby);
    var recorded = createPromotion(id);
    var claim =
        claimOf(standby).filter(it -> it.isOwn() && recorded.equals(Optional.of(it.promotion())));
    var hasWon = isStillTheEnd(end);
    if (!hasWon && claim.equals(Optional.of(new Claim(id, true)))) {
      revokeUnlessShared(id);
    }
    return hasWon && claim.isPresent();
  }

  /**
   * Revokes this command's promotion after the final segment has turned out to be invalid, unless a
   * second command may rely on the promotion. Such a command first creates the ".shared" object,
   * and then checks whether it can use the promotion. This method uses the opposite order, so at
   * least one of the two commands notices the other.
   */
  private void revokeUnlessShared(String id) {
    // If the ".shared" object is missing, a second command has yet to check the final segment, and
    // will find it invalid too.
    if (isShared(id)) {
      return;
    }
    mark(nameOf(id, REVOKED));
    // A command with --force continues without a final segment, but checks for the ".revoked"
    // object. If it has missed that object, the former cluster must stay fenced.
    if (!isShared(id) && promotion().equals(Optional.of(id))) {
      archive.store().delete(PROMOTED);
    }
  }

  /**
   * Records a promotion without requiring a final segment. Each node of the former cluster normally
   * starts to reject writes as soon as it finds the promotion in the archive.
   */
  public void promoteByForce(String standby) {
    createPromotion(newPromotionId(standby));
  }

  /**
   * Records a forced promotion like {@link #promoteByForce(String)}, but under the promotion ID of
   * an existing takeover. This is needed if the takeover was decided while its promotion could not
   * be written to the archive.
   */
  public void promoteByForce(Takeover takeover) {
    createPromotion(takeover.promotion());
  }

  /**
   * Keeps the command that has recorded this promotion from revoking it. Returns false if the
   * promotion has already been revoked.
   */
  public boolean share(String promotion) {
    mark(nameOf(promotion, SHARED));
    return !isRevoked(promotion);
  }

  /** Returns the number of times that {@code ctl open --force} has been run. */
  public long reopenings() {
    return OperatorNotes.ofReopenings(archive).count();
  }

  /**
   * Checks whether a takeover is still valid. The result is {@link Standing#VOID} only if an object
   * in the archive indicates that the takeover is invalid. Missing objects prove nothing, because
   * an operator deletes the former archive after a successful failover. If the archive cannot be
   * read, this method returns {@link Standing#UNKNOWN} instead of throwing.
   */
  public Standing standingOf(Takeover takeover) {
    try {
      var isOverridden = takeover.stop().filter(it -> archive.has(FOLDER + it + OVERRIDDEN));
      if (isRevoked(takeover.promotion()) || isOverridden.isPresent()) {
        return Standing.VOID;
      } else if (promotion().equals(Optional.of(takeover.promotion()))) {
        // A closed node of the former cluster keeps rejecting writes as long as it finds the
        // promotion in the archive. That is true even if a `ctl open` that lost the race with the
        // promotion has marked the stop as resumed.
        return Standing.HOLDS;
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
        .filter(note ->
            takeover
                .reopenings()
                .map(before -> note.number() > before)
                .orElse(note.segment() >= takeover.segment()))
        .isPresent();
  }

  /**
   * Returns the promotion that is recorded in the archive, and whether it belongs to the given
   * standby. Returns empty if no promotion is recorded, or if the promotion is marked as revoked.
   */
  public Optional<Claim> claimOf(String standby) {
    return promotion()
        .filter(id -> !isRevoked(id))
        .map(id -> new Claim(id, id.startsWith(standby + ".") && isCandidate(id)));
  }

  /**
   * Returns true if the location contains an archive, even a damaged archive. A promotion that is
   * written to an empty location, such as the mount point of a missing volume, would never be seen
   * by the former cluster.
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

  /**
   * Records a promotion unless the archive already has one, and returns the ID of the promotion
   * that the archive then contains. If that is another command's promotion, it is marked as shared.
   */
  private Optional<String> createPromotion(String id) {
    if (promotion().isEmpty()) {
      if (archive.has(CANDIDATE)) {
        archive.store().delete(CANDIDATE);
      }
      archive.store().create(CANDIDATE, id.getBytes(UTF_8));
    }
    var recorded = promotion();
    if (recorded.isEmpty()) {
      var isCreated = archive.store().create(PROMOTED, id.getBytes(UTF_8));
      recorded = isCreated ? Optional.of(id) : promotion();
    }
    recorded.filter(it -> !it.equals(id)).ifPresent(it -> mark(nameOf(it, SHARED)));
    return recorded;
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

  /**
   * Returns the name of an object that belongs to a promotion. Unexpected characters in the
   * promotion ID are replaced, because the ID may have been read from a corrupt object and must
   * still produce a valid name.
   */
  private static String nameOf(String promotion, String suffix) {
    return FOLDER + promotion.replaceAll("[^\\w.-]", "_") + suffix;
  }

  // Methods that the archived cluster calls.

  /**
   * Starts a new stop by creating its object. Normally returns empty if another node has started a
   * stop at the same moment.
   */
  Optional<CloseAttempt> begin(List<PeerId> peers) {
    var stop = new CloseAttempt(newest() + 1, UUID.randomUUID().toString(), peers);
    var isCreated = archive.store().create(FOLDER + stop.number(), RecordJson.write(stop));
    return isCreated ? Optional.of(stop) : Optional.empty();
  }

  void declare(FinalSegment end) {
    var object = FOLDER + end.stop() + FINAL;
    if (!archive.store().create(object, RecordJson.write(end))) {
      throw archive.damaged(object + " already exists with different content");
    }
  }

  /**
   * Returns true if the archive contains the object of this stop. The object is missing if the
   * location was changed or emptied, or is not mounted.
   */
  boolean has(CloseAttempt stop) {
    return read(FOLDER + stop.number(), CloseAttempt.class).equals(Optional.of(stop));
  }

  /** Returns the number of the newest stop, or 0 if there is no stop. */
  long newest() {
    return NewestSegment.lastExisting(number -> archive.has(FOLDER + number), 0);
  }

  /**
   * Marks a stop as resumed. This invalidates the stop's final segment, even if that segment is
   * declared only after this call.
   */
  void resume(long stop) {
    mark(FOLDER + stop + RESUMED);
  }

  private boolean hasResumed(long stop) {
    return archive.has(FOLDER + stop + RESUMED);
  }

  /**
   * Returns true if the nodes that this stop has closed may accept writes again.
   *
   * <p>If the result is true, {@link #promote} can never succeed with the stop's final segment.
   * This stop or a later stop was already marked as resumed when this method found no promotion, so
   * the final segment was invalid. If {@code promote} records a promotion later, it then checks the
   * final segment again and finds it invalid.
   */
  boolean hasEnded(CloseAttempt stop) {
    return hasResumedSince(stop.number()) && promotion().isEmpty();
  }

  /**
   * Returns true if the given stop or any later stop has been resumed. Later stops count because
   * {@code ctl open} resumes only the newest stop, and a node that was down may still be closed by
   * an earlier stop.
   */
  private boolean hasResumedSince(long stop) {
    return LongStream.iterate(stop, number -> archive.has(FOLDER + number), number -> number + 1)
        .anyMatch(this::hasResumed);
  }

  /**
   * Returns the ID of the promotion that is recorded in the archive, or empty if none is recorded.
   */
  Optional<String> promotion() {
    return archive.store().get(PROMOTED).map(id -> new String(id, UTF_8));
  }

  /**
   * Marks a stop as {@linkplain #resume resumed}, and also records that a closed node has reopened
   * without having ruled out a promotion. A closed node reopens in this way if it starts with
   * {@code archive.final-segment = off}.
   */
  void override(long stop) {
    mark(FOLDER + stop + OVERRIDDEN);
    resume(stop);
  }

  /**
   * Records a forced reopening, and revokes the recorded promotion. The record of the reopening
   * lets {@link #standingOf} also reject a takeover whose promotion could not be written to the
   * archive. {@code ctl open --force} calls this method.
   */
  void abandonPromotions() {
    OperatorNotes.ofReopenings(archive).add();
    revokePromotion();
  }

  /**
   * Revokes the recorded promotion, if there is one. A ".revoked" object is created before the
   * object {@code promoted} is deleted. The nodes need that positive evidence, because {@code
   * promoted} also appears to be missing when the location is not mounted.
   */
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

  /**
   * Creates a flag object unless it already exists. Only the existence of such an object matters,
   * not its content.
   */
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
