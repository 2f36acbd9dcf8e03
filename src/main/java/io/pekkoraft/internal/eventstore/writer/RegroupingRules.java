package io.pekkoraft.internal.eventstore.writer;

import io.pekkoraft.internal.eventstore.CopyPosition;
import io.pekkoraft.internal.eventstore.EventRequest.Import;
import io.pekkoraft.internal.eventstore.Exported;
import io.pekkoraft.internal.eventstore.GroupState;
import io.pekkoraft.internal.eventstore.GroupState.Kind;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.RegroupingKeys;
import io.pekkoraft.internal.eventstore.replica.RegroupingKeys.Keep;
import io.pekkoraft.internal.eventstore.schema.Regrouping;
import io.pekkoraft.internal.eventstore.schema.WriterHandover;
import io.pekkoraft.internal.placement.plan.Grouping;
import io.pekkoraft.internal.placement.plan.Grouping.Change;
import io.pekkoraft.internal.placement.plan.Grouping.Phase;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The rules by which one session of a writer takes part in a regrouping. A session has one {@link
 * GroupState}, and ends when it has committed another. So what a successor has to take over is
 * always read from the store, as after any change of leader.
 */
final class RegroupingRules {

  private static final Mutations COPIED =
      Mutations.builder().put(RegroupingKeys.COPIED, new byte[0]).build();

  /** Small pieces fill the batches better, and each batch costs the replicas a round. */
  private static final int PIECES_PER_BATCH = 8;

  private final int number;
  private final Fence claimed;
  private final WriterHandover handover;
  private final GroupState state;

  /** Includes the steps that are still in the pipeline. */
  private final Map<Integer, CopyPosition> positions;

  private Optional<Keep> keep;

  RegroupingRules(int number, Grouping grouping, Fence claimed, WriterHandover handover) {
    this.number = number;
    this.claimed = claimed;
    this.handover = handover;
    // An empty group must not pass for a store without events, unless the cluster began with it.
    var isOfFirstLayout = grouping.layoutOf(number).filter(it -> it.first() == 0).isPresent();
    this.state =
        handover
            .state()
            .orElse(new GroupState(isOfFirstLayout ? Kind.OPEN : Kind.FILLING, 0, 0, 0));
    this.positions = new TreeMap<>(handover.opening().positions());
    this.keep = handover.keep();
  }

  GroupState state() {
    return state;
  }

  /**
   * The steps that bring the group to the state that a table wants; empty if it has that state, or
   * the table is outdated. Without steps, the session only has to end.
   */
  Optional<List<Mutations>> transition(Grouping grouping) {
    if (state.kind() == Kind.FILLING && grouping.emptied().contains(number)) {
      return Optional.of(List.of(openStep(grouping.step())));
    } else if (state.kind() == Kind.FILLING) {
      return grouping
          .change()
          .filter(it -> it.phase() == Phase.SWITCHED && it.to().contains(number))
          .filter(this::hasCopied)
          .map(it -> opening(it, grouping.step()));
    }
    var mustBeSealed =
        grouping.change().filter(it -> it.from().contains(number)).isPresent()
            && !grouping.isIn(Phase.COPYING);
    var mayServe = grouping.layout().contains(number) && state.kind() == Kind.SEALED;
    if (grouping.step() <= state.step() || !mustBeSealed && !mayServe) {
      return Optional.empty();
    }
    return Optional.of(
        List.of(stepTo(state.as(mustBeSealed ? Kind.SEALED : Kind.OPEN, grouping.step()))));
  }

  /** False only if the recovery of a lost quorum has taken the end of the copy. */
  private boolean hasCopied(Change change) {
    return change.from().overlapping(change.to(), number).stream()
        .allMatch(source -> positionOf(source).seal() == change.seal());
  }

