package io.pekkoraft.internal.recovery.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.RestorableRange;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.TestEvents;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Runs the archive (the continuous backup) through episodes of random faults, and checks its
 * restores against the simulation's true time rather than the clocks of the nodes. In each episode,
 * clocks jump, the object store fails in several ways, and archivers crash or are deposed. A period
 * without faults follows each episode.
 *
 * <p>If a majority of the clocks jumps, the jump is undone before the nodes would accept the new
 * time, and the nodes do not all restart in the meantime. Without these restrictions, the nodes
 * could not distinguish the jump from a correction of their clocks.
 */
public final class ArchiveSimulation {
  private static final Duration FAULTS = Duration.ofMinutes(13);
  private static final Duration CALM = Duration.ofMinutes(2);
  private static final Duration SKEW = ClusterClock.MAX_SKEW;
  private static final int MAX_STEP_MILLIS = 20_000;

  private final Random random;
  private final MemoryStore store = new MemoryStore();
  private final ModelCluster cluster;

  /** By persistence id, of which each atomic write has its own. */
  private final Map<String, Write> writes = new HashMap<>();

  /** The instants that a node has offered since the last real loss. */
  private final NavigableSet<Instant> offered = new TreeSet<>();

  private final Set<ModelCluster.Member> busy = new HashSet<>();
  private final List<Runnable> lateUploads = new ArrayList<>();
  private final Map<String, Integer> counts = new TreeMap<>();
  private Optional<SortedMap<String, byte[]>> unmounted = Optional.empty();
  private boolean isAway;
  private boolean isFaulty;

  private static final class Write {
    Instant began;
    Instant acknowledged = Instant.MAX;
  }

  /** Ends a process at once: no handler of the product catches it. */
  private static final class Crash extends Error {
    private static final long serialVersionUID = 1L;
  }

  private ArchiveSimulation(long seed, int groups) {
    this.random = new Random(seed * 7919);
    this.cluster = new ModelCluster(100, store, seed % 3 == 0 ? 1 : 3, groups);
  }

  /** Returns how often each kind of fault and of check has occurred. */
  public static Map<String, Integer> run(long seed, int groups, Duration time) {
    var simulation = new ArchiveSimulation(seed, groups);
    try {
      simulation.run(time);
    } catch (AssertionError | BackupException e) {
      throw new AssertionError("Seed " + seed + " failed: " + e.getMessage(), e);
    }
    return simulation.counts;
  }

  private void run(Duration time) {
    var end = cluster.catchUp().plus(time);
    store.hook = this::interfere;
    store.upload = this::upload;
    store.ignoresConditions = true;
    while (cluster.now().isBefore(end)) {
      isFaulty = true;
      stepFor(FAULTS);
      endFaults();
      var calm = cluster.now();
      stepFor(CALM);
      requireRestorableSince(calm);
      judge();
      if (random.nextInt(30) == 0) {
        loseForGood();
      }
    }
    requireExpiry();
  }

  private void count(String kind) {
    counts.merge(kind, 1, Integer::sum);
  }

  private void stepFor(Duration time) {
    for (var end = cluster.now().plus(time); cluster.now().isBefore(end); ) {
      var step = 1000 + random.nextInt(MAX_STEP_MILLIS);
      if (isFaulty && random.nextInt(4) == 0) {
        beginFault();
      }
      for (var part = 0; part < 3; part++) {
        write();
        cluster.pass(Duration.ofMillis(step / 3));
      }
      cluster.members.forEach(this::act);
    }
  }

  private void write() {
    if (random.nextBoolean()) {
      var id = "A|" + Integer.toHexString(31_337 * (writes.size() + 1));
      var write = new Write();
      write.began = cluster.now();
      writes.put(id, write);
      cluster
          .submit(TestEvents.append(id, 1, 1 + random.nextInt(2)))
          .thenRun(() -> write.acknowledged = cluster.now());
    }
    for (var group : cluster.groups()) {
      while (random.nextInt(8) > 0 && group.commit()) {}
    }
  }

