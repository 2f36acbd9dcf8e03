package io.pekkoraft.internal.projection.state;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Scan;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Creates event store requests that register, change and read a view, so that a test needs no
 * running projection. The requests that write address build 0, which is the view's set of offsets
 * and rows before any rebuild.
 */
public final class TestRows {
  public static final List<String> INDEXES = List.of("i");

  private TestRows() {}

  public static Register register(String view, List<String> indexes) {
    var source = new Feed(Feed.Kind.EVENTS_BY_TAG, "a");
    return new Register(view, 0, "k", Optional.of(indexes), List.of(source));
  }

  /** Changes rows without reading them, and moves no offset. */
  public static Commit commit(String view, RowChange... changes) {
    var transaction =
        new Transaction(
            Optional.empty(), INDEXES, List.of(), List.of(changes), new Reservation(0, 0, 0, 0));
    return new Commit(view, 0, List.of(), Optional.of(transaction));
  }

  /** Moves the offset of the instance that {@link #register} starts. */
  public static Commit processedTo(String view, long offset) {
    var value = Optional.of(SourcePositions.payloadOf(offset));
    var stored = new ProjectionState.StoredOffset("k", false, Commit.ANY_REVISION, 0, value);
    return new Commit(view, 0, List.of(stored), Optional.empty());
  }

  /** The stored key of a row in the unnamed table. */
  public static String key(String key) {
    return RowKeys.of(RowKeys.UNNAMED, key);
  }

  /** Reads the first rows of all tables, or of all indexes. */
  public static ScanRows scan(String view, Optional<String> index, int limit) {
    var all =
        new RowRange(
            RowKeys.UNNAMED,
            index,
            Bytes.EMPTY,
            Bytes.wrap(new byte[] {-1}),
            false,
            Optional.empty());
    return new ScanRows(
        view, ProjectionRequests.SERVED, List.of(new Scan(all, Detail.VALUES, limit)));
  }

  public static RowChange put(String key, String value, String... indexKeys) {
    return new RowChange(
        key(key),
        Optional.of(new Payload(20, "", utf8(value))),
        Stream.of(indexKeys).map(TestRows::utf8).toList());
  }

  public static RowChange delete(String key) {
    return new RowChange(key(key), Optional.empty(), List.of());
  }

  public static Bytes utf8(String text) {
    return Bytes.wrap(RecordOutput.utf8(text));
  }
}
