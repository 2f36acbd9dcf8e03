package io.pekkoraft.internal.placement.plan;

import io.pekkoraft.internal.common.util.GroupLayout;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The part of the placement table that says which Raft groups hold the events, and how far a change
 * of their number has come. That change is a <em>regrouping</em>; {@code Regrouper} explains it.
 * For example, from one group to two:
 *
 * <pre>
 * transition    layout   phase      step
 * first(1)      0        none       0
 * begun(2)      0        COPYING    1      groups 1 and 2 are founded and filled
 * sealing()     0        SEALING    2      requests wait
 * unsealed()    0        COPYING    3      the last round was too slow
 * sealing()     0        SEALING    4
 * switched(f)   1, 2     SWITCHED   4      it can no longer be cancelled
 * finished()    1, 2     none       4      group 0 is deleted
 * </pre>
 *
 * <p>The names of the components are stored as JSON. Immutable.
 *
 * @param layout the groups that serve
 * @param nextNumber the number of the next new group. Numbers are never used again
 * @param step a version number of the instructions to the serving groups. A group ignores a table
 *     with a lower step than it has stored, so a node that is still at step 3 above can't lift the
 *     seal of step 4
 * @param change the regrouping that is under way
 * @param pinned whether the number of groups no longer changes by itself, because an operator has
 *     chosen it, or a regrouping was cancelled
 * @param lastEnd how the last regrouping has ended; empty while one is under way
 * @param emptied the serving groups of which the recovery of a lost quorum has found no replica.
 *     They begin again without data
 */
