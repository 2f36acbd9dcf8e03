package io.pekkoraft.internal.store.schema;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.keyKinds;
import static io.pekkoraft.internal.store.TestEvents.recover;
import static io.pekkoraft.internal.store.TestEvents.snapshot;
import static io.pekkoraft.internal.store.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.Purge;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SequenceRange;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.Mutations;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@FullTier
class RegroupingTest {
  private static final int LARGE = 70 << 10;
  private static final List<String> IDS =
      IntStream.range(0, 40).mapToObj(number -> "A|" + number * 7919).toList();
  private static final List<Feed> FEEDS =
      List.of(
          new Feed(Kind.EVENTS_BY_TYPE, "A"),
          new Feed(Kind.EVENTS_BY_TAG, "b"),
          new Feed(Kind.STATES_BY_TYPE, "A"),
          new Feed(Kind.STATES_BY_TAG, "t"),
          new Feed(Kind.IDS, ""));

  private record Groups(List<InMemoryEventGroup> all) {
    Groups(int count) {
      this(
          Stream.generate(() -> new InMemoryEventGroup(ProjectionRules.DECIDER, 1 << 20, () -> 1))
              .limit(count)
              .toList());
    }

    <R> R execute(EventRequest<R> request) {
      return all.get(Slices.groupOfSlice(request.slice(), all.size())).execute(request);
    }

    Groups regrouped(int count) {
      var target = new Groups(count);
      OfflineRegrouping.copy(all, target.all);
      return target;
    }

    /** The numbers that a feed has of each id, in the order of delivery. */
    Map<String, List<Long>> read(Feed feed) {
      var numbers = new TreeMap<String, List<Long>>();
      for (var group : all) {
        TestEvents.entries(group, feed)
            .forEach(entry ->
                numbers
                    .computeIfAbsent(entry.persistenceId(), id -> new ArrayList<>())
                    .add(entry.number()));
      }
      return numbers;
    }

    void writeRound(int round) {
      for (var id : IDS) {
        var last = execute(new Describe(id));
        execute(append(id, last.highestSequenceNr() + 1, last.highestSequenceNr() + 3));
        var size = id.hashCode() % 2 == 0 ? LARGE + round : 10;
        execute(new SaveSnapshot(id, snapshot(last.highestSequenceNr() + 2, size)));
        execute(new SaveState(id, state(last.revision() + 1, round, size)));
      }
      execute(new DeleteEvents(IDS.get(round), 2));
      var deleted = IDS.get(10 + round);
      execute(new DeleteEntity(deleted, execute(new Describe(deleted)).highestSequenceNr()));
    }
  }

  private static void assertSameContent(Groups actual, Groups expected) {
    for (var id : IDS) {
      // Two stores assign other offsets to the writes after a regrouping.
      assertThat(actual.execute(recover(id)))
          .usingRecursiveComparison()
          .withEqualsForType(Bytes::equals, Bytes.class)
          .ignoringFields("page.offsets")
          .isEqualTo(expected.execute(recover(id)));
      assertThat(actual.execute(new LoadState(id))).isEqualTo(expected.execute(new LoadState(id)));
    }
    FEEDS.forEach(
        feed -> assertThat(actual.read(feed)).isNotEmpty().isEqualTo(expected.read(feed)));
  }

  @ParameterizedTest(name = "from {0} to {1} groups")
  @CsvSource({"1, 4", "4, 1", "3, 5", "16, 1024"})
  @DisplayName(
      "the new groups answer like the old ones, also after more writes, and can delete all keys")
  void sameAnswers(int from, int to) {
    var old = new Groups(from);
    old.writeRound(1);
    old.writeRound(2);

    var regrouped = old.regrouped(to);
    assertSameContent(regrouped, old);

    old.writeRound(3);
    regrouped.writeRound(3);
    assertSameContent(regrouped, old);

    IDS.forEach(id -> regrouped.execute(new Purge(id)));
    assertThat(regrouped.all())
        .allSatisfy(group -> assertThat(keyKinds(group)).matches("Q*X*cfl*m+nx*"));
  }

  @Test
  @DisplayName("an unfinished write stays hidden, and the first writer of its new group removes it")
  void unfinishedWrite() {
    var old = new Groups(1);
    var store = old.all().get(0);
    var write = append("A|1", 1, 3000);
    var change = new MutationBuilder(0, write.slice(), 1, TestEvents.MAX_BATCH_BYTES);
    TestEvents.decide(write, store).decision().applyTo(change);
    change.finish().stream().limit(3).forEach(store::write);
    var laterOffsetOfAnotherGroup = Mutations.builder();
    WriterHandover.putLastOffset(laterOffsetOfAnotherGroup, change.lastOffset());
    store.write(laterOffsetOfAnotherGroup.build());
    assertThat(keyKinds(store)).contains("T", "e", "u");

    for (var group : old.regrouped(2).all()) {
      FEEDS.forEach(feed -> assertThat(TestEvents.entries(group, feed)).isEmpty());
      WriterHandover.read(group).cleanup().forEach(group::write);
      assertThat(keyKinds(group)).isEqualTo("cfmn");
    }
  }

