package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import java.util.List;
import java.util.Optional;

/**
 * Decides what the stored state of a projection asks of an instance. An operator does not address
 * an instance, which may be on any node or on none. The operator changes the stored state, and each
 * instance compares that state with an earlier one.
 */
final class InstanceDirectives {
  /** Why an instance begins no run. It is then absent from the status of its node. */
  enum Wait {
    /** A run would create the projection again, and process all envelopes a second time. */
    DROPPED("was dropped. When any of its instances starts again, all begin anew."),
    /** The other actor of the instance follows the only live generation. */
    OTHER_LANE("waits for a rebuild."),
    /** Its commits would be refused. */
    FROZEN("leaves the old rows as they are, until the rebuild ends.");

    /** For the log, after the id of the instance. */
    final String explanation;

    Wait(String explanation) {
      this.explanation = explanation;
    }
  }

  private InstanceDirectives() {}

  /**
   * Whether an order has arrived since the instance last began: a rebuild, a rollback, a drop, a
   * skip, a pause or a resumption. Resuming an instance that is not paused is an order too, which
   * ends its back-off. So is a handover of slices, to the instance or from it.
   */
  static boolean requireRestart(ProjectionState begunIn, ProjectionState now, String key) {
    return buildNumberOf(now) > buildNumberOf(begunIn)
        || versionOf(now) < versionOf(begunIn)
        || pausedAt(now, key) > pausedAt(begunIn, key)
        || handedOverAt(now, key) > handedOverAt(begunIn, key)
        || hasNewOrderToSkip(begunIn, now, key);
  }

  /**
   * @param first the first state that the instance has read. An instance that was started after a
   *     drop is meant to create the projection again
   */
  static Optional<Wait> reasonToWait(
      ProjectionState first, ProjectionState now, String key, BuildSelector lane) {
    if (!now.header().exists() && buildNumberOf(now) > buildNumberOf(first)) {
      return Optional.of(Wait.DROPPED);
    } else if (!lane.follows(now)) {
      return Optional.of(Wait.OTHER_LANE);
    } else if (now.header().isFrozen()) {
      return Optional.of(Wait.FROZEN);
    }
    return Optional.empty();
  }

  /**
   * Whether a state lacks a write that the instance knows of.
   *
   * @param offsets that the instance has read or committed since it began
   */
  static boolean lacksWrites(
      ProjectionState begunIn, List<StoredOffset> offsets, ProjectionState now, String key) {
    if (buildNumberOf(now) != buildNumberOf(begunIn)) {
      return buildNumberOf(now) < buildNumberOf(begunIn);
    }
    return pausedAt(now, key) < pausedAt(begunIn, key)
        || !offsets.stream().allMatch(now::hasReached);
  }

  private static boolean hasNewOrderToSkip(
      ProjectionState begunIn, ProjectionState now, String key) {
    var order = now.skips().orderOf(key);
    return order.isPresent() && !order.equals(begunIn.skips().orderOf(key));
  }

  private static long buildNumberOf(ProjectionState state) {
    return state.header().buildNumber();
  }

  private static int versionOf(ProjectionState state) {
    return state.view().map(view -> view.newest().version()).orElse(0);
  }

  private static long handedOverAt(ProjectionState state, String key) {
    return state.instanceOrNew(key).ownership().changedAt();
  }

  private static long pausedAt(ProjectionState state, String key) {
    return state.pauseOf(Optional.of(key)).at();
  }
}
