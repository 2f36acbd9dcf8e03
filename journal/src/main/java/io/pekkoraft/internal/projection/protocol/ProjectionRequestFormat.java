package io.pekkoraft.internal.projection.protocol;

import static io.pekkoraft.internal.store.client.RequestFormat.DONE;

import io.pekkoraft.internal.projection.state.ProjectionRequests.AwaitView;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Backfill;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeConsent;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ClaimSlices;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.FixStart;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ImportProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ListProjections;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ListUnswept;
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
import io.pekkoraft.internal.projection.state.ProjectionRequests.SampleRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.store.client.RequestFormat;
import io.pekkoraft.internal.store.client.RequestFormat.Format;

/**
 * The wire format of the requests for projections and views (the tables that projections fill in
 * the event store), and of their results.
 */
public final class ProjectionRequestFormat {
  /**
   * The format of the projection requests and of the event store's own requests. A test fails if a
   * request type is missing from this format.
   */
  public static final RequestFormat FORMAT =
      RequestFormat.builder()
          .attachment(Transaction.class, RowFormat::writeTransaction, RowFormat::readTransaction)
          .add("register-projection/3", Register.class)
          .add("claim-slices/1", ClaimSlices.class, DONE)
          .add("retire-instance/1", RetireInstance.class)
          .add("commit-projection/4", Commit.class)
          .add("backfill-indexes/1", Backfill.class)
          .add("pause-projection/1", SetPaused.class)
          .add("rebuild-view/2", ChangeRebuild.class)
          .add("roll-back-view/1", RollBack.class, DONE)
          .add("clear-projection/1", Clear.class, DONE)
          .add("read-projection/4", ReadProjection.class)
          .add("await-view/1", AwaitView.class)
          .add("list-projections/4", ListProjections.class)
          .add("record-gap/1", RecordGap.class, DONE)
          .add("fix-start/1", FixStart.class, DONE)
          .add("record-rejection/1", RecordRejection.class, DONE)
          .add("list-unswept/1", ListUnswept.class)
          .add("change-consent/1", ChangeConsent.class, DONE)
          .add(
              "read-rows/2",
              ReadRows.class,
              new Format<>(RowFormat::writePage, RowFormat::readPage))
          .add(
              "read-rows-without-quorum/1",
              ReadRowsWithoutQuorum.class,
              new Format<>(
                  (out, page) -> out.optional(page, RowFormat::writePage),
                  in -> in.optional(RowFormat::readPage)))
          .add("order-skip/1", OrderSkip.class)
          .add("read-skips/2", ReadSkips.class)
          .add(
              "scan-rows/2",
              ScanRows.class,
              new Format<>(RowFormat::writeScans, RowFormat::readScans),
              new Format<>(
                  (out, pages) -> out.list(pages, RowFormat::writePage),
                  in -> in.list(RowFormat::readPage)))
          .add("sample-rows/2", SampleRows.class)
          .add("import-projection/4", ImportProjection.class, DONE)
          .build();

  private ProjectionRequestFormat() {}
}
