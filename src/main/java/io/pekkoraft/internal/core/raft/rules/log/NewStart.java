package io.pekkoraft.internal.core.raft.rules.log;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import java.util.Optional;

/**
 * Chooses the term and the index at which a group begins anew: after a restore, after the recovery
 * of a lost quorum, when the placement founds it, after a plain group was deleted, and when a plain
 * group that issues fencing tokens is founded. Terms and indexes serve as fencing tokens, so both
 * must exceed all that a former group of this name has given out.
 *
 * <p>Adding a gap to the last known index fails in two cases. A group that was created after the
 * backup has no known index, and a second restore of one backup would repeat the tokens of the
 * first. So the number comes from the wall clock: it is the time since 2025 in units of 100 ns. No
 * group keeps up ten million entries a second, so no former group has overtaken that clock. On 1
 * January 2027, the number is 630 720 000 000 000. It fits the 53 bits of JavaScript until 2053.
 */
public final class NewStart {
  private static final long EPOCH_MILLIS = 1_735_689_600_000L;
  private static final long NUMBERS_PER_MILLI = 10_000;

  /** What a million entries a second use up in 115 days. */
  private static final long GAP_WITHOUT_CLOCK = 10_000_000_000_000L;

  private NewStart() {}

  /**
   * The first index, which is also the first term, of a group that is founded or recovered.
   *
   * @param highestKnown the highest term or index that the former group is known to have had; 0 if
   *     nothing is known. A clock that is behind this number is wrong, and a gap takes its place
   * @param nowMillis the wall clock, in milliseconds since 1970
   */
  public static LogIndex after(long highestKnown, long nowMillis) {
    var byClock = numberAt(nowMillis);
    return LogIndex.of(byClock > highestKnown ? byClock : highestKnown + GAP_WITHOUT_CLOCK);
  }

  /**
   * The first index of a group that is restored from a backup. If the saved group was ahead of the
   * clock, because it had begun by a fast one, it keeps that lead. A fixed gap would give two
   * restores of that backup the same start.
   *
   * @param highestSaved the highest term or index in the backup
   * @param savedMillis the time of the backup
   * @param nowMillis the wall clock; not before {@code savedMillis}
   */
  public static LogIndex afterBackup(long highestSaved, long savedMillis, long nowMillis) {
    var lead = Math.max(0, highestSaved + 1 - numberAt(savedMillis));
    return LogIndex.of(numberAt(nowMillis) + lead);
  }

  /**
   * The id for a plain group that may replace a former one. The id is also the group's first index.
   *
   * <p>All founders must begin at the same index, or two of them could elect a leader at term 1.
   * That includes a founder that learns of the group much later, from any member. The id is the one
   * value that each such message carries and each member stores. All other ids are odd.
   *
   * @param highestKnown see {@link #after}
   */
  public static GroupId idAfter(long highestKnown, long nowMillis) {
    var start = after(highestKnown, nowMillis).value();
    return GroupId.of(start + start % 2);
  }

  /** The first index of a group whose id is from {@link #idAfter}; empty for any other id. */
  public static Optional<LogIndex> of(GroupId id) {
    return id.value() > 0 && id.value() % 2 == 0
        ? Optional.of(LogIndex.of(id.value()))
        : Optional.empty();
  }

  private static long numberAt(long millis) {
    return (millis - EPOCH_MILLIS) * NUMBERS_PER_MILLI;
  }

  /** The position of the snapshot with which the new group begins. */
  public static LogPosition positionAt(LogIndex index) {
    return new LogPosition(Term.of(index.value()), index);
  }
}
