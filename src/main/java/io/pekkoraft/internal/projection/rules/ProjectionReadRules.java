package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.ProjectionRequestHandler;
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
import io.pekkoraft.internal.projection.state.Skip;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.projection.state.ViewState.Table;
import io.pekkoraft.internal.store.SequenceConflict;
import java.util.List;
import java.util.Optional;

/** Answers the reads of a projection's state, skipped events and rows. */
record ProjectionReadRules(StoredGeneration generation) implements ProjectionRequestHandler.OfRead {
  @Override
  public ProjectionState readProjection(ReadProjection request) {
    return generation.state(request.key());
  }

  @Override
  public WaitReply awaitView(AwaitView request) {
    return WaitRules.answer(request, generation);
  }

  @Override
  public List<Skip> readSkips(ReadSkips request) {
    return generation.is(request.inGeneration())
        ? new SkipRules(generation.keys(), generation.store()).list()
        : List.of();
  }

  @Override
  public RowPage readRows(ReadRows request) {
    new RejectionRules(generation).requireNoneForReader(request.inGeneration());
    return new Rows(generation.keys(), generation.store())
        .read(request.keys(), sourceOf(RowKeys.tableOf(request.keys().get(0))));
  }

  @Override
  public Optional<RowPage> readRowsWithoutQuorum(ReadRowsWithoutQuorum request) {
    return LocalReadRule.answer(request.rows(), request.lastCommit(), generation.store());
  }

  @Override
  public List<RowPage> scanRows(ScanRows request) {
    new RejectionRules(generation).requireNoneForReader(request.inGeneration());
    request.scans().forEach(it -> it.range().index().ifPresent(this::requireComplete));
    return new Rows(generation.keys(), generation.store()).scan(request.scans(), this::sourceOf);
  }

  @Override
  public RowSample sampleRows(SampleRows request) {
    var complete = generation.view().orElse(ViewState.EMPTY).indexes().usable();
    return new RowSample(
        complete,
        new Rows(generation.keys(), generation.store())
            .sample(request.table(), request.isFromEnd()));
  }

  private PageSource sourceOf(String table) {
    var state = generation.view().orElse(ViewState.EMPTY);
    return new PageSource(
        generation.header().clearedIn(),
        state.largeChange().number(),
        state.table(table).map(Table::keyType));
  }

  private void requireComplete(String index) {
    var view = generation.view().orElse(ViewState.EMPTY);
    if (view.indexes().hasFailed(index)) {
      throw new SequenceConflict(
          "Index "
              + index
              + " of view "
              + generation.name()
              + " has failed, because its value can't be computed for "
              + view.indexes().failedRows().get(index)
              + " of the rows. `pekko-raft ctl projections "
              + generation.name()
              + "` shows the cause. Deploy a release that corrects the index, which fills it"
              + " again.");
    } else if (!view.isComplete(index)) {
      throw new SequenceConflict(
          "Index "
              + index
              + " of view "
              + generation.name()
              + " does not have all rows yet. The view's projection fills it"
              + " once all nodes that run the projection declare the index. Try again then.");
    }
  }
}
