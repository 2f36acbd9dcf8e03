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
 * Handles the registration with which a projection instance starts. It decides whether the instance
 * may start, and records how the instance's <em>release</em> (the deployed code of the application)
 * declares the view. {@link InstanceRules} decides which events the instance reads.
 *
 * <p>The <em>view</em> is the set of tables that the projection fills, if any. A release declares
 * the view's tables, its indexes and a <em>view version</em>. That version is a number that the
 * application increases when it changes the tables or the fields of their rows. A release counts as
 * newer if it declares a higher view version.
 *
 * <p>A <em>build</em> consists of a projection's offsets and the rows of its view. A
 * <em>rebuild</em> starts a new build, which processes all events again. Readers see the rows of
 * the old build until the rebuild has finished.
 *
 * <p>During a rolling update, different releases write to the same view. A release is rejected if
 * this class finds that it could damage the view, for example because it declares a different key
 * type for an existing table. This class also handles an operator's rollback, which allows an older
 * release to overwrite the rows of a newer release.
 */
record RegistrationRules(StoredBuild build) {
  RequestDecision<Registration> register(Register request) {
    if (!build.is(request.buildNumber())) {
      // The build that the request names has been discarded, for example by a rebuild. Record
      // nothing and report no error, because the instance finds that out later.
      return change -> new Registration(0, change.room());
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
    requireNamespaceOfServedBuild(request);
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

  /** Readers check a view's namespace only once, so a rebuild must not change it. */
  private void requireNamespaceOfServedBuild(Register request) {
    if (build.header().isOfRebuild() && !request.sources().isEmpty()) {
      var served = StoredBuild.stateOf(build.name(), build.store()).instances();
      if (served.stream().anyMatch(it -> InstanceRules.isOfOtherNamespace(it, request))) {
        throw new SequenceConflict(
            "View "
                + build.name()
                + " is filled from another namespace than that of this instance. Give the views of"
                + " each namespace their own names.");
      }
    }
  }

  private static ViewState withIndexes(ViewState view, List<String> ids, long offset) {
    if (ids.stream().anyMatch(view.indexes()::hasFailed)) {
      // An index has failed, which means that its value could not be computed for some rows.
      // Compute it again for all rows, because this release may have corrected the index function.
      return view.refilling(ids, offset);
    }
    // An index is complete if it covers all rows. If this instance declares an index that is not
    // recorded as complete, store this instance's list of indexes, so that they are computed for
    // the existing rows. Otherwise keep the stored list. An index that only another release
    // declares then stays complete until this instance writes a row.
    return view.indexes().complete().containsAll(ids) ? view : view.declaring(ids, offset);
  }

  /**
   * Returns the state of the view with the tables of the request added. Rejects the request if it
   * declares a different key type for an existing table, because neither release could read the
   * keys of the other.
   */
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

  /**
   * Returns the release to record as the newest release of the view, given the release of the
   * registering instance.
   *
   * <p>Each row records the view version that wrote it, and {@link CommitRules} rejects a commit in
   * which an older release would overwrite a newer row. That check misses two cases, so this method
   * rejects the registration in them:
   *
   * <ul>
   *   <li>The release declares the same view version as the newest release, but different tables or
   *       different fields of their rows.
   *   <li>The instance takes part in a rebuild, and its release declares a lower view version than
   *       the newest release of the old build. The rebuild would replace newer rows with older
   *       ones.
   * </ul>
   */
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
              + " waits for a release with view version "
              + served.version()
              + ", but this node declares view version "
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
      views.forEach((at, view) ->
          change.put(at.view(), ProjectionRecords.encode(view.withNewest(Release.NONE))));
      return Done.done();
    };
  }

  private void requireExactView(Register request, ProjectionState state) {
    var hasView = request.indexes().isPresent();
    // An instance must not add a view to a projection that already has offsets, nor run without the
    // view that the projection has. In both cases, the view would lack events. The remedy is a
    // rebuild. If this instance declares no view, the operator must also end the rebuild with
    // --finish. Only instances with a view take part in the rebuild of a view, so the rebuild would
    // not finish by itself.
    var remedy =
        " Give the projection another name, or run `pekko-raft ctl rebuild "
            + build.name()
            + "` when all nodes have this release"
            + (hasView ? "." : ", and then again with --finish.");
    if (hasView ? state.view().isEmpty() && !state.offsets().isEmpty() : state.view().isPresent()) {
      throw new SequenceConflict(
          "Projection "
              + build.name()
              + " can't continue "
              + (hasView ? "with" : "without")
              + " a view, because the projection's offsets would then include events that were"
              + " never applied to the view."
              + remedy);
    }
  }
}
