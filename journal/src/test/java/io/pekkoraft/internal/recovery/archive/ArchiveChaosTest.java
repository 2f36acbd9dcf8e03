package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.Seeds;
import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.TestEvents;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests restores from an archive (the continuous backup) that was written under random faults. Two
 * archivers run at the same time, with many writes per millisecond, large writes, elections, skewed
 * clocks, a failing object store, and lost backlogs of writes that were not archived yet. {@link
 * ArchiveSimulation} covers the faults that last longer.
 */
@FullTier
public class ArchiveChaosTest {
  private final MemoryStore store = new MemoryStore();
  private final ModelCluster cluster = new ModelCluster(100, store, 3);
  private final Set<Integer> busy = new TreeSet<>();

  /** Each atomic write has a persistence id of its own. */
  private final Map<String, Instant> acknowledged = new TreeMap<>();

  private final Set<Instant> shown = new TreeSet<>();
  private List<BackupChain> chains;
  private Random random;
  private int skewMillis;
  private int writes;
  private boolean hasLostBacklog;

  static IntStream seeds() {
    return IntStream.range(0, Seeds.count(4));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @DisplayName(
      "a restore is the shortest prefix of the order that has its time or offset and divides no"
          + " atomic write; each shown instant stays restorable")
  public void prefixes(long seed) {
    random = new Random(seed);
    skewMillis = seed % 2 == 0 ? 0 : 3;
    cluster.catchUp();
    cluster.members.get(1).believesItLeads = true;
    store.hook = this::interfere;
    for (var step = 0; step < 500; step++) {
      step();
    }
    store.hook = () -> {};
    cluster.members.forEach(it -> it.believesItLeads = false);
    cluster.members.forEach(it -> it.shift = Duration.ZERO);
    if (hasLostBacklog) {
      cluster.work();
      overrideIfNeeded(cluster.archiver());
    }
    cluster.catchUp();
    // A round commits only what it waits for, so a write may commit during the last one, or later.
    cluster.commitAll();
    cluster.catchUp();

    assertThat(cluster.drill()).isEmpty();
    var order = ModelCluster.orderOf(cluster.data());
    chains = cluster.archive.planner().catalog().chains();
    var ranges = cluster.archive.planner().verify(progress -> {});
    assertThat(restore(RestorePoint.newest())).isEqualTo(order).hasSizeGreaterThan(300);
    var events =
        random
            .ints(400, 0, order.size())
            .mapToObj(order::get)
            .filter(this::isArchived)
            .filter(event -> ranges.stream().anyMatch(it -> isWellInside(event, it)))
            .limit(8)
            .toList();
    assertThat(events).hasSize(8);
    for (var event : events) {
      check(RestorePoint.atOffset(event.offset()), event.offset(), order);
      check(Instant.ofEpochMilli(event.timestamp()), order);
    }
    shown.forEach(time -> check(time, order));
  }

  private boolean isArchived(FeedPage.Entry event) {
    return chains.stream().anyMatch(it -> it.hasOffset(event.offset()));
  }

  /** A base may have later writes than the first instant that it restores, within the skew. */
  private boolean isWellInside(FeedPage.Entry event, RestorableRange range) {
    var time = Instant.ofEpochMilli(event.timestamp());
    return range.contains(time) && range.contains(time.minusMillis(1 + 2 * skewMillis));
  }

  private List<FeedPage.Entry> restore(RestorePoint point) {
    return ModelCluster.orderOf(cluster.restore(point));
  }

  private void check(Instant time, List<FeedPage.Entry> order) {
    var offset = cluster.archive.planner().to(RestorePoint.at(time)).offset();
    // A write that began before the time may have been lost in the gap after it.
    var reachable =
        chains.stream()
            .filter(it -> it.hasOffset(offset))
            .mapToLong(it -> it.last().offset())
            .max()
            .orElseThrow();
    for (var event : order) {
      var later = event.timestamp() - time.toEpochMilli();
      assertThat(later > 0 || event.offset() <= offset || event.offset() > reachable)
          .as("%s has %s", time, event)
          .isTrue();
      assertThat(later <= ClusterClock.MAX_SKEW.toMillis() || event.offset() > offset).isTrue();
    }
    check(RestorePoint.at(time), offset, order);
  }

  private void check(RestorePoint point, long offset, List<FeedPage.Entry> order) {
    var ends = new HashMap<String, Long>();
    order.forEach(entry -> ends.put(entry.persistenceId(), entry.offset()));
    var length = 0;
    for (var cut = offset; length < order.size() && order.get(length).offset() <= cut; length++) {
      cut = Math.max(cut, ends.get(order.get(length).persistenceId()));
    }
    var restored = restore(point);
    assertThat(restored.size()).as("the events at %s", point).isEqualTo(length);
    assertThat(restored).isEqualTo(order.subList(0, length));
  }

  private void interfere() {
    if (random.nextInt(200) == 0) {
      throw store.failure("", new IOException("away"));
    } else if (random.nextInt(4) == 0) {
      step();
    }
  }

  private void step() {
    var group = random.nextInt(ModelCluster.GROUPS);
    var dice = random.nextInt(1000);
    if (dice < 500) {
      var id = "A|" + Integer.toHexString(31_337 * ++writes);
      cluster
          .submit(ModelCluster.append(id, 1, 1 + random.nextInt(dice < 2 ? 1000 : 5)))
          .thenRun(() -> acknowledged.put(id, cluster.now()));
    } else if (dice < 505) {
      cluster.submit(new SaveSnapshot("S|" + random.nextInt(), TestEvents.snapshot(1, 100_000)));
    } else if (dice < 800) {
      cluster.groups().get(group).commit();
    } else if (dice < 900) {
      cluster.pass(Duration.ofMillis(1));
    } else if (dice < 910) {
      var member = cluster.members.get(random.nextInt(group == 0 ? 2 : 3));
      member.shift = Duration.ofMillis(random.nextInt(-skewMillis, skewMillis + 1));
      member.lead(group, random.nextInt(3));
    } else if (dice < 911) {
      cluster.dropBacklog();
      hasLostBacklog = true;
    } else {
      act(random.nextInt(2));
    }
  }

  private void act(int number) {
    if (!busy.add(number)) {
      return;
    }
    var member = cluster.members.get(number);
    if (random.nextInt(20) == 0) {
      member.restart();
      member.archiver.hurry();
      member.believesItLeads = true;
    }
    member.rounds();
    overrideIfNeeded(member);
    member.status().newest().filter(shown::add).ifPresent(this::requireAcknowledged);
    member.runBackgroundTasks();
    busy.remove(number);
  }

  /**
   * Without a backlog, a generation that no node remembers could be that of a copy, so the cluster
   * asks an operator. No other refusal gets an override.
   */
  private void overrideIfNeeded(ModelCluster.Member member) {
    if (hasLostBacklog && member.status().problem().orElse("").contains("can no longer compare")) {
      member.archiver.overrideOwnershipCheck();
    }
  }

  /** As if all disks were lost now. */
  private void requireAcknowledged(Instant time) {
    store.hook = () -> {};
    var restored =
        restore(RestorePoint.at(time)).stream()
            .map(FeedPage.Entry::persistenceId)
            .collect(Collectors.toSet());
    // A commit takes no virtual time here, but each event takes a microsecond of the order.
    var due = time.minusMillis(2L * skewMillis + 2);
    assertThat(acknowledged.keySet())
        .filteredOn(id -> acknowledged.get(id).isBefore(due))
        .allMatch(restored::contains);
    store.hook = this::interfere;
  }
}
