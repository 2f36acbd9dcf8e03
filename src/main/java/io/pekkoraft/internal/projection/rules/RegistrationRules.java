package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Registration;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RollBack;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Origin;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.projection.state.ViewState.Release;
import io.pekkoraft.internal.projection.state.ViewState.Table;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.schema.RequestDecision;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.Done;

/**
 * Decides whether an instance may start, and records the tables, indexes and version that its
 * release declares for the view. {@link InstanceRules} decides which events the instance reads.
 */
record RegistrationRules(StoredBuild build) {
  RequestDecision<Registration> register(Register request) {
    if (!build.is(request.buildNumber())) {
      return change -> new Registration(0, change.room()); // Its first commit is refused.
    }
    if (build.header().origin() == Origin.OUTDATED) {
      throw new SequenceConflict(
          "Projection "
              + build.name()
              + " can't continue, because its source was edited in the export that this store was"
              + " imported from. Run `pekko-raft ctl rebuild "
              + build.name()
              + "`.");
    }
    var state = build.state(Optional.empty());
    requireExactView(request, state);
    var instance = new InstanceRules(build.keys(), state).register(request);
    var rejections = new RejectionRules(build).begin(request.key(), request.sources());
    var newest = newestWith(request.release());
    var view = withTablesOf(request, state);
    return change -> {
      var registration = new Registration(change.nextOffset(), change.room());
      if (!build.header().exists()) {
        build.putHeader(build.servedHeader().withOrigin(Origin.CREATED), change);
      }
      instance.applyTo(change);
      rejections.applyTo(change);
      if (request.indexes().isPresent()) {
        var next = withIndexes(view, request.indexes().get(), registration.run());
        change.put(build.keys().view(), ProjectionRecords.encode(next.withNewest(newest)));
      }
      return registration;
    };
  }

  private static ViewState withIndexes(ViewState view, List<String> ids, long offset) {
    if (ids.stream().anyMatch(view.indexes()::hasFailed)) {
      return view.refilling(ids, offset); // The instance may have a corrected function.
    }
    // An index that the instance lacks stays complete until the instance writes a row.
    return view.indexes().complete().containsAll(ids) ? view : view.declaring(ids, offset);
  }

  /** Refuses other keys for a table, because neither release could read those of the other. */
  private ViewState withTablesOf(Register request, ProjectionState state) {
    var next = state.view().orElse(ViewState.EMPTY);
    var hasBegun =
        !next.tables().isEmpty() && state.offsets().stream().anyMatch(it -> it.value().isPresent());
    for (var table : request.tables()) {
      var known = next.table(table.name());
      if (known.isEmpty()) {
        next = next.with(new Table(table.name(), table.keyType(), hasBegun, 0, 0));
      } else if (!known.get().keyType().equals(table.keyType())) {
        throw new SequenceConflict(
            (table.name().isEmpty() ? "View " : "Table " + table.name() + " of view ")
                + build.name()
                + " has keys of the type "
                + known.get().keyType()
                + ", but this release declares "
                + table.keyType()
                + ". Declare a new table for the new keys, or run `pekko-raft ctl"
                + " rebuild "
                + build.name()
                + "` when all nodes have this release.");
      }
    }
    return next;
  }

  /** Refuses a release that the versions of the rows could not keep from doing harm. */
  private Release newestWith(Release own) {
    var newest = newestIn(build);
    if (own.equals(Release.NONE)) {
      return newest;
    }
    if (own.version() == newest.version() && !own.equals(newest)) {
      throw new SequenceConflict(
          "The rows of view "
              + build.name()
              + " have other fields or tables than in another release with version "
              + own.version()
              + ", so one release would drop the fields of the other. Declare the view in the"
              + " newer release with withVersion("
              + (own.version() + 1)
              + ").");
    }
    var served = newestIn(build.served());
    if (build.header().isOfRebuild() && own.version() < served.version()) {
      throw new SequenceConflict(
          "The rebuild of view "
              + build.name()
              + " waits for a release with version "
              + served.version()
              + ", but this node has version "
              + own.version()
              + ". If you have rolled back, run `pekko-raft ctl roll-back "
              + build.name()
              + "`.");
    }
    return own.version() > newest.version() ? own : newest;
  }

  private static Release newestIn(StoredBuild build) {
    return build.view().map(ViewState::newest).orElse(Release.NONE);
  }

  RequestDecision<Done> rollBack(RollBack request) {
    var views = new LinkedHashMap<ProjectionKeys, ViewState>();
    build.live().forEach(it -> it.view().ifPresent(view -> views.put(it.keys(), view)));
    views.values().removeIf(view -> view.newest().version() > request.version());
    return change -> {
      views.forEach(
          (at, view) ->
              change.put(at.view(), ProjectionRecords.encode(view.withNewest(Release.NONE))));
      return Done.done();
    };
  }

  private void requireExactView(Register request, ProjectionState state) {
    var hasView = request.indexes().isPresent();
    // Only an instance with a view takes part in the rebuild of one.
    var remedy =
        " Give the projection another name, or run `pekko-raft ctl rebuild "
            + build.name()
            + "` when all nodes have this version"
            + (hasView ? "." : ", and then again with --finish.");
    if (hasView ? state.view().isEmpty() && !state.offsets().isEmpty() : state.view().isPresent()) {
      throw new SequenceConflict(
          "Projection "
              + build.name()
              + " can't continue "
              + (hasView ? "with" : "without")
              + " a view, because the view would lack events before its offsets."
              + remedy);
    }
  }
}