  private void act(ModelCluster.Member member) {
    if (!busy.add(member)) {
      return;
    }
    try {
      member.rounds();
      member.runBackgroundTasks();
      member.status().newest().ifPresent(this::offer);
    } catch (Crash crash) {
      count("crash");
      member.restart();
    } finally {
      busy.remove(member);
    }
  }

  private void offer(Instant time) {
    assertThat(time).as("an offered instant").isBeforeOrEqualTo(cluster.now().plus(SKEW));
    offered.add(time);
  }

  // Faults.

  private ModelCluster.Member anyMember() {
    return cluster.members.get(random.nextInt(cluster.members.size()));
  }

  /** From 2 s to 3 years, in either direction. */
  private Duration anyJump() {
    var seconds = (long) Math.pow(10, 0.3 + 7.7 * random.nextDouble());
    return Duration.ofSeconds(random.nextBoolean() ? seconds : -seconds);
  }

  private boolean areMostClocksRight() {
    return 2 * cluster.members.stream().filter(it -> it.shift.isZero()).count()
        > cluster.members.size();
  }

  private void beginFault() {
    switch (random.nextInt(14)) {
      case 0 -> {
        count("jump of one clock");
        anyMember().shift = anyJump();
      }
      case 1 -> {
        count("jump of all clocks");
        var jump = anyJump();
        cluster.members.forEach(it -> it.shift = jump);
      }
      case 2, 3, 4 -> cluster.members.forEach(it -> it.shift = Duration.ZERO);
      case 5 -> {
        count("store away");
        isAway = true;
      }
      case 6 -> {
        count("store emptied");
        unmounted = unmounted.or(() -> Optional.of(store.objects));
        store.objects = new TreeMap<>();
      }
      case 7, 8, 9 -> endOutage();
      case 10 -> {
        count("short or late listings");
        var share = random.nextInt(4);
        store.isListed = name -> Math.floorMod(name.hashCode(), 3) < share;
        store.listsDeleted = random.nextBoolean();
      }
      case 11, 12 -> {
        count("election");
        var group = random.nextInt(2) * random.nextInt(cluster.groups().size());
        cluster.members.forEach(
            it -> it.believesItLeads = it == cluster.archiver() && random.nextBoolean());
        anyMember().lead(group, random.nextInt(3));
      }
      default -> {
        if (areMostClocksRight() && random.nextInt(3) == 0) {
          count("restart of all nodes");
          cluster.restartAfter(Duration.ofSeconds(random.nextInt(90)));
        }
      }
    }
  }

  private void endOutage() {
    isAway = false;
    unmounted.ifPresent(objects -> store.objects = objects);
    unmounted = Optional.empty();
    lateUploads.forEach(Runnable::run);
    lateUploads.clear();
  }

  private void endFaults() {
    isFaulty = false;
    endOutage();
    for (var member : cluster.members) {
      member.shift = Duration.ZERO;
      member.believesItLeads = false;
    }
  }

  /** Runs before and after each access to the store. */
  private void interfere() {
    var dice = isFaulty ? random.nextInt(2000) : -1;
    if (isAway || dice == 0) {
      throw store.failure("", new IOException("away"));
    } else if (dice == 1 && areMostClocksRight()) {
      throw new Crash();
    } else if (dice >= 1900) {
      write();
    } else if (dice >= 1850) {
      act(anyMember());
    }
  }

  private void upload(Runnable upload) {
    if (isFaulty && random.nextInt(50) == 0) {
      count("late upload");
      lateUploads.add(upload);
      throw store.failure("", new IOException("timed out"));
    }
    upload.run();
  }

  /**
   * The status must report it within the interval of the check for missing objects. Only then is
   * the loss excused.
   */
  private void loseForGood() {
    if (random.nextBoolean()) {
      count("archive lost");
      store.objects.clear();
      stepFor(Duration.ofSeconds(1));
      assertThat(cluster.archiver().status().problem().orElse("")).contains("is empty");
      cluster.archiver().archiver.overrideOwnershipCheck();
      cluster.catchUp();
    } else {

      var catalog = cluster.archiver().archiver.catalogIfWriting().orElseThrow();
      var name = catalog.objectOf(catalog.end().segment() - 1);
      if (catalog.end().segment() % 2 == 0) {
        count("segment lost");
        store.objects.remove(name);
        stepFor(MissingObjectCheck.INTERVAL.plusSeconds(30));
      } else {
        count("bit flipped");
        flipAndVerify(name);
        stepFor(CALM);
      }
      assertThat(cluster.archiver().status().warnings()).anyMatch(it -> it.contains(name));
    }
    offered.clear();
  }