public record Grouping(
    GroupLayout layout,
    int nextNumber,
    long step,
    Optional<Change> change,
    boolean pinned,
    Optional<End> lastEnd,
    List<Integer> emptied) {
  /** Exceeds the steps and the group numbers that a table can lose in the recovery of a quorum. */
  private static final int RECOVERY_GAP = 10_000;

  /** How a regrouping has ended. In all cases but the first, the old groups still serve. */
  public enum End {
    FINISHED,

    /** By an operator, or by itself before an operator has confirmed the number. */
    CANCELLED,

    /** It has cancelled itself, because a disk was nearly full. */
    OUT_OF_SPACE,

    /** The recovery of a lost quorum has cancelled it. */
    QUORUM_LOST,
    /** Its copy stood still, and had deleted data whose erasure was due. */
    ERASURE_DUE
  }

  public enum Phase {
    /** The old groups serve, and the new ones are filled. */
    COPYING,

    /** The old groups hold all requests, and the new ones get their last batches. */
    SEALING,

    /** The new groups serve. The old ones are deleted when nothing needs them any more. */
    SWITCHED
  }

  /**
   * A regrouping from the old groups to the new ones.
   *
   * @param percent an estimate of the data that is copied, from 0 to 100
   * @param floor the new groups assign only higher offsets, because the old ones have assigned or
   *     promised those up to it; 0 until the switch
   * @param seal the step of the seal that has led to the switch; 0 until then
   */
  public record Change(
      GroupLayout from, GroupLayout to, Phase phase, int percent, long floor, long seal) {

    private Change in(Phase next) {
      return new Change(from, to, next, percent, floor, seal);
    }
  }

  /**
   * The grouping of a new or restored cluster. Only its groups serve without having been filled.
   */
  public static Grouping first(int groups) {
    return new Grouping(
        new GroupLayout(0, groups),
        groups,
        0,
        Optional.empty(),
        false,
        Optional.empty(),
        List.of());
  }

  /** The layouts whose groups exist, the oldest first. */
  public List<GroupLayout> layouts() {
    return change.map(it -> List.of(it.from, it.to)).orElse(List.of(layout));
  }

  /** The numbers of all groups that exist, ascending. */
  public List<Integer> numbers() {
    return layouts().stream().flatMap(it -> it.numbers().stream()).toList();
  }

  /** Empty for a group that is deleted, or that only a newer table has. */
  public Optional<GroupLayout> layoutOf(int number) {
    return Stream.concat(Stream.of(layout), layouts().stream())
        .filter(it -> it.contains(number))
        .findFirst();
  }

  /** Whether the groups of a layout have been replaced, or will never serve. */
  public boolean hasEnded(GroupLayout other) {
    return !other.equals(layout) && change.filter(it -> it.to.equals(other)).isEmpty();
  }

  public boolean isIn(Phase phase) {
    return change.filter(it -> it.phase == phase).isPresent();
  }

  // The transitions.

  /**
   * Begins a regrouping to so many new groups.
   *
   * @throws IllegalArgumentException if the number is out of range, or a regrouping is under way
   */
  public Grouping begun(int groups) {
    if (change.isPresent()) {
      throw new IllegalArgumentException(
          "The store is still changing from "
              + change.get().from.count()
              + " to "
              + change.get().to.count()
              + " groups. Wait until that has ended, or cancel it.");
    }
    var to = new GroupLayout(nextNumber, groups);
    return new Grouping(
        layout,
        nextNumber + groups,
        step + 1,
        Optional.of(new Change(layout, to, Phase.COPYING, 0, 0, 0)),
        pinned,
        Optional.empty(),
        emptied);
  }

  /** The number of groups once the regrouping has ended, if there is one. */
  public int targetCount() {
    return change.map(Change::to).orElse(layout).count();
  }

  /**
   * Why the last regrouping has cancelled itself; empty once an operator has decided what follows.
   */
  Optional<End> givenUp() {
    return lastEnd.filter(end -> pinned && end != End.FINISHED && end != End.CANCELLED);
  }

  /** An operator's decision, which also ends the warning of a regrouping that has given up. */
  public Grouping withPinned(boolean next) {
    var end = lastEnd.map(it -> next && it != End.FINISHED ? End.CANCELLED : it);
    return new Grouping(layout, nextNumber, step, change, next, end, emptied);
  }

  /** Cancelled by an operator; see {@link #cancelled(End)}. */
  public Grouping cancelled() {
    return cancelled(End.CANCELLED);
  }

  /**
   * Gives the new groups up, and pins the number, so that the regrouping does not begin again by
   * itself. Does nothing without a regrouping.
   *
   * @throws IllegalArgumentException if the new groups serve already
   */
  public Grouping cancelled(End why) {
    if (isIn(Phase.SWITCHED)) {
      throw new IllegalArgumentException(
          "The regrouping can no longer be cancelled, because its "
              + layout.count()
              + " new groups serve already. Change the number again when it has ended.");
    }
    return change.isEmpty()
        ? this
        : new Grouping(
            layout, nextNumber, step + 1, Optional.empty(), true, Optional.of(why), emptied);
  }

  /** Copies again into other groups, because the copy can't be continued. */
  public Grouping restarted() {
    return cancelled().withPinned(pinned).begun(targetCount());
  }

  public Grouping copiedTo(int percent) {
    var now = require(Phase.COPYING);
    return with(step, new Change(now.from, now.to, now.phase, percent, now.floor, now.seal));
  }

  public Grouping sealing() {
    return with(step + 1, copiedTo(99).require(Phase.COPYING).in(Phase.SEALING));
  }

  public Grouping unsealed() {
    return with(step + 1, require(Phase.SEALING).in(Phase.COPYING));
  }

  /**
   * Lets the new groups serve. They must have copied the old ones up to the seal of {@link #step}.
   */
  public Grouping switched(long floor) {
    var now = require(Phase.SEALING);
    return new Grouping(
        now.to,
        nextNumber,
        step,
        Optional.of(new Change(now.from, now.to, Phase.SWITCHED, 100, floor, step)),
        pinned,
        lastEnd,
        List.of());
  }

  /** Gives the old groups up. Only after all new ones have opened. */
  public Grouping finished() {
    require(Phase.SWITCHED);
    return new Grouping(
        layout, nextNumber, step, Optional.empty(), pinned, Optional.of(End.FINISHED), emptied);
  }

  /**
   * Skips steps and group numbers after the recovery of a lost quorum. The recovered table may be
   * an older one, and the groups may already have stored those that follow it.
   */
  Grouping skippedAhead() {
    return new Grouping(
        layout, nextNumber + RECOVERY_GAP, step + RECOVERY_GAP, change, pinned, lastEnd, emptied);
  }

  /**
   * Lets a group that has lost all replicas serve again without data. Does nothing just after a
   * switch: the old groups then have the last copy of that data, and would be deleted once the
   * empty group opens.
   */
  public Grouping withEmptied(int number) {
    return isIn(Phase.SWITCHED) || emptied.contains(number)
        ? this
        : new Grouping(
            layout,
            nextNumber,
            step,
            change,
            pinned,
            lastEnd,
            Stream.concat(emptied.stream(), Stream.of(number)).toList());
  }

  private Grouping with(long nextStep, Change next) {
    return new Grouping(layout, nextNumber, nextStep, Optional.of(next), pinned, lastEnd, emptied);
  }

  private Change require(Phase phase) {
    return change
        .filter(it -> it.phase == phase)
        .orElseThrow(() -> new IllegalStateException(this + " is not " + phase + "."));
  }
}
