package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.testkit.Ledger.Ref;
import io.pekkoraft.testkit.LedgerHistory.Event;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Checks the view of a {@link LedgerLoad} after each write to the store. The rules apply to each
 * build of the view, that is, to the rows and offsets since the view was created or since a rebuild
 * started. An event is "removed" when the keys of the deleted event are gone from the store.
 *
 * <ul>
 *   <li>A row contains the events of its entity once and in order. The row may omit an event only
 *       if that event is on the list of skipped events or has already been removed.
 *   <li>A deleted event is removed only after every build has processed it, unless the store is
 *       allowed to stop waiting, for example because the time limit has passed.
 *   <li>A build receives no event of an entity that was deleted before the build started.
 *   <li>Readers switch to a new build only when it contains every event of the old build that it
 *       can still receive.
 *   <li>The first release of the application never drops data that the second release has written.
 *   <li>In the store's global order of writes, a projection's commit follows the events that it
 *       covers, and a removal follows the commits that it waited for. A restore yields a prefix of
 *       that order, so restored data also obeys these rules.
 * </ul>
 */
final class LedgerOracle {
  private final LedgerHistory history;
  private final PublisherOracle publisher;
  private final PayloadCodec codec;
  private final Predicate<Ref> isBad;

  /** The committed keys of the projections, which say what is served and what is skipped. */
  private final InMemoryEventGroup store =
      new InMemoryEventGroup(ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 1);

  private final TreeMap<Long, Build> builds = new TreeMap<>();
  private List<Build> live = List.of();

  /** The generation of each row that is on the disks, by its key there. */
  private final Map<Bytes, Build> storedRows = new HashMap<>();

  /** The rows that one fill of the view has given. */
  final class Build {
    final long number;
    final Duration began = history.now();
    final Map<String, Ledger> rows = new TreeMap<>();

    /** The events that it has applied or skipped, each with the offset of that write. */
    final Map<Event, Long> handled = new HashMap<>();

    final Set<Event> skipped = new HashSet<>();

    /** The events that were removed before it had handled them. A stream may still have them. */
    final Set<Event> endangered = new LinkedHashSet<>();

    /** The events of the entities that were deleted before its start. */
    final Set<Event> ignored = new HashSet<>();

    /** Whether an endangered event was removed after it had begun. */
    boolean mayHaveMissed;

    /** Whether a row has passed such an event. */
    boolean hasHole;

    Build(long number) {
      this.number = number;
      history.all().filter(it -> it.isRemoved).forEach(endangered::add);
    }

    /** The start of its source has been fixed, so all deletions up to it are committed. */
    private void startAt(long start) {
      history
          .all()
          .filter(it -> 0 < it.entityDeletedAt && it.entityDeletedAt <= start)
          .forEach(ignored::add);
    }

    private void put(String key, Ledger row, long offset) {
      var before = rows.getOrDefault(key, Ledger.EMPTY);
      rows.put(key, row);
      if (key.equals(Ledger.TOTAL)) {
        return;
      }
      require(
          startsWith(row.numbers(), before.numbers())
              && startsWith(row.audited(), before.audited()),
          "has dropped a part of the row %s: %s became %s",
          key,
          before,
          row);
      assertThat(row.numbers()).as("the row %s of %s", key, this).isSorted();
      for (var number : row.numbers().subList(before.numbers().size(), row.numbers().size())) {
        handle(history.get(new Ref(key, number)), offset);
      }
    }

    private static boolean startsWith(List<Long> list, List<Long> prefix) {
      return list.size() >= prefix.size() && list.subList(0, prefix.size()).equals(prefix);
    }

    private void handle(Event event, long offset) {
      require(!ignored.contains(event), "has got %s, whose entity it must ignore", event);
      require(handled.put(event, offset) == null, "has handled %s twice", event);
      require(offset > event.offset, "has a commit that precedes its %s in the order", event);
    }

    private void skip(Event event, long offset) {
      if (skipped.add(event)) {
        require(isBad.test(event.ref), "has skipped %s, which its handler accepts", event);
        handle(event, offset);
      }
    }

    private void checkRows() {
      long total = rows.getOrDefault(Ledger.TOTAL, Ledger.EMPTY).count();
      require(total == handled.size() - skipped.size(), "has the wrong total %d", total);
      for (var event : history.all().filter(this::hasPassed).toList()) {
        require(endangered.contains(event), "has passed %s without a word", event);
        hasHole = true;
      }
    }

    private boolean hasPassed(Event event) {
      var numbers = rows.getOrDefault(event.ref.id(), Ledger.EMPTY).numbers();
      return !handled.containsKey(event)
          && !ignored.contains(event)
          && !numbers.isEmpty()
          && numbers.get(numbers.size() - 1) > event.ref.number();
    }

    private void removed(Event event, long offset) {
      var mayStopWaiting =
          history.mayStopWaitingFor(event) || event.deletionSentAt.compareTo(began) < 0;
      if (handled.containsKey(event)) {
        require(
            mayStopWaiting || handled.get(event) < offset,
            "has got %s later in the order than it was removed, so a restore may lack both",
            event);
      } else if (ignored.contains(event)) {
        endangered.add(event); // If retention has deleted it first, it leaves an ordinary gap.
      } else {
        require(mayStopWaiting, "still needs %s, which is removed", event);
        endangered.add(event);
        mayHaveMissed = true;
      }
    }

