package io.pekkoraft.internal.admin.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.backup.BackupException;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.schema.InMemoryEventGroup;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.cluster.Member;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Two archivers at once, with elections, skewed clocks, lost backlogs and a failing object store.
 */
@FullTier
class ArchiveChaosTest {
  private final MemoryStore store = new MemoryStore();
  private final ModelCluster cluster = new ModelCluster(100, store);
  private final List<ModelCluster.Member> members =
      new ArrayList<>(List.of(cluster.new Member(), cluster.new Member()));
  private final Set<Integer> busy = new TreeSet<>();

  /** Each atomic write has a persistence id of its own. */
  private final Map<String, Instant> acknowledged = new TreeMap<>();

  private final Set<Instant> shown = new TreeSet<>();
  private Random random;
  private int skewMicros;
  private int writes;

  static IntStream seeds() {
    return IntStream.range(0, Seeds.count(4));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @DisplayName(
      "a restore is the shortest prefix of the order that has its time and divides no atomic write;"
          + " each shown instant stays restorable")
  void prefixes(int seed) {
    random = new Random(seed);
    skewMicros = seed % 2 == 0 ? 0 : 3000;
    members.get(0).catchUp();
    store.hook = this::interfere;
    for (var step = 0; step < 500; step++) {
      step();
    }
    store.hook = () -> {};
    var last = cluster.new Member().catchUp();

    var order = orderOf(cluster.data());
    var ranges = cluster.archive.catalog().verify(progress -> {});
    assertThat(last).isEqualTo(cluster.instant());
    assertThat(orderOf(cluster.restore(Optional.empty()))).isEqualTo(order).hasSizeGreaterThan(300);
    var times =
        random
            .ints(400, 0, order.size())
            .mapToObj(index -> Instants.lastWithin(order.get(index).offset()))
            .filter(
                time ->
                    ranges.stream()
                        .anyMatch(it -> !time.isBefore(it.first()) && !time.isAfter(it.last())))
            .limit(15)
            .toList();
    assertThat(times).hasSize(15);
    Stream.concat(times.stream(), shown.stream()).forEach(time -> check(time, order));
  }

  private void check(Instant time, List<FeedPage.Entry> order) {
    var ends = new HashMap<String, Long>();
    order.forEach(entry -> ends.put(entry.persistenceId(), entry.offset()));
    var length = 0;
    for (var cut = Instants.offsetAt(time);
        length < order.size() && order.get(length).offset() <= cut;
        length++) {
      cut = Math.max(cut, ends.get(order.get(length).persistenceId()));
    }
    var restored = orderOf(cluster.restore(Optional.of(time)));
    assertThat(restored.size()).as("the events at %s", time).isEqualTo(length);
    assertThat(restored).isEqualTo(order.subList(0, length));
  }

  static List<FeedPage.Entry> orderOf(List<InMemoryEventGroup> groups) {
    var entries = new ArrayList<FeedPage.Entry>();
    for (var group : groups) {
      for (var fetch = Optional.of(new Fetch(0, new Feed(Feed.Kind.EVENTS_BY_TAG, "a"), 0));
          fetch.isPresent(); ) {
        var page = group.execute(fetch.get());
        entries.addAll(page.entries());
        fetch = fetch.get().next(page).filter(next -> page.readTo() < page.end());
      }
    }
    entries.sort(Comparator.comparingLong(FeedPage.Entry::offset));
    return entries;
  }

  private void interfere() {
    if (random.nextInt(60) == 0) {
      throw store.failure("", new IOException("away"));
    }
    step();
  }

  private void step() {
    var group = cluster.groups.get(random.nextInt(ModelCluster.GROUPS));
    var dice = random.nextInt(1000);
    if (dice < 500) {
      var id = "A|" + Integer.toHexString(31_337 * ++writes);
      cluster
          .submit(TestEvents.append(id, 1, 1 + random.nextInt(dice < 2 ? 1000 : 5)))
          .thenRun(() -> acknowledged.put(id, cluster.instant()));
    } else if (dice < 505) {
      cluster.submit(new SaveSnapshot("S|" + random.nextInt(), TestEvents.snapshot(1, 100_000)));
    } else if (dice < 800) {
      group.commit();
    } else if (dice < 900) {
      cluster.pass(Duration.ofMillis(1));
    } else if (dice < 910) {
      group.elect(random.nextInt(-skewMicros, skewMicros + 1), random.nextInt(3));
    } else if (dice < 911) {
      cluster.dropBacklog();
    } else {
      act(random.nextInt(2));
    }
  }

  private void act(int number) {
    if (!busy.add(number)) {
      return;
    }
    try {
      if (random.nextInt(20) == 0) {
        members.set(number, cluster.new Member());
      }
      var member = members.get(number);
      member.archiver.round();
      member.archiver.newest().filter(shown::add).ifPresent(this::requireAcknowledged);
      member.maintain();
    } catch (BackupException e) {
      assertThat(e).hasMessageContaining("away");
    } catch (IllegalStateException | SegmentBuilder.Gap e) {
      assertThat(e).hasMessageStartingWith("No replica of");
    } finally {
      busy.remove(number);
    }
  }

  /** As if all disks were lost now. */
  private void requireAcknowledged(Instant time) {
    store.hook = () -> {};
    var restored =
        orderOf(cluster.restore(Optional.of(time))).stream()
            .map(FeedPage.Entry::persistenceId)
            .collect(Collectors.toSet());
    // A commit takes no virtual time here, but each event takes a microsecond of the order.
    var due = time.minus(2L * skewMicros + 2000, ChronoUnit.MICROS);
    assertThat(acknowledged.keySet())
        .filteredOn(id -> acknowledged.get(id).isBefore(due))
        .allMatch(restored::contains);
    store.hook = this::interfere;
  }
}
