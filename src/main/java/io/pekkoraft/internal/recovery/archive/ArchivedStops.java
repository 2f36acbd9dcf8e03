package io.pekkoraft.internal.recovery.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.values.RecordJson;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;

/**
 * The objects through which a cluster and its standby agree on which of them may accept writes.
 *
 * <pre>
 *   stops/N            a {@link Stop} has begun
 *   stops/N.final      its {@link FinalSegment}
 *   stops/N.resumed    the cluster accepts writes again, which voids that segment
 *   promoted           a standby has taken over; its ID is that of the standby and a random part
 *   stops/ID.revoked   that promotion was given up
 * </pre>
 *
 * <p>A closed cluster may be opened just when its standby is promoted, and they must not both
 * succeed. Some servers ignore {@code If-None-Match}, so creating one object can't decide that.
 * Instead, each side writes its own object, and then looks for the other's, as in Dekker's
 * algorithm. At least one of them sees the other, and gives up. The two sides are {@link #promote}
 * and {@link #hasEnded}.
 *
 * <p>The methods block, and throw a {@link io.pekkoraft.admin.backup.BackupException}.
 */
public record ArchivedStops(Archive archive) {
  private static final String FOLDER = "stops/";
  private static final String FINAL = ".final";
  private static final String RESUMED = ".resumed";
  private static final String REVOKED = ".revoked";
  private static final String PROMOTED = "promoted";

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
    var isFirst = createPromotion(standby);
    var hasWon = isStillTheEnd(end);
    if (isFirst && !hasWon) {
      revokePromotion();
    }
    return hasWon && !isOtherPromoted(standby);
  }

  /** Lets each node of the former cluster refuse writes, as soon as it notices. */
  public void promoteByForce(String standby) {
    createPromotion(standby);
  }

  /** Whether a second standby of this archive has taken over. */
  public boolean isOtherPromoted(String standby) {
    return promotion().filter(id -> !id.startsWith(standby + ".")).isPresent();
  }

  private boolean isStillTheEnd(FinalSegment end) {
    return finalSegment().equals(Optional.of(end));
  }

  private boolean createPromotion(String standby) {
    var id = standby + "." + UUID.randomUUID();
    return promotion().isEmpty() && archive.store().create(PROMOTED, id.getBytes(UTF_8));
  }

  // For the cluster.

  /** Empty if another node has begun a stop at the same moment. */
  Optional<Stop> begin(List<PeerId> peers) {
    var stop = new Stop(newest() + 1, UUID.randomUUID().toString(), peers);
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
  boolean has(Stop stop) {
    return read(FOLDER + stop.number(), Stop.class).equals(Optional.of(stop));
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
  boolean hasEnded(Stop stop) {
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

  /** Leaves a trace, because a missing mount also lacks the object {@code promoted}. */
  void revokePromotion() {
    promotion().ifPresent(id -> mark(FOLDER + id + REVOKED));
    archive.store().delete(PROMOTED);
  }

  boolean isRevoked(String promotion) {
    return archive.has(FOLDER + promotion + REVOKED);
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
