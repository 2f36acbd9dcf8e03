package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Pause;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.RequestDecision;

/**
 * Pauses and resumes a whole projection or one of its instances (the part of the projection that
 * has one {@code ProjectionId}). A view (a set of tables that a projection fills) can be rebuilt by
 * processing all events again. During such a rebuild, pausing an instance affects both the served
 * build (the offsets and rows that readers use) and the build that the rebuild is filling.
 */
record PauseRules(StoredBuild build) {
  RequestDecision<Boolean> setPaused(SetPaused request) {
    var state = build.state(request.key());
    var before = state.pauseOf(request.key());
    return change -> {
      // Do nothing if another pause or resume has replaced the pause state that the caller has
      // read.
      if (before.at() != request.basedOn()) {
        return before.isPaused();
      }
      var pause = new Pause(request.isPaused(), change.nextOffset());
      request
          .key()
          .ifPresentOrElse(
              key -> state.live().forEach(it -> pauseInstance(it, key, pause, change)),
              () -> build.putHeader(build.servedHeader().withPause(pause), change));
      return pause.isPaused();
    };
  }

  private void pauseInstance(
      ProjectionState state, String key, Pause pause, MutationBuilder change) {
    change.put(
        new ProjectionKeys(state.name(), state.header().buildNumber()).instance(key),
        ProjectionRecords.encode(state.instanceOrNew(key).withPause(pause)));
  }
}
