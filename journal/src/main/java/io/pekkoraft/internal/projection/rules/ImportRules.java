package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ImportProjection;
import io.pekkoraft.internal.store.schema.RequestDecision;
import org.apache.pekko.Done;

/**
 * Handles the request that imports a projection from an export file. The request stores the
 * projection's state, such as its offsets, and does nothing if the projection already exists. The
 * rows of the projection's view (the tables that it fills) are imported afterward, by separate
 * requests.
 */
record ImportRules(StoredBuild build) {
  RequestDecision<Done> importProjection(ImportProjection request) {
    var state = request.state();
    var header = build.header();
    var keys = build.keys();
    return change -> {
      if (!header.exists() && state.header().buildNumber() == header.buildNumber()) {
        build.putHeader(
            build
                .servedHeader()
                .withOrigin(state.header().origin())
                .withPause(state.header().pause()),
            change);
        state.view().ifPresent(view -> change.put(keys.view(), ProjectionRecords.encode(view)));
        state
            .instances()
            .forEach(it -> change.put(keys.instance(it.key()), ProjectionRecords.encode(it)));
        if (!state.gap().equals(ProjectionGap.NONE)) {
          change.put(keys.gap(), ProjectionRecords.encode(state.gap()));
        }
        if (!state.gap().rejections().isEmpty()) {
          var rejections = ProjectionRecords.encodeRejections(state.gap().rejections());
          change.put(keys.rejections(), rejections);
        }
        if (!state.formerSources().isEmpty()) {
          change.put(keys.formerSources(), ProjectionRecords.encodeFeeds(state.formerSources()));
        }
        if (state.skips().hasUnlisted()) {
          change.put(keys.skips(), ProjectionRecords.encode(state.skips()));
        }
        for (var offset : state.offsets()) {
          change.put(
              keys.offset(offset.key(), offset.isOfPartition()), ProjectionRecords.encode(offset));
        }
      }
      return Done.done();
    };
  }
}
