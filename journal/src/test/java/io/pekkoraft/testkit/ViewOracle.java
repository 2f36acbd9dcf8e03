package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Detail;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Scan;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.projection.state.ViewState;
import io.pekkoraft.internal.projection.view.RowCursor;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.ProjectionIds;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.Mutations.WriteMarker;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewQuery;
import io.pekkoraft.projection.ViewRow;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.persistence.query.Sequence;

/**
 * Checks the projections of a {@link ViewLoad} after each of their writes. The view and each
 * complete index must equal the result of applying the events up to the stored offsets, and the
 * write must follow those events in the store's global order of writes.
 *
 * <p>These checks also cover every possible restore, because a backup contains what was committed
 * at one instant, and the archive restores a prefix of the global order.
 */
final class ViewOracle {
  private static final String VIEW = Booking.VIEW.name();

  private final Hosts hosts;
  private final PayloadCodec codec;

  /** The committed keys of the projections, whichever group has them. */
  private final InMemoryEventGroup store =
      new InMemoryEventGroup(ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 1);

  /** By persistence id, of which each event has its own. */
  private final Map<String, Booking> sent = new HashMap<>();

  /** For each instance of the view, the committed events by their offsets. */
  private final List<TreeMap<Long, Booking>> events =
      Stream.generate(() -> new TreeMap<Long, Booking>()).limit(ViewLoad.INSTANCES).toList();

  /** The offsets of the events that the at-least-once handler has yet to process. */
  private final TreeSet<Long> unpublished = new TreeSet<>();

  private ProjectionState state = read(VIEW);
  private Runnable onNextCommit = () -> {};

  ViewOracle(Hosts hosts, PayloadCodec codec) {
    this.hosts = hosts;
    this.codec = codec;
    hosts.commitOracle().onWrite(this::follow);
  }

  void sent(String persistenceId, Booking event) {
    sent.put(persistenceId, event);
  }

  void published(long offset) {
    unpublished.remove(offset);
  }

  /** Runs an action when the view's offsets change next, before the writer can reply. */
  void onNextCommit(Runnable action) {
    onNextCommit = action;
  }

  private void follow(Mutations write, WriteMarker writeMarker) {
    var ofProjections = Mutations.builder();
    write.forEach(
        (key, value) -> {
          if (isOfProjection(key)) {
            ofProjections.put(key, value);
          } else if (key[0] == 'E') {
            addEvent(ByteBuffer.wrap(key).getLong(key.length - Long.BYTES), new RecordInput(value));
          }
        },
        key -> {
          if (isOfProjection(key)) {
            ofProjections.delete(key);
          }
        });
    if (ofProjections.size() == 0) {
      return;
    }
    store.write(ofProjections.build());
    if (Offsets.sliceOf(writeMarker.last()) == Slices.sliceOf(ProjectionIds.idOf(VIEW))) {
      viewChanged(writeMarker);
    } else {
      var published = read(ViewLoad.PUBLISHER.name());
      var offset = offsetIn(published, ViewLoad.PUBLISHER.key());
      unpublished.removeAll(skipsOf(published));
      assertThat(unpublished.headSet(offset, true))
          .as("unprocessed events before a stored offset")
          .isEmpty();
      requireAfter(offset, writeMarker);
    }
  }

  private static boolean isOfProjection(byte[] key) {
    return key[0] == 'j' || key[0] == 'w';
  }

  private void addEvent(long offset, RecordInput indexEntry) {
    var id = indexEntry.text();
    if (sent.containsKey(id)) {
      events.get(ViewLoad.instanceOf(id)).put(offset, sent.get(id));
      unpublished.add(offset);
    }
  }

