package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionReadHandler;
import io.pekkoraft.internal.projection.state.ProjectionRequests.AwaitView;
import io.pekkoraft.internal.projection.state.ProjectionRequests.PageSource;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRowsWithoutQuorum;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowPage;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowSample;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SampleRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WaitReply;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.projection.state.ViewState.Table;
import io.pekkoraft.internal.store.SequenceConflict;
import java.util.List;
import java.util.Optional;

/**
 * Answers the read requests for a projection's state, its skipped events (those that it has
 * deliberately not processed) and the rows of its view (the tables that the projection fills). The
 * data comes from the given build, which is one set of the projection's offsets and rows: see
 * {@link StoredBuild}.
 */
record ProjectionReadRules(StoredBuild build) implements ProjectionReadHandler {
  @Override
  public ProjectionState readProjection(ReadProjection request) {
    return build.state(request.key());
  }

  @Override
  public WaitReply awaitView(AwaitView request) {
    return WaitRules.answer(request, build);
  }

  @Override
  public List<SkipRecord> readSkips(ReadSkips request) {
    return build.is(request.inBuild())
        ? new SkipRules(build.keys(), build.store()).list()
        : List.of();
  }

  @Override
  public RowPage readRows(ReadRows request) {
    new RejectionRules(build).requireNoneForReader(request.inBuild());
    return new ViewRowReader(build.keys(), build.store())
        .read(request.keys(), sourceOf(RowKeys.tableOf(request.keys().get(0))));
  }

  @Override
  public Optional<RowPage> readRowsWithoutQuorum(ReadRowsWithoutQuorum request) {
    return LocalReadRule.answer(request.rows(), request.lastCommit(), build.store());
  }

  @Override
  public List<RowPage> scanRows(ScanRows request) {
    new RejectionRules(build).requireNoneForReader(request.inBuild());
    request.scans().forEach(it -> it.range().index().ifPresent(this::requireComplete));
    return new ViewRowReader(build.keys(), build.store()).scan(request.scans(), this::sourceOf);
  }

  @Override
  public RowSample sampleRows(SampleRows request) {
    var complete = build.view().orElse(ViewState.EMPTY).indexes().usable();
    return new RowSample(
        complete,
        new ViewRowReader(build.keys(), build.store())
            .sample(request.table(), request.isFromEnd()));
  }

  private PageSource sourceOf(String table) {
    var state = build.view().orElse(ViewState.EMPTY);
    return new PageSource(
        build.header().clearedIn(),
        state.largeChange().number(),
        state.table(table).map(Table::keyType));
  }

  private void requireComplete(String index) {
    var view = build.view().orElse(ViewState.EMPTY);
    if (view.indexes().hasFailed(index)) {
      throw new SequenceConflict(
          "Index "
              + index
              + " of view "
              + build.name()
              + " has failed, because its value can't be computed for "
              + view.indexes().failedRows().get(index)
              + " of the rows. `pekko-raft ctl projections "
              + build.name()
              + "` shows the cause. Deploy a release that corrects the index. The projection then"
              + " fills the index again.");
    } else if (!view.isComplete(index)) {
      throw new SequenceConflict(
          "Index "
              + index
              + " of view "
              + build.name()
              + " does not have all rows yet. The view's projection fills it"
              + " once all nodes that run the projection declare the index. Try again then.");
    }
  }
}
