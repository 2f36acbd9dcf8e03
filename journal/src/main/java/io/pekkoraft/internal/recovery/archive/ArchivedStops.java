package io.pekkoraft.internal.recovery.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.io.IOException;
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
 *   stops/N.outcome    "ended", or the ID of the promotion that takes over at that final segment
 *   stops/N.resumed    stop N has been resumed, so its final segment is invalid
 *   stops/N.overridden a closed node has reopened because of archive.final-segment = off
 *   promoted           a standby has taken over; contains the promotion ID (standby ID + random part)
 *   stops/ID.shared    "yes" if a second `backup promote` command relies on the promotion with
 *                      this ID, or "no" if the first command withdraws the promotion
 *   stops/ID.revoked   the promotion with this ID was abandoned
 * </pre>
 *
 * Each race is decided by the exclusive creation of one object, because a read may miss an object
 * that another machine has just created (see {@link ObjectStore}):
 *
 * <ul>
 *   <li>{@code ctl open} and a planned promotion compete for {@code stops/N.outcome}.
 *   <li>Two standbys compete for {@code promoted}.
 *   <li>If two commands promote the same standby, the second reuses the first command's promotion.
 *       The first command withdraws its promotion if it finds that the cluster has resumed. They
 *       compete for {@code stops/ID.shared}.
 * </ul>
 *
 * <p>The setting {@code archive.final-segment = off} reopens a closed node that finds no promotion
 * when it starts. An operator uses the setting if the archive is lost.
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
  private static final String OUTCOME = ".outcome";
  private static final String ENDED = "ended";
  private static final String YES = "yes";
  private static final String NO = "no";
  private static final String PROMOTED = "promoted";

  /**
   * The promotion that is recorded in the archive and bars the former cluster from accepting
   * writes, as seen by one standby.
   *
   * @param promotion the ID of the promotion
   * @param isOwn true if the promotion is this standby's own, and false if it belongs to another
   *     standby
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
    if (!claimOf(standby).equals(Optional.of(new Claim(recorded, true)))) {
      return false;
    }
    // Look again, because a node of version 0.4.0 reopens without creating the outcome.
    var hasWon = isStillTheEnd(end) && decide(outcomeOf(end.stop()), recorded).equals(recorded);
    if (!hasWon && recorded.equals(id) && decide(nameOf(id, SHARED), NO).equals(NO)) {
      revoke(id);
    }
    return hasWon;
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
    return !decide(nameOf(promotion, SHARED), YES).equals(NO) && !isRevoked(promotion);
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
   * standby. Returns empty if no promotion is recorded, or if the promotion is revoked or
   * withdrawn.
   */
  public Optional<Claim> claimOf(String standby) {
    return promotion()
        .filter(id -> !isRevoked(id) && !text(nameOf(id, SHARED)).equals(Optional.of(NO)))
        .map(id -> new Claim(id, id.startsWith(standby + ".")));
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
  private String createPromotion(String id) {
    var recorded = decide(PROMOTED, id);
    if (!recorded.equals(id)) {
      decide(nameOf(recorded, SHARED), YES);
    }
    return recorded;
  }

  /** Creates an object unless it exists, and returns the content of the first creation. */
  private String decide(String object, String content) {
    return archive.store().create(object, content.getBytes(UTF_8))
        ? content
        : text(object)
            .orElseThrow(() -> archive.store().failure(object, new IOException("it has vanished")));
  }

  private Optional<String> text(String object) {
    return archive.store().get(object).map(content -> new String(content, UTF_8));
  }

  private static String outcomeOf(long stop) {
    return FOLDER + stop + OUTCOME;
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
   *
   * <p>The previous stop is {@linkplain #end ended} first, because a promotion may not see the new
   * stop yet, and the nodes decide only the outcome of the last stop that has closed them.
   */
  Optional<CloseAttempt> begin(List<PeerId> peers) {
    var stop = new CloseAttempt(newest() + 1, UUID.randomUUID().toString(), peers);
    if (stop.number() > 1) {
      endOrThrow(stop.number() - 1);
    }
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
    end(stop);
    mark(FOLDER + stop + RESUMED);
  }

  /**
   * Prevents any promotion at the final segment of a stop, unless a promotion was first.
   *
   * @return the ID of the promotion that was first, unless it has been revoked
   */
  Optional<String> end(long stop) {
    return Optional.of(decide(outcomeOf(stop), ENDED))
        .filter(winner -> !winner.equals(ENDED) && !isRevoked(winner));
  }

  private void endOrThrow(long stop) {
    if (end(stop).isPresent()) {
      throw archive.refused(
          "shows that a standby was promoted. Stop this cluster's nodes. To give up the standby and"
              + " its writes instead, stop the standby, and run `pekko-raft ctl open --force`.");
    }
  }

  private boolean hasResumed(long stop) {
    return archive.has(FOLDER + stop + RESUMED);
  }

  /**
   * Returns true if the nodes that this stop has closed may accept writes again. If the result is
   * true, {@link #promote} can never succeed with the stop's final segment.
   *
   * @throws BackupException if a promotion has won that this node cannot see yet
   */
  boolean hasEnded(CloseAttempt stop) {
    if (!hasResumedSince(stop.number()) || promotion().isPresent()) {
      return false;
    }
    endOrThrow(stop.number());
    return true;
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
    return text(PROMOTED);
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
    var newest = newest();
    var winner = newest > 0 ? end(newest) : Optional.<String>empty();
    // The attempt to create the object reveals it, if this node has cached its absence.
    winner.ifPresent(id -> decide(PROMOTED, id));
    revokePromotion();
    winner.ifPresent(id -> mark(nameOf(id, REVOKED)));
    // Erasures must work again even if the object "promoted" is lost or corrupt.
    new ErasureRecords(archive).promotions().forEach(this::revoke);
  }

  /**
   * Revokes the recorded promotion, if there is one. A ".revoked" object is created before the
   * object {@code promoted} is deleted. The nodes need that positive evidence, because {@code
   * promoted} also appears to be missing when the location is not mounted.
   */
  void revokePromotion() {
    promotion().ifPresent(this::revoke);
  }

  private void revoke(String id) {
    mark(nameOf(id, REVOKED));
    if (promotion().equals(Optional.of(id))) {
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
    archive.store().create(object, YES.getBytes(UTF_8));
  }

  private <T> Optional<T> read(String object, Class<T> type) {
    try {
      return archive.store().get(object).map(json -> RecordJson.read(json, type));
    } catch (IllegalArgumentException e) {
      throw archive.damaged(object + " can't be read");
    }
  }
}