  private void viewChanged(WriteMarker writeMarker) {
    var before = state;
    state = read(VIEW);
    var expected = expectedRows();
    assertThat(scan(Booking.VIEW.byKey())).as("the rows of the view").isEqualTo(expected);
    assertThat(view().rows()).as("the stored number of rows").isEqualTo(expected.size());
    for (var index : Booking.UPGRADED_VIEW.indexes()) {
      if (isComplete(index)) {
        assertThat(scan(Booking.UPGRADED_VIEW.by(index)))
            .as("the rows in the index %s", index)
            .isEqualTo(Booking.inOrderOf(index, expected));
      }
    }
    ViewLoad.instances().forEach(instance -> requireAfter(offsetOf(instance), writeMarker));
    if (!state.offsets().equals(before.offsets())) {
      onNextCommit.run();
      onNextCommit = () -> {};
    }
  }

  private static void requireAfter(long event, WriteMarker commit) {
    assertThat(commit.first())
        .as("the offset of a commit, which must follow its events")
        .isGreaterThan(event);
  }

  private ProjectionState read(String name) {
    return store.execute(new ReadProjection(name, Optional.empty(), /* mayBeStale= */ false));
  }

  private List<ViewRow<Long>> scan(ViewQuery<Long, ?> query) {
    var all = new Scan(RowCursor.of(query).range(), Detail.VALUES, Integer.MAX_VALUE);
    return store
        .execute(new ScanRows(VIEW, ProjectionRequests.SERVED, List.of(all)))
        .get(0)
        .rows()
        .stream()
        .map(row ->
            new ViewRow<>(
                RowKeys.keyInTable(row.key()), (Long) codec.decode(row.value().orElseThrow())))
        .toList();
  }

  private static StoredOffset storedIn(ProjectionState state, String key) {
    return state.offsets().stream()
        .filter(it -> it.key().equals(key))
        .findAny()
        .orElse(StoredOffset.initial(key, false));
  }

  private long offsetIn(ProjectionState state, String key) {
    return storedIn(state, key).value().map(it -> ((Sequence) codec.decode(it)).value()).orElse(0L);
  }

  private ViewState view() {
    return state.view().orElse(ViewState.EMPTY);
  }

  private long offsetOf(int instance) {
    return offsetIn(state, Integer.toString(instance));
  }

  /** The offsets of the events on a projection's list of skips. */
  private Set<Long> skipsOf(ProjectionState projection) {
    var skips = store.execute(new ReadSkips(projection.name(), projection.header().buildNumber()));
    for (var skip : skips) {
      assertThat(skip.number().orElseThrow())
          .as("a listed skip, which its stored offset must have passed")
          .isLessThanOrEqualTo(offsetIn(projection, skip.instance()));
    }
    return skips.stream().map(it -> it.number().orElseThrow()).collect(Collectors.toSet());
  }

  long skipped() {
    return state.skips().count();
  }

  /** Its offset; 0 if there is none. */
  long lastEventOf(int instance) {
    return events.get(instance).isEmpty() ? 0 : events.get(instance).lastKey();
  }

  /** The fold of the events up to the stored offsets, apart from those on the list of skips. */
  List<ViewRow<Long>> expectedRows() {
    var skipped = skipsOf(state);
    return Booking.fold(
        ViewLoad.instances()
            .boxed()
            .flatMap(it -> events.get(it).headMap(offsetOf(it), true).entrySet().stream())
            .filter(event -> !skipped.contains(event.getKey()))
            .map(Map.Entry::getValue));
  }

  /** In this generation. */
  long commitsOf(int instance) {
    return storedIn(state, Integer.toString(instance)).revision();
  }

  long buildNumber() {
    return state.header().buildNumber();
  }

  boolean isComplete(ViewIndex<Long, ?> index) {
    return view().indexes().complete().contains(index.id());
  }

  /** Whether the view has all events that are committed. */
  boolean hasCaughtUp() {
    return ViewLoad.instances().allMatch(it -> events.get(it).higherKey(offsetOf(it)) == null);
  }

  boolean hasPublishedAll() {
    return unpublished.isEmpty();
  }
}