  @Test
  @DisplayName("changes that are divided one by one, twice, give the keys of a division of the end")
  void followsChanges() {
    var old = new Groups(3);
    var regrouping = new Regrouping(new GroupLayout(3), new GroupLayout(2));
    var followed = new Groups(2);
    for (var round = 1; round <= 3; round++) {
      var before = old.all().stream().map(RegroupingTest::content).toList();
      old.writeRound(round);
      for (var source : List.of(2, 0, 1, 0)) {
        var changes = Mutations.builder();
        before.get(source).keySet().forEach(key -> changes.delete(key.toArray()));
        content(old.all().get(source))
            .forEach((key, value) -> changes.put(key.toArray(), value.toArray()));
        regrouping
            .divide(changes.build(), source)
            .forEach((group, part) -> followed.all().get(group).write(part));
      }
    }

    var atOnce = old.regrouped(2);
    for (var number : regrouping.to().numbers()) {
      var group = followed.all().get(number);
      group.write(regrouping.finish(group, number));
      group.write(regrouping.finish(group, number));
      assertThat(content(group)).isEqualTo(content(atOnce.all().get(number)));
    }
  }

  private static Map<Bytes, Bytes> content(InMemoryEventGroup group) {
    var content = new HashMap<Bytes, Bytes>();
    group.scan(
        new byte[0],
        new byte[] {-1},
        (key, value) -> content.put(Bytes.wrap(key), Bytes.wrap(value)) == null);
    return content;
  }

  @Test
  @DisplayName("a merged group keeps the promises of all old ones, and refuses their fenced nodes")
  void handover() {
    var old = new Groups(2);
    old.all().get(0).write(WriterHandover.raiseCeiling(offset(9, 0)));
    old.all().get(1).write(WriterHandover.raiseCeiling(offset(5, 0)));
    old.all().get(0).write(FencedNodes.NONE.with(List.of(7L)).toStep());
    old.all().get(1).write(FencedNodes.NONE.with(List.of(8L)).toStep());

    var merged = WriterHandover.read(old.regrouped(1).all().get(0));

    assertThat(merged.ceiling()).isEqualTo(offset(9, 0));
    assertThat(merged.fenced().containsAll(List.of(7L, 8L))).isTrue();
  }

  @Test
  @DisplayName("imported events, whose offsets name no slice, are divided and deleted like others")
  void importedEvents() {
    var old = new Groups(1);
    var offset = 0L;
    for (var id : IDS) {
      old.execute(EventRequest.Append.imported(id, append(id, 1, 1).events(), List.of(++offset)));
    }
    var followed = old.regrouped(3);
    assertThat(followed.read(FEEDS.get(0))).hasSameSizeAs(IDS).isEqualTo(old.read(FEEDS.get(0)));

    var changes = Mutations.builder();
    content(old.all().get(0)).keySet().forEach(key -> changes.delete(key.toArray()));
    new Regrouping(new GroupLayout(1), new GroupLayout(3))
        .divide(changes.build(), 0)
        .forEach((group, part) -> followed.all().get(group).write(part));

    assertThat(followed.all())
        .flatMap(group -> content(group).keySet())
        .noneMatch(key -> FeedIndex.hasKind(key.toArray()[0]));
  }

  @Test
  @DisplayName("entries keep their offsets")
  void sameOffsets() {
    var old = new Groups(1);
    old.writeRound(1);
    var back = old.regrouped(3).regrouped(1);

    FEEDS.forEach(feed ->
        assertThat(TestEvents.entries(back.all().get(0), feed))
            .isEqualTo(TestEvents.entries(old.all().get(0), feed)));
  }

  @Test
  @DisplayName(
      "the new groups refuse the same offsets as the old ones, also after writers have changed")
  void sameRefusals() {
    assertSameRefusals(1, 40, 3);
    assertSameRefusals(3, 5, 1);
    assertSameRefusals(16, 1, 1024);
    assertSameRefusals(4, 3, 4);
  }

  private static void assertSameRefusals(int first, int second, int third) {
    var random = new Random(1);
    var groups = new Groups(first);
    var time = 0;
    for (var count : List.of(second, third)) {
      for (var group : groups.all()) {
        for (var writer = random.nextInt(3); writer > 0; writer--) {
          var start = time + 1 + random.nextInt(5);
          var last = WriterHandover.lastOffset(group);
          var step =
              Mutations.builder()
                  .addAll(OffsetGaps.step(last, Math.max(last, offset(start, 1023))));
          if (random.nextInt(4) > 0) { // Otherwise the first write is lost.
            WriterHandover.putLastOffset(step, Math.max(last, offset(start, 1023)) + (2 << 12));
          }
          group.write(step.build());
        }
      }
      groups.all().get(0).write(OffsetGaps.refusal(offset(time + 6, 0)));
      var refused = refusedOffsets(groups);

      groups = groups.regrouped(count);

      assertThat(refusedOffsets(groups)).isEqualTo(refused);
      time += 10;
    }
  }

  private static long offset(int micros, int slice) {
    return Offsets.next(Offsets.at(TestEvents.START_MICROS + micros), slice);
  }

  private static List<Long> refusedOffsets(Groups groups) {
    var refused = new ArrayList<Long>();
    for (var slice = 0; slice < Slices.COUNT; slice += 11) {
      for (var micros = 0; micros < 25; micros++) {
        var seen = offset(micros, slice);
        try {
          groups.execute(new Fetch(slice, FEEDS.get(0), SequenceRange.ALL, seen, seen, seen, 0));
        } catch (SequenceConflict refusal) {
          refused.add(seen);
        }
      }
    }
    return refused;
  }
}