  private void flipAndVerify(String segment) {
    var bytes = store.objects.get(segment);
    bytes[bytes.length - 6] ^= 1;
    var planner =
        cluster
            .archive
            .planner()
            .reportingTo(damage -> cluster.members.forEach(it -> it.archiver.reportDamage(damage)));
    assertThat(Archive.damageOf(() -> planner.verify(progress -> {}))).isPresent();
  }

  // Rules.

  private void requireRestorableSince(Instant calm) {
    var soon = calm.plusMillis(4L * MAX_STEP_MILLIS);
    cluster.catchUp();
    assertThat(cluster.archive.planner().ranges())
        .as("the restorable instants, after the faults have ended at %s", calm)
        .anyMatch(it -> it.contains(soon) && it.contains(cluster.now().minusSeconds(1)));
    assertThat(cluster.members)
        .allSatisfy(it -> assertThat(it.status().age()).isLessThan(Duration.ofSeconds(2)));
    assertThat(cluster.drill()).isEmpty();
  }

  private void judge() {
    var planner = cluster.archive.planner();
    var ranges = planner.ranges();
    var order = ModelCluster.orderOf(cluster.data());
    offered.headSet(cluster.now().minus(ModelCluster.SETTINGS.retention())).clear();
    for (var time : offered) {
      assertThat(ranges)
          .as("the ranges for the offered %s", time)
          .anyMatch(it -> it.contains(time));
    }
    // The edges of the ranges are next to the uncertain times.
    var times = new ArrayList<>(offered.tailSet(cluster.now().minus(FAULTS).minus(CALM)));
    Collections.shuffle(times, random);
    times.subList(Math.min(5, times.size()), times.size()).clear();
    for (var range : ranges.subList(Math.max(0, ranges.size() - 4), ranges.size())) {
      times.addAll(List.of(range.first(), range.last(), within(range)));
    }
    times.add(within(ranges.get(random.nextInt(ranges.size()))));
    times.forEach(time -> requireCut(time, planner.to(RestorePoint.at(time)).offset(), order));

    var rollForward = planner.to(RestorePoint.at(times.get(random.nextInt(times.size()))));
    var restored = ModelCluster.orderOf(ModelCluster.restore(rollForward));
    assertThat(restored.equals(order.subList(0, restored.size()))).as("a prefix").isTrue();
    requireCut(
        rollForward.time(),
        restored.isEmpty() ? 0 : restored.get(restored.size() - 1).offset(),
        order);
    count("restore");
  }

  private Instant within(RestorableRange range) {
    return range
        .first()
        .plusMillis(random.nextLong(1 + range.first().until(range.last(), ChronoUnit.MILLIS)));
  }

  private void requireCut(Instant time, long offset, List<FeedPage.Entry> order) {
    var earliest = time.minus(SKEW);
    var latest = time.plus(SKEW);
    for (var event : order) {
      var write = writes.get(event.persistenceId());
      if (event.offset() > offset && write.acknowledged.isBefore(earliest)) {
        throw new AssertionError(
            "A restore to " + time + " lacks a write of " + write.acknowledged);
      } else if (event.offset() <= offset && write.began.isAfter(latest)) {
        throw new AssertionError("A restore to " + time + " has a write of " + write.began);
      }
    }
    count("instant");
  }

  /** Faults make expiry late, by the time that no archiver has seen. */
  private void requireExpiry() {
    var settings = ModelCluster.SETTINGS;
    var oldest =
        cluster.now().minus(settings.retention()).minus(settings.baseInterval().multipliedBy(3));
    assertThat(cluster.archive.planner().verify(progress -> {}).get(0).first()).isAfter(oldest);
    assertThat(store.named("checksums")).hasSizeLessThan(12);
  }
}
