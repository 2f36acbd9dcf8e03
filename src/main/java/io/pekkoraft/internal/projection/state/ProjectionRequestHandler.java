package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.projection.state.ProjectionRequests.AwaitView;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Backfill;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeConsent;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ClaimSlices;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.FixStart;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ImportProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.OrderSkip;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRowsWithoutQuorum;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordRejection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RetireInstance;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RollBack;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowPage;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowSample;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SampleRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WaitReply;
import java.util.List;
import java.util.Optional;

/**
 * The visitor interfaces for the {@link ProjectionRequests} that read or change one projection. The
 * interfaces let the compiler check that every kind of these requests is handled. A new kind of
 * request also needs a serialization format in {@code ProjectionRequestFormat}, and {@code
 * RequestFormatTest} fails until that format exists.
 */
public final class ProjectionRequestHandler {
  private ProjectionRequestHandler() {}

  /** A visitor with one method for each kind of {@link ProjectionRequests.Write}. */
  public interface OfWrite<T> {
    T register(Register request);

    T claimSlices(ClaimSlices request);

    T retireInstance(RetireInstance request);

    T commit(Commit request);

    T orderSkip(OrderSkip request);

    T recordGap(RecordGap request);

    T fixStart(FixStart request);

    T recordRejection(RecordRejection request);

    T changeConsent(ChangeConsent request);

    T backfill(Backfill request);

    T setPaused(SetPaused request);

    T changeRebuild(ChangeRebuild request);

    T rollBack(RollBack request);

    T clear(Clear request);

    T importProjection(ImportProjection request);
  }

  /**
   * A visitor with one method for each kind of {@link ProjectionRequests.Read}. Each method returns
   * the response.
   */
  public interface OfRead {
    ProjectionState readProjection(ReadProjection request);

    WaitReply awaitView(AwaitView request);

    List<SkipRecord> readSkips(ReadSkips request);

    RowPage readRows(ReadRows request);

    Optional<RowPage> readRowsWithoutQuorum(ReadRowsWithoutQuorum request);

    List<RowPage> scanRows(ScanRows request);

    RowSample sampleRows(SampleRows request);
  }
}
