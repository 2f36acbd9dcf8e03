package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.state.ProjectionRequests;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Clear;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Outcome;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Scan;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Transaction;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.RowRange;
import io.pekkoraft.internal.projection.state.TestRows;
import io.pekkoraft.internal.projection.state.ViewState.Reservation;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that a view that is restored from the archive is consistent with the restored events, by
 * restoring to the offset of each write and to several instants. The test acts as the projection.
 * Its view counts the events by their sequence numbers, and has an index on the count.
 */
@FullTier
class ArchivedViewTest {
  private static final String VIEW = "counts";
  private static final String INSTANCE = "a";
  private static final String INDEX = "count:text";
  private static final int ROUNDS = 8;
  private static final int WIDE_ROWS = 20;

  private final ModelCluster cluster = new ModelCluster(100, new MemoryStore(), 3);
  private final Random random = new Random(1);

  /** The last offset of each write. */
  private final SortedSet<Long> writes = new TreeSet<>();

  @Test
  @DisplayName(
      "a restore to any offset or instant has the fold of the restored events up to the view's"
          + " offset, with skewed clocks, and across a rebuild")
  void eachCut() {
    cluster.members.forEach(it -> it.shift = Duration.ofMillis(-random.nextInt(20)));
    cluster.catchUp();
    var instants = new ArrayList<>(project());
    instants.addAll(project());
    cluster.run(new Clear(VIEW, 0, /* drops= */ false));
    instants.addAll(project());

    var offsets = writes.stream().map(RestorePoint::atOffset).map(this::restoreAndCheck);
    assertThat(offsets.distinct()).as("no offset, and that of each commit").hasSize(1 + 3 * ROUNDS);
    instants.stream().map(RestorePoint::at).forEach(this::restoreAndCheck);
  }

  /**
   * Lets commits share batches with later events. Returns instants amid them, which are archived.
   */
  private List<Instant> project() {
    var instants = new ArrayList<Instant>();
    var generation = cluster.run(readState()).header().buildNumber();
    cluster.run(new Register(VIEW, generation, INSTANCE, Optional.of(List.of(INDEX)), List.of()));
    for (var round = 0; round < ROUNDS; round++) {
      cluster.run(anyEvents());
      // Like a query by tag, it reads up to a watermark of all groups.
      var watermark = cluster.archiver().watermark(0).join();
      var commit = commitOf(eventsUpTo(watermark, cluster.data()));
      IntStream.range(0, 3).forEach(i -> cluster.submit(anyEvents()));
      var outcome = cluster.submit(commit);
      IntStream.range(0, 3).forEach(i -> cluster.submit(anyEvents()));
      for (var group : cluster.groups()) {
        while (group.commit()) {}
        group
            .log()
            .forEach(batch ->
                batch.writeMarkers().forEach(writeMarker -> writes.add(writeMarker.last())));
      }
      assertThat(outcome).isCompletedWithValue(Outcome.COMMITTED);
      cluster.pass(Duration.ofMillis(5));
      instants.add(cluster.now());
    }
    cluster.catchUp();
    return instants;
  }

  private EventRequest.Append anyEvents() {
    return ModelCluster.append("A|" + random.nextLong(), 1, 1 + random.nextInt(4));
  }

  private Commit commitOf(List<FeedPage.Entry> events) {
    var state = cluster.run(readState());
    var changes = new ArrayList<RowChange>();
    fold(events)
        .forEach((key, count) ->
            changes.add(
                new RowChange(
                    TestRows.key(key),
                    payload(count),
                    List.of(payload(count).orElseThrow().bytes()))));
    var last = events.get(events.size() - 1).offset();
    if (offsetIn(state).revision() == 2) {
      // They make the commit a large change, which a restore may cut at any of its writes.
      var wide = Optional.of(new Payload(1, "", Bytes.wrap(new byte[30_000])));
      IntStream.range(0, WIDE_ROWS)
          .forEach(it -> changes.add(new RowChange(RowKeys.of("wide", "" + it), wide, List.of())));
    }
    return new Commit(
        VIEW,
        state.header().buildNumber(),
        List.of(offsetIn(state).next(1, payload(last))),
        Optional.of(
            new Transaction(
                Optional.of(INSTANCE),
                List.of(INDEX),
                List.of(),
                changes,
                new Reservation(1, 0, 0, 0))));
  }

  /** Returns the view's offset. */
  private long restoreAndCheck(RestorePoint point) {
    var groups = cluster.restore(point);
    var own = groups.get(Slices.groupOf(ProjectionIds.idOf(VIEW), groups.size()));
    var wide = new Scan(RowRange.of("wide", false), Detail.COUNT, 100);
    var wideRows =
        own.execute(new ScanRows(VIEW, ProjectionRequests.SERVED, List.of(wide))).get(0).count();
    var stored = offsetIn(own.execute(readState()));
    assertThat(wideRows)
        .as("the rows of the large change at %s", point)
        .isEqualTo(stored.revision() > 2 ? WIDE_ROWS : 0);
    var offset = numberIn(stored.value());
    var events = eventsUpTo(offset, groups);
    assertThat(events)
        .as("the events up to the view's offset at %s", point)
        .isEqualTo(eventsUpTo(offset, cluster.data()));

    var expected = new ArrayList<>(fold(events).entrySet());
    assertThat(rows(own, Optional.empty())).as("the rows at %s", point).isEqualTo(expected);
    expected.sort(Map.Entry.comparingByValue());
    assertThat(rows(own, Optional.of(INDEX))).as("the index at %s", point).isEqualTo(expected);
    return offset;
  }

  private static List<FeedPage.Entry> eventsUpTo(long offset, List<InMemoryEventGroup> groups) {
    return ModelCluster.orderOf(groups).stream().filter(it -> it.offset() <= offset).toList();
  }

  private static SortedMap<String, Long> fold(List<FeedPage.Entry> events) {
    var counts = new TreeMap<String, Long>();
    events.forEach(event -> counts.merge("number-" + event.number(), 1L, Long::sum));
    return counts;
  }

  private static List<Map.Entry<String, Long>> rows(
      InMemoryEventGroup group, Optional<String> index) {
    return group.execute(TestRows.scan(VIEW, index, 100)).get(0).rows().stream()
        .filter(row -> RowKeys.tableOf(row.key()).equals(RowKeys.UNNAMED))
        .map(row -> Map.entry(RowKeys.keyInTable(row.key()), numberIn(row.value())))
        .toList();
  }

  private static ReadProjection readState() {
    return new ReadProjection(VIEW, Optional.empty(), /* mayBeStale= */ false);
  }

  private static StoredOffset offsetIn(ProjectionState state) {
    return state.offsets().stream().findAny().orElse(StoredOffset.initial(INSTANCE, false));
  }

  private static Optional<Payload> payload(long number) {
    return Optional.of(
        new Payload(1, "", Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(number).array())));
  }

  private static long numberIn(Optional<Payload> payload) {
    return payload.map(it -> it.bytes().buffer().getLong()).orElse(0L);
  }
}
