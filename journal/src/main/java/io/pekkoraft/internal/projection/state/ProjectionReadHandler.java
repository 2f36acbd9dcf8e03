package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.projection.state.ProjectionRequests.AwaitView;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadRowsWithoutQuorum;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowPage;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowSample;
import io.pekkoraft.internal.projection.state.ProjectionRequests.SampleRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.WaitReply;
import java.util.List;
import java.util.Optional;

/**
 * A visitor with one method for each kind of {@link ProjectionRequests.Read}. Each method returns
 * the response.
 *
 * <p>The other families of requests are dispatched with a {@code switch}. These reads use a visitor
 * because {@code LocalReadRule} takes a {@code Read<R>} and must return its result as an {@code R}.
 * The compiler does not infer {@code R} from the case of a {@code switch}, so a {@code switch}
 * would need an unchecked cast, whereas {@link ProjectionRequests.Read#answerBy} is fully
 * type-checked.
 */
public interface ProjectionReadHandler {
  ProjectionState readProjection(ReadProjection request);

  WaitReply awaitView(AwaitView request);

  List<SkipRecord> readSkips(ReadSkips request);

  RowPage readRows(ReadRows request);

  Optional<RowPage> readRowsWithoutQuorum(ReadRowsWithoutQuorum request);

  List<RowPage> scanRows(ScanRows request);

  RowSample sampleRows(SampleRows request);
}
