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
 * Decides what the writer of one group commits during a regrouping, which {@code Regrouper}
 * explains.
 *
 * <p>A persistence id must never be writable in its old and its new group at once. Commands to seal
 * and to open could be lost, or arrive late. So the writer compares the group's stored {@link
 * GroupState} with the placement table of its node, and commits the difference:
 *
 * <pre>
 * old group   OPEN    ─▶ SEALED   the table is SEALING or SWITCHED
 *             SEALED  ─▶ OPEN     a newer table is COPYING again, or has cancelled
 * new group   FILLING ─▶ OPEN     the table is SWITCHED, and the group has the whole copy
 * </pre>
 *
 * <p>An instance belongs to one session of the writer, which ends when it has committed another
 * state. The next session reads that state from the store, as after any change of leader. The
 * methods only return changes, which the caller must commit in their order.
 */
final class RegroupingRules {
  /** Marks a batch as copied data, which the archive already has from the old group. */
  private static final Mutations COPIED =
      Mutations.builder().put(RegroupingKeys.COPIED, new byte[0]).build();

  /** Small pieces fill the batches better, and each batch costs the replicas a round. */
  private static final int PIECES_PER_BATCH = 8;

  private final int groupNumber;

  /** Names the group's last batch when this session began. */
  private final Fence fenceAtStart;

  /** What the session has read from the store when it began. It is not updated. */
  private final WriterHandover handover;

  private final GroupState state;

  /**
   * In a new group: how far each old group is copied, including changes that are not committed yet.
   */
  private final Map<Integer, CopyPosition> positions;

  /** In an old group: which batches its replicas keep for the copy. */
  private Optional<Keep> keep;

  RegroupingRules(int groupNumber, Grouping grouping, Fence fenceAtStart, WriterHandover handover) {
    this.groupNumber = groupNumber;
    this.fenceAtStart = fenceAtStart;
    this.handover = handover;
    // An empty group must not pass for a store without events, unless the cluster began with it.
    var initial = grouping.layoutOf(groupNumber).map(Kind::firstIn).orElse(Kind.FILLING);
    this.state = handover.state().orElse(new GroupState(initial, 0, 0, 0));
    this.positions = new TreeMap<>(handover.opening().positions());
    this.keep = handover.keep();
  }

  GroupState state() {
    return state;
  }

  /**
   * The changes that bring the group to the state that a table asks for. The result is absent if
   * the group has that state, or the table is outdated. An empty list means that the session only
   * has to end.
   */
  Optional<List<Mutations>> transition(Grouping grouping) {
    if (state.kind() == Kind.FILLING && grouping.emptied().contains(groupNumber)) {
      return Optional.of(List.of(putOpenState(grouping.step())));
    } else if (state.kind() == Kind.FILLING) {
      return grouping
          .change()
          .filter(it -> it.phase() == Phase.SWITCHED && it.to().contains(groupNumber))
          .filter(this::hasCopied)
          .map(it -> opening(it, grouping.step()));
    }
    var mustBeSealed =
        grouping.change().filter(it -> it.from().contains(groupNumber)).isPresent()
            && !grouping.isIn(Phase.COPYING);
    var mayServe = grouping.layout().contains(groupNumber) && state.kind() == Kind.SEALED;
    if (grouping.step() <= state.step() || !mustBeSealed && !mayServe) {
      return Optional.empty();
    }
    return Optional.of(
        List.of(putState(state.as(mustBeSealed ? Kind.SEALED : Kind.OPEN, grouping.step()))));
  }

  /**
   * Whether this new group has its old groups up to their seal. After the switch, that is false
   * only if the recovery of a lost quorum has continued from a replica that was behind.
   */
  private boolean hasCopied(Change change) {
    return change.from().overlapping(change.to(), groupNumber).stream()
        .allMatch(source -> positionOf(source).seal() == change.seal());
  }

  private List<Mutations> opening(Change change, long step) {
    if (!positions.equals(handover.opening().positions())) {
      return List.of(); // The next session reads what this one has copied, and opens.
    }
    var changes =
        new ArrayList<>(
            handover.opening().steps(change.from(), change.to(), groupNumber, change.floor()));
    changes.add(putOpenState(step));
    return changes;
  }

