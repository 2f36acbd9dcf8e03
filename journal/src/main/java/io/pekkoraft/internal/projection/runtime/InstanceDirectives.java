package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a projection instance (the part of a projection that has one {@code
 * ProjectionId}) must restart or wait, based on the projection's stored state. {@link
 * InstanceActor} applies these rules to the state that it polls.
 *
 * <p>An operator does not send a command to an instance directly, because the instance may be
 * running on any node, or on none. The operator changes the stored state instead, for example by
 * pausing the projection, and each instance compares the new state with the state in which it
 * started. Such a change is called a <em>directive</em>.
 *
 * <p>A projection may fill a <em>view</em>, which is a set of tables in the event store. A
 * <em>rebuild</em> makes the projection process its source again from the beginning. A
 * <em>build</em> consists of the projection's offsets and the view's rows since the projection was
 * created or since a rebuild started. Dropping (removing) or rebuilding a projection leads to a
 * higher build number.
 */
final class InstanceDirectives {
  /**
   * The reason why an instance does not start a run (one execution of its stream and handler). An
   * {@link InstanceActor} that waits for such a reason does not contribute to the projection status
   * that operators see.
   */
  enum Wait {
    /**
     * The projection has been dropped, which removes its offsets and rows. A run would create the
     * projection again, and process all envelopes a second time.
     */
    DROPPED(
        "was dropped. When any of its instances starts again, all instances start from the"
            + " beginning."),
    /**
     * This actor has no build to work on. An instance that fills a view has two actors, so that it
     * can update the old and the new build independently during a rebuild. One actor takes the
     * builds with even numbers, and the other takes those with odd numbers (see {@link
     * BuildSelector}). Outside a rebuild there is only one build, so one of the actors waits.
     */
    OTHER_LANE("has an idle second actor, which is only needed during a rebuild."),
    /**
     * The build is frozen, which means that it accepts no more envelopes, so that the new build of
     * a rebuild can catch up with it and replace it. The commits of a run would be rejected.
     */
    FROZEN(
        "has stopped updating the view's old rows, so that the rebuild can catch up and replace"
            + " them.");

    /** The text that follows the id of the instance in the log message. */
    final String explanation;

    Wait(String explanation) {
      this.explanation = explanation;
    }
  }

  private InstanceDirectives() {}

  /**
   * Returns true if the state {@code now} shows a new directive since the instance last started.
   * The directives are a rebuild, a drop, an order to skip an event, a pause, a resume and a
   * rollback. The start of a view's rebuild does not count for the actor that keeps updating the
   * old build. A rollback lowers the stored version number of the view, so that an older release of
   * the application may write to the view again. A resume counts even if the instance is not
   * paused, so that an operator can restart a failed instance without waiting for its back-off
   * delay.
   *
   * <p>Some other changes also require a restart. For example, the method returns true if the
   * instance has taken over slices from another instance, or has lost slices that it was reading.
   *
   * @param begunIn the state in which the instance last started
   */
  static boolean requireRestart(ProjectionState begunIn, ProjectionState now, String key) {
    return buildNumberOf(now) > buildNumberOf(begunIn)
        || versionOf(now) < versionOf(begunIn)
        || pausedAt(now, key) > pausedAt(begunIn, key)
        || handedOverAt(now, key) > handedOverAt(begunIn, key)
        || hasNewOrderToSkip(begunIn, now, key);
  }

  /**
   * Returns the reason why the instance must not start a run now, or empty if it may start.
   *
   * @param first the first state that the instance read. If the projection had already been dropped
   *     in that state, the instance was started after the drop. That drop is then no reason to
   *     wait, because the instance is meant to create the projection again
   */
  static Optional<Wait> reasonToWait(
      ProjectionState first, ProjectionState now, String key, BuildSelector selector) {
    if (!now.header().exists() && buildNumberOf(now) > buildNumberOf(first)) {
      return Optional.of(Wait.DROPPED);
    } else if (!selector.follows(now)) {
      return Optional.of(Wait.OTHER_LANE);
    } else if (now.header().isFrozen()) {
      return Optional.of(Wait.FROZEN);
    }
    return Optional.empty();
  }

  /**
   * Returns true if the state {@code now} is missing a build that the instance has already seen, or
   * a pause, a resume or an offset that it has seen in the same build. This happens, for example,
   * if the state was read from a replica that is behind, or if a write has been lost.
   *
   * @param offsets the offsets that the instance has read or committed since it last started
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