    boolean hasApplied(Event event) {
      return handled.containsKey(event) && !skipped.contains(event);
    }

    /** Whether it can still get the event, and has not yet. */
    boolean awaits(Event event) {
      return !handled.containsKey(event) && !endangered.contains(event) && !ignored.contains(event);
    }

    /** Whether an event is gone that it does not have. */
    boolean lacksRemoved() {
      return endangered.stream().anyMatch(it -> !handled.containsKey(it) && !ignored.contains(it));
    }

    private void require(boolean holds, String problem, Object... arguments) {
      if (!holds) {
        throw new AssertionError(this + " " + problem.formatted(arguments) + ".");
      }
    }

    @Override
    public String toString() {
      return "Build " + number + " of the view";
    }
  }

  /**
   * @param isBad whether the handler always fails with an event
   */
  LedgerOracle(
      Hosts hosts,
      LedgerHistory history,
      PublisherOracle publisher,
      PayloadCodec codec,
      Predicate<Ref> isBad) {
    this.history = history;
    this.publisher = publisher;
    this.codec = codec;
    this.isBad = isBad;
    hosts.commitOracle().onWrite((write, stamp) -> follow(write, stamp.first()));
  }

  private void follow(Mutations write, long offset) {
    var ofProjections = Mutations.builder();
    var removed = new ArrayList<Event>();
    write.forEach(
        (key, value) -> {
          history.put(key, value, offset);
          if (isOfProjection(key)) {
            ofProjections.put(key, value);
          }
        },
        key -> {
          history.delete(key).ifPresent(removed::add);
          if (isOfProjection(key)) {
            ofProjections.delete(key);
          }
        });
    for (var event : removed) {
      assertThat(event.deletionSentAt).as("the deletion of the removed %s", event).isNotNull();
      live.forEach(build -> build.removed(event, offset));
      publisher.removed(event);
    }
    if (ofProjections.size() > 0) {
      store.write(ofProjections.build());
      followState(offset);
      write.forEach(
          (key, value) -> followRow(key, value, offset), key -> storedRows.remove(Bytes.wrap(key)));
      live.forEach(Build::checkRows);
    }
  }

  private static boolean isOfProjection(byte[] key) {
    return key[0] == 'j' || key[0] == 'w';
  }

  private void followState(long offset) {
    var before = live;
    var states = state().header().exists() ? state().live() : List.<ProjectionState>of();
    live =
        states.stream()
            .map(it -> builds.computeIfAbsent(it.header().buildNumber(), Build::new))
            .toList();
    for (var state : states) {
      var build = builds.get(state.header().buildNumber());
      state.gap().starts().forEach(start -> build.startAt(start.offset()));
      for (var skip : store.execute(new ReadSkips(Ledger.NAME, build.number))) {
        build.skip(history.at(skip.number().orElseThrow()), offset);
      }
    }
    if (!before.isEmpty() && before.get(0) != served()) {
      for (var event : before.get(0).handled.keySet()) {
        served().require(!served().awaits(event), "is served before it has %s", event);
      }
    }
  }

  /** The key of a row is {@code w slice length name build r key}. */
  private void followRow(byte[] key, byte[] value, long offset) {
    if (key[0] != 'w') {
      return;
    }
    var in = ByteBuffer.wrap(key).position(1 + Short.BYTES);
    var name = text(in, in.getShort());
    var build = builds.get((long) in.getInt());
    if (name.equals(Ledger.NAME) && in.get() == 'r') {
      storedRows.put(Bytes.wrap(key), build);
      build.put(
          RowKeys.keyInTable(text(in, in.remaining())),
          (Ledger) codec.decode(payloadOf(value)),
          offset);
    }
  }

  private static String text(ByteBuffer in, int length) {
    var bytes = new byte[length];
    in.get(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  private static Payload payloadOf(byte[] row) {
    var in = new RecordInput(row);
    in.number(); // Its revision.
    return in.payload();
  }

  private ProjectionState state() {
    return store.execute(
        new ReadProjection(Ledger.NAME, Optional.empty(), /* mayBeStale= */ false));
  }

  /** The generation that readers get. */
  Build served() {
    return live.get(0);
  }

  /** The generations that were served or filled at some time since one was served. */
  List<Build> since(Build served) {
    return List.copyOf(builds.tailMap(served.number).values());
  }

  /** Whether the rows of the replaced and the cancelled generations are gone. */
  boolean hasOnlyLiveRows() {
    return live.containsAll(storedRows.values());
  }

  boolean isRebuilding() {
    return live.size() > 1;
  }

  /** Such a rebuild does not switch, or does not begin, until an operator decides. */
  boolean hasRebuildThatMayHaveMissed() {
    return isRebuilding() && live.get(1).mayHaveMissed;
  }

  /** Whether each generation has all committed events that it can still get. */
  boolean hasCaughtUp() {
    return live.stream().allMatch(it -> history.all().noneMatch(it::awaits));
  }
}