  private Mutations putOpenState(long step) {
    return putState(
        new GroupState(Kind.OPEN, step, fenceAtStart.lastBatch(), fenceAtStart.digest()));
  }

  /** Why a group without a {@link #transition} does not serve, although the table says so. */
  Optional<String> whyNeverOpens(Grouping grouping) {
    return state.kind() == Kind.FILLING && grouping.layout().contains(groupNumber)
        ? Optional.of(
            "Group "
                + PlacementTable.groupName(groupNumber)
                + " does not serve, because its leader lacks the end of the copy that has filled"
                + " it. If the group was recovered from this replica, it never will: restore a"
                + " backup.")
        : Optional.empty();
  }

  private static Mutations putState(GroupState next) {
    return Mutations.builder().put(RegroupingKeys.STATE, next.encode()).build();
  }

  // An old group.

  /** The change that has the replicas keep all batches after {@code afterBatch} for the copy. */
  Mutations keep(long afterBatch, long step) {
    keep = Optional.of(new Keep(afterBatch, step));
    return Mutations.builder().put(RegroupingKeys.KEEP, keep.get().encode()).build();
  }

  /** The change that releases the kept batches, if their regrouping was cancelled. */
  Optional<Mutations> release(Grouping grouping) {
    if (keep.isEmpty() || keep.get().step() >= grouping.step() || grouping.change().isPresent()) {
      return Optional.empty();
    }
    keep = Optional.empty();
    return Optional.of(Mutations.builder().delete(RegroupingKeys.KEEP).build());
  }

  /**
   * Marks a part of the copy as the final one, if the group is sealed and the part reaches its end.
   * A sealed session commits nothing, so that end is where the session began.
   */
  Exported marked(Exported part) {
    var highest = Math.max(handover.lastOffset(), handover.ceiling());
    return state.kind() == Kind.SEALED
        ? part.sealedAt(state.step(), fenceAtStart.lastBatch(), highest)
        : part;
  }

  // A new group.

  CopyPosition positionOf(int source) {
    return positions.getOrDefault(source, CopyPosition.START);
  }

  /**
   * The changes that store a part of a copy; none unless it continues the group's position. A crash
   * may commit only the first few. That is safe: the copy then continues from an earlier position,
   * and repeats each later change, including the deletions.
   */
  List<Mutations> store(Import part, int maxStepBytes) {
    var source = part.source();
    if (state.kind() != Kind.FILLING || !part.from().equals(positionOf(source))) {
      return List.of();
    }
    part.steps().forEach(step -> Mutations.parse(step.changes())); // Before any position changes.
    var changes = new ArrayList<Mutations>();
    for (var step : part.steps()) {
      if (step.changes().size() > 0) {
        new Mutations(step.changes())
            .dividedAt(maxStepBytes / PIECES_PER_BATCH)
            .forEach(
                piece -> changes.add(Mutations.builder().addAll(COPIED).addAll(piece).build()));
      }
      // A deposed leader exports the same end without its seal, on which the switch may rely.
      if (!step.to().equals(positionOf(source)) && !isOlderSeal(step.to(), positionOf(source))) {
        changes.add(putPosition(source, step.to()));
        positions.put(source, step.to());
      }
    }
    return changes;
  }

  /**
   * Stores a new position. The old one may contain the key of a view's row, such as an e-mail
   * address, whose deletion only another new group will see. So it is deleted before it is
   * replaced, because only a deletion makes the replicas erase it from their files.
   */
  private Mutations putPosition(int source, CopyPosition next) {
    var changes = Mutations.builder().addAll(COPIED);
    if (Regrouping.isInProjection(positionOf(source))) {
      changes.delete(RegroupingKeys.position(source));
    }
    return changes.put(RegroupingKeys.position(source), next.encode()).build();
  }

  private static boolean isOlderSeal(CopyPosition next, CopyPosition stored) {
    return next.seal() < stored.seal() && next.sealedAt(stored.seal()).equals(stored);
  }
}