  private List<Mutations> opening(Change change, long step) {
    if (!positions.equals(handover.opening().positions())) {
      return List.of(); // The handover lacks what this session has copied.
    }
    var steps =
        new ArrayList<>(
            handover.opening().steps(change.from(), change.to(), number, change.floor()));
    steps.add(openStep(step));
    return steps;
  }

  private Mutations openStep(long step) {
    return stepTo(new GroupState(Kind.OPEN, step, claimed.lastBatch(), claimed.digest()));
  }

  /** Why a group without a {@link #transition} does not serve, although the table says so. */
  Optional<String> whyNeverOpens(Grouping grouping) {
    return state.kind() == Kind.FILLING && grouping.layout().contains(number)
        ? Optional.of(
            "Group "
                + PlacementTable.groupName(number)
                + " does not serve, because its leader lacks the end of the copy that has filled"
                + " it. If the group was recovered from this replica, it never will: restore a"
                + " backup.")
        : Optional.empty();
  }

  private static Mutations stepTo(GroupState next) {
    return Mutations.builder().put(RegroupingKeys.STATE, next.encode()).build();
  }

  // An old group.

  /** The step that has the replicas keep the batches after one. */
  Mutations keep(long afterBatch, long step) {
    keep = Optional.of(new Keep(afterBatch, step));
    return Mutations.builder().put(RegroupingKeys.KEEP, keep.get().encode()).build();
  }

  /** The step that releases the batches of a regrouping that was cancelled. */
  Optional<Mutations> release(Grouping grouping) {
    if (keep.isEmpty() || keep.get().step() >= grouping.step() || grouping.change().isPresent()) {
      return Optional.empty();
    }
    keep = Optional.empty();
    return Optional.of(Mutations.builder().delete(RegroupingKeys.KEEP).build());
  }

  /** A sealed session commits nothing, so the group ends where it was claimed. */
  Exported marked(Exported part) {
    var highest = Math.max(handover.lastOffset(), handover.ceiling());
    return state.kind() == Kind.SEALED
        ? part.sealedAt(state.step(), claimed.lastBatch(), highest)
        : part;
  }

  // A new group.

  CopyPosition positionOf(int source) {
    return positions.getOrDefault(source, CopyPosition.START);
  }

  /**
   * The steps that store a part of a copy; none unless it continues the group's position. Any
   * prefix of them may be all that is committed: the copy then continues from an earlier position,
   * and repeats each later change, with the deletions.
   */
  List<Mutations> store(Import part, int maxStepBytes) {
    var source = part.source();
    if (state.kind() != Kind.FILLING || !part.from().equals(positionOf(source))) {
      return List.of();
    }
    part.steps().forEach(step -> Mutations.parse(step.changes())); // Before any position changes.
    var steps = new ArrayList<Mutations>();
    for (var step : part.steps()) {
      if (step.changes().size() > 0) {
        new Mutations(step.changes())
            .dividedAt(maxStepBytes / PIECES_PER_BATCH)
            .forEach(piece -> steps.add(Mutations.builder().addAll(COPIED).addAll(piece).build()));
      }
      // A deposed leader exports the same end without its seal, on which the switch may rely.
      if (!step.to().equals(positionOf(source)) && !isOlderSeal(step.to(), positionOf(source))) {
        steps.add(moveStep(source, step.to()));
        positions.put(source, step.to());
      }
    }
    return steps;
  }

  /**
   * A position may name a row of another new group, whose deletion this group will never see. So it
   * is deleted before it is replaced, which makes the replicas erase it.
   */
  private Mutations moveStep(int source, CopyPosition next) {
    var step = Mutations.builder().addAll(COPIED);
    if (Regrouping.isInProjection(positionOf(source))) {
      step.delete(RegroupingKeys.position(source));
    }
    return step.put(RegroupingKeys.position(source), next.encode()).build();
  }

  private static boolean isOlderSeal(CopyPosition next, CopyPosition stored) {
    return next.seal() < stored.seal() && next.sealedAt(stored.seal()).equals(stored);
  }
}
