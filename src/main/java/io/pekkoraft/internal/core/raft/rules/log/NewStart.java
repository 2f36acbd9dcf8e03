package io.pekkoraft.internal.core.raft.rules.log;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import java.util.Optional;

/**
 * Chooses the first term and log index of a group that may replace an earlier group of the same
 * name. Applications use terms and indexes as fencing tokens: an external resource rejects a
 * request whose token is lower than a token that it has already seen. The new group must therefore
 * start above every term and index that the earlier group has used. Otherwise, for example, the
 * holder of a lock from before a restore could have a higher token than the current holder.
 *
 * <p>This class chooses one number, which is both the first term and the first index. A group that
 * runs an application's state machine starts at that number in the following cases:
 *
 * <ul>
 *   <li>The group is restored from a backup, or is recovered after it has lost its quorum.
 *   <li>A group of {@code ClusterRaft}, whose peers the library places on nodes, is bootstrapped.
 *   <li>A plain group (a group whose peers the application spawns itself) is bootstrapped, and
 *       either an earlier group is known to have been deleted or the state machine issues fencing
 *       tokens.
 * </ul>
 *
 * The number is derived from the wall clock: it is the time since the start of 2025, in units of
 * 100 ns. No group sustains ten million entries per second, so the indexes of an earlier group
 * cannot have overtaken that clock. On 1 January 2027, the number is 630 720 000 000 000. It fits
 * into the 53 bits of a JavaScript integer until 2053.
 *
 * <p>Adding a fixed amount to the highest index in a backup would not be enough for a restore. The
 * group that is being replaced may have been created after the backup was taken, in which case the
 * backup says nothing about its indexes. And a second restore of the same backup would repeat the
 * tokens of the first restore.
 */
public final class NewStart {
  private static final long EPOCH_MILLIS = 1_735_689_600_000L;
  private static final long NUMBERS_PER_MILLI = 10_000;

  /**
   * The amount that {@link #after} adds to the highest known term or index if the number that is
   * derived from the wall clock does not exceed that term or index. A group that appends a million
   * entries per second needs 115 days to use this many indexes.
   */
  private static final long GAP_WITHOUT_CLOCK = 10_000_000_000_000L;

  private NewStart() {}

  /**
   * Returns the first index, which is also the first term, of a group that is being bootstrapped or
   * recovered. The result is normally derived from the wall clock. If that number does not exceed
   * {@code highestKnown}, the clock is considered wrong, and the result is {@code highestKnown}
   * plus a large fixed gap.
   *
   * @param highestKnown the highest term or index that the earlier group is known to have used, or
   *     0 if nothing is known
   * @param nowMillis the wall-clock time, in milliseconds since 1970
   */
  public static LogIndex after(long highestKnown, long nowMillis) {
    var byClock = numberAt(nowMillis);
    return LogIndex.of(byClock > highestKnown ? byClock : highestKnown + GAP_WITHOUT_CLOCK);
  }

  /**
   * Returns the first index of a group that is restored from a backup. The result is derived from
   * the wall clock.
   *
   * <p>The terms and indexes in the backup may be ahead of the number that the wall clock gave at
   * the time of the backup, for example because the group was started on a node whose clock was
   * fast. In that case, the amount by which they were ahead is added to the number for the current
   * time. Adding a fixed gap to {@code highestSaved} instead would give two restores of that backup
   * the same first index.
   *
   * @param highestSaved the highest term or index in the backup
   * @param savedMillis the time of the backup, in milliseconds since 1970
   * @param nowMillis the wall-clock time, in milliseconds since 1970. It must not be before {@code
   *     savedMillis}
   */
  public static LogIndex afterBackup(long highestSaved, long savedMillis, long nowMillis) {
    var lead = Math.max(0, highestSaved + 1 - numberAt(savedMillis));
    return LogIndex.of(numberAt(nowMillis) + lead);
  }

  /**
   * Returns the id for a plain group (a group whose peers the application spawns itself) that may
   * replace an earlier group. The id is also the group's first index.
   *
   * <p>Every founding member (a peer with which the group is first started) must know that index.
   * Members that did not know it would start with an empty log, and could elect a leader in term 1,
   * which is not above the terms of the earlier group. A founding member that starts late may learn
   * of the group through a message from any other member. The index is therefore encoded in the id,
   * which every such message carries and every member stores.
   *
   * <p>Ids from this method are even, whereas the randomly chosen ids of other plain groups are
   * odd, so that {@link #of} can tell them apart.
   *
   * @param highestKnown the highest term or index that the earlier group is known to have used; see
   *     {@link #after}
   */
  public static GroupId idAfter(long highestKnown, long nowMillis) {
    var start = after(highestKnown, nowMillis).value();
    return GroupId.of(start + start % 2);
  }

  /**
   * Returns the first index of a group whose id was created by {@link #idAfter}. Such an id is
   * positive and even. Returns empty if {@code id} is odd or not positive.
   */
  public static Optional<LogIndex> of(GroupId id) {
    return id.value() > 0 && id.value() % 2 == 0
        ? Optional.of(LogIndex.of(id.value()))
        : Optional.empty();
  }

  /** Returns true if a group with this index has started at a number that this class has chosen. */
  public static boolean hasChosen(LogIndex index) {
    return index.value() >= GAP_WITHOUT_CLOCK;
  }

  private static long numberAt(long millis) {
    return (millis - EPOCH_MILLIS) * NUMBERS_PER_MILLI;
  }

  /**
   * Returns the position of the snapshot with which the new group starts. The term of that position
   * is equal to {@code index}.
   */
  public static LogPosition positionAt(LogIndex index) {
    return new LogPosition(Term.of(index.value()), index);
  }
}
