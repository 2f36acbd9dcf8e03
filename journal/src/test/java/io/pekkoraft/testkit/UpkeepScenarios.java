package io.pekkoraft.testkit;

import static io.pekkoraft.testkit.UpkeepLoad.ERASE_WITHIN;
import static io.pekkoraft.testkit.UpkeepLoad.SCRUB_INTERVAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.node.JournalNode;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureReport;
import io.pekkoraft.internal.ops.adminapi.ErasureApi.ErasureRequest;
import io.pekkoraft.internal.store.replica.Checkpoint.Purpose;
import io.pekkoraft.internal.store.replica.Quarantine;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.rocksdb.StoredFile;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Scenarios for the scrub, which verifies stored data in the background, and for erasure, which
 * removes deleted data from the files. The scenarios run an {@link UpkeepLoad} on simulated hosts.
 */
public final class UpkeepScenarios {
  private UpkeepScenarios() {}

  private static List<Long> generations(UpkeepLoad load) {
    return load.holders().stream().map(host -> load.read(host, Replica::databaseNumber)).toList();
  }

  /** A flipped bit that no reader meets is found, and only that replica is replaced. */
  public static void flippedBit(long seed) {
    UpkeepLoad.run(
        seed,
        3,
        load -> {
          load.writeToTables();
          var host = load.hosts.anyOf(load.holders());
          var databaseNumber = load.read(host, Replica::databaseNumber);
          load.flipBit(host);
          load.awaitRefill(host, databaseNumber);
          load.awaitSlowly("the damaged files are gone", () -> load.quarantineOf(host).isEmpty());
          assertThat(load.statusOf(host).findings()).isPositive();
        });
  }

  /**
   * A replica differs from the others. Nothing happens without a majority. With one it is refilled,
   * and its files stay until an erasure needs them gone.
   */
  public static void divergence(long seed) {
    UpkeepLoad.run(
        seed,
        3,
        load -> {
          var hosts = load.hosts;
          var secret = load.writeToTables();
          var before = generations(load);
          var diverged = hosts.host(3);
          load.stopAndDiverge(diverged);
          hosts.host(2).kill();
          diverged.start();
          hosts.await("a dispute is reported", () -> !load.statusOf(diverged).disputed().isEmpty());
          hosts.runFor(SCRUB_INTERVAL);
          assertThat(generations(load)).containsExactly(before.get(0), before.get(2));

          hosts.host(2).start();
          load.awaitSlowly("it is outvoted", () -> !load.statusOf(diverged).outvoted().isEmpty());
          hosts.runFor(ERASE_WITHIN.dividedBy(3));
          assertThat(load.quarantineOf(diverged))
              .singleElement()
              .matches(Quarantine.Entry::isOutvoted);
          load.delete(secret);
          load.oracle.runPastDeadline();
          load.awaitRefill(diverged, before.get(2));
          assertThat(generations(load)).startsWith(before.get(0), before.get(1));
        });
  }

  /** Replicas that are at different batches are all found sound. */
  public static void busyScrub(long seed) {
    UpkeepLoad.run(
        seed,
        3,
        load -> {
          var hosts = load.hosts;
          hosts.faults().inject(Fault.SLOW_LINKS, hosts.host(3), SCRUB_INTERVAL.multipliedBy(2));
          for (var i = 0; i < 400; i++) {
            load.write(hosts.host(1), 0);
            hosts.runFor(Duration.ofMillis(20));
          }
          load.awaitAllConfirmed();
          assertThat(hosts.all()).allMatch(it -> load.statusOf(it).findings() == 0);
        });
  }

  /** A replica moves away, and leaves a checkpoint behind. The secret is deleted afterwards. */
  public static void movedReplica(long seed) {
    UpkeepLoad.run(
        seed,
        4,
        load -> {
          var hosts = load.hosts;
          var secret = load.writeToTables();
          var former = load.holders().get(0);
          load.change(former, it -> it.createCheckpoint(Purpose.COPY));
          load.await(former.operate(it -> it.setDraining(former.toString(), true)));
          hosts.await("the replica has moved", () -> !load.holders().contains(former));
          hosts.settle();
          load.delete(secret);
          load.oracle.runPastDeadline();
        });
  }

  /** The files of a damaged replica stay while only one other replica runs. */
  public static void lastCopies(long seed) {
    UpkeepLoad.run(
        seed,
        3,
        load -> {
          var hosts = load.hosts;
          load.writeToTables();
          var damaged = hosts.host(3);
          var databaseNumber = load.read(damaged, Replica::databaseNumber);
          hosts.host(1).kill();
          hosts.host(2).kill();
          load.flipBit(damaged);
          load.awaitSlowly("the damage is found", () -> !load.quarantineOf(damaged).isEmpty());
          hosts.runFor(SCRUB_INTERVAL);
          assertThat(load.quarantineOf(damaged)).hasSize(1);
          assertThat(load.statusOf(damaged).damage()).isNotEmpty();

          hosts.all().forEach(Host::start);
          load.awaitRefill(damaged, databaseNumber);
        });
  }

  /** An idle store erases, although one follower is down, which erases when it returns. */
  public static void followerIsDown(long seed) {
    UpkeepLoad.run(
        seed,
        3,
        load -> {
          var hosts = load.hosts;
          var kept = load.writeToTables();
          var secret = load.writeToTables();
          hosts.host(3).kill();
          hosts.requireAnswersThrough(hosts.host(1));
          load.delete(secret);
          load.oracle.runPastDeadline();

          load.oracle.faultsHaveEnded();
          hosts.settle();
          load.oracle.runPastDeadline();
          hosts
              .all()
              .forEach(it -> assertThat(load.oracle.placesWith(kept.text(), it)).isNotEmpty());
        });
  }

  /**
   * A checkpoint that is never closed has the secret in its tables, and retains another one. Each
   * of the checkpoints that follow is made while the pass runs.
   */
  public static void checkpoints(long seed) {
    UpkeepLoad.run(
        seed,
        3,
        load -> {
          var hosts = load.hosts;
          var source = hosts.host(1);
          var secret = load.writeToTables();
          var first = load.read(source, it -> it.createCheckpoint(Purpose.COPY)).id();
          load.delete(load.writeToTables());
          load.delete(secret);
          hosts.runFor(ERASE_WITHIN.multipliedBy(6).dividedBy(10));
          assertThat(load.read(source, Replica::checkpointIds))
              .as("before the last quarter")
              .contains(first);
          load.change(source, it -> it.createCheckpoint(Purpose.COPY));
          load.oracle.runPastDeadline();
        });
  }

  /** A view that was pinned before a deletion keeps the value through a compaction. */
  public static void openView(long seed) {
    UpkeepLoad.run(
        seed,
        3,
        load -> {
          var reader = load.hosts.host(1);
          var secret = load.writeToTables();
          var view = load.read(reader, Replica::pin);
          load.delete(secret);
          load.hosts.runFor(ERASE_WITHIN.multipliedBy(7).dividedBy(10));
          load.change(reader, replica -> view.close());
          load.oracle.runPastDeadline();
        });
  }

  /** The reader of a checkpoint has lost its disk, and an operator requests an erasure later. */
  public static void requestAndAbandonedCheckpoint(long seed) {
    UpkeepLoad.run(
        seed,
        3,
        load -> {
          var secret = load.writeToTables();
          load.change(load.hosts.host(1), it -> it.createCheckpoint(Purpose.COPY));

          load.writeToTables(); // The checkpoint retains this write.

          var activities = eraseOnRequest(load, secret);

          assertThat(activities)
              .anyMatch(it -> it.contains("until that node has read nothing for 2 s"))
              .noneMatch(it -> it.contains("archive"));
        });
  }

  /** A host has the files of a copy that it no longer needs, and an erasure is requested. */
  public static void requestAndAbandonedCopy(long seed) {
    UpkeepLoad.run(
        seed,
        3,
        load -> {
          var secret = load.writeToTables();
          abandonCopy(load, secret);

          var activities = eraseOnRequest(load, secret);

          assertThat(activities).anyMatch(it -> it.contains("no data has arrived for 2 s"));
        });
  }

  /**
   * Deletes the secret, and requires that a requested erasure ends long before the deadline would
   * end it. Returns what the nodes have reported meanwhile.
   */
  private static Set<String> eraseOnRequest(UpkeepLoad load, UpkeepLoad.Secret secret) {
    load.delete(secret);
    var asked = load.hosts.host(1);
    var erasure = JournalNode.get(asked.process().system()).maintenance().erasure();
    var request = ErasureRequest.ofAll();
    var began = load.hosts.time();
    var activities = new TreeSet<String>();

    load.await(asked.request(() -> erasure.begin(request)));
    load.awaitSlowly(
        "all have erased",
        () -> {
          var report = load.await(asked.request(() -> erasure.progress(request)));
          report.erasing().forEach(node -> activities.add(node.toString()));
          return report.remaining().isEmpty();
        });

    assertThat(load.hosts.time().minus(began))
        .as("the time of an erasure that has reported %s", activities)
        .isLessThan(ERASE_WITHIN.dividedBy(2));
    load.holders().forEach(it -> assertThat(load.oracle.placesWith(secret.text(), it)).isEmpty());
    return activities;
  }

  /** A host has the files of a copy that does not go on. */
  public static void abandonedCopy(long seed) {
    UpkeepLoad.run(
        seed,
        3,
        load -> {
          var secret = load.writeToTables();
          abandonCopy(load, secret);

          load.delete(secret);
          load.oracle.runPastDeadline();
        });
  }

  private static void abandonCopy(UpkeepLoad load, UpkeepLoad.Secret secret) {
    var source = load.hosts.host(1);
    var receiver = load.hosts.host(2);
    var checkpoint = load.read(source, it -> it.createCheckpoint(Purpose.COPY));
    var copy = load.read(receiver, it -> it.beginCopy(checkpoint));
    for (var file : checkpoint.files()) {
      var content =
          load.read(source, it -> it.readCheckpoint(checkpoint.id(), file.name(), 0, 1 << 20));
      load.change(receiver, replica -> copy.receive(file).append(content));
    }
    load.change(source, it -> it.deleteCheckpoint(checkpoint.id()));
    assertThat(load.oracle.placesWith(secret.text(), receiver))
        .anyMatch(it -> it.contains("/copy/"));
  }

  /** A copy has had no bytes when the pass begins, and gets them after its end. */
  public static void lateCopy(long seed) {
    UpkeepLoad.run(
        seed,
        3,
        load -> {
          var source = load.hosts.host(1);
          var receiver = load.hosts.host(2);
          var secret = load.writeToTables();
          var checkpoint = load.read(source, it -> it.createCheckpoint(Purpose.COPY));
          var copy = load.read(receiver, it -> it.beginCopy(checkpoint));
          var underway = new LinkedHashMap<StoredFile, Bytes>();
          for (var file : checkpoint.files()) {
            underway.put(
                file,
                load.read(
                    source, it -> it.readCheckpoint(checkpoint.id(), file.name(), 0, 1 << 20)));
          }

          load.delete(secret);
          load.hosts.runFor(ERASE_WITHIN.multipliedBy(7).dividedBy(10));
          underway.forEach((file, content) ->
              load.change(
                  receiver, it -> catchThrowable(() -> copy.receive(file).append(content))));

          load.oracle.runPastDeadline();
        });
  }

  /** A node that has erased on request takes that back when it gets a new copy. */
  public static void requestAndCopy(long seed) {
    UpkeepLoad.run(
        seed,
        3,
        load -> {
          var secret = load.writeToTables();
          load.delete(secret);
          var asked = load.hosts.host(1);
          var erasure = JournalNode.get(asked.process().system()).maintenance().erasure();
          var request = ErasureRequest.ofAll();
          var began = load.hosts.time();
          load.await(asked.request(() -> erasure.begin(request)));
          Supplier<ErasureReport> progress =
              () -> load.await(asked.request(() -> erasure.progress(request)));
          load.awaitSlowly("all have erased", () -> progress.get().remaining().isEmpty());
          assertThat(load.hosts.time().minus(began)).isLessThan(ERASE_WITHIN.dividedBy(2));
          load.holders()
              .forEach(it -> assertThat(load.oracle.placesWith(secret.text(), it)).isEmpty());

          var refilled = load.hosts.host(3);
          var databaseNumber = load.read(refilled, Replica::databaseNumber);
          load.flipBit(refilled);
          load.awaitRefill(refilled, databaseNumber);
          assertThat(progress.get().erasing())
              .singleElement()
              .matches(it -> it.node().equals("n3"));
          load.awaitSlowly("it has erased again", () -> progress.get().remaining().isEmpty());
        });
  }

  /**
   * Secrets are written and deleted under random faults, on three or four hosts, while each host
   * scrubs every few seconds. Then one replica may diverge.
   */
  public static Hosts chaos(long seed) {
    return UpkeepLoad.run(
        seed,
        seed % 3 == 0 ? 4 : 3,
        load -> {
          var hosts = load.hosts;
          var faults = hosts.faults().someOf(Fault.ALL);
          load.oracle.expectFaults();
          for (var step = 0; step < 12; step++) {
            hosts
                .faults()
                .inject(
                    hosts.anyOf(faults),
                    hosts.anyOf(hosts.all()),
                    hosts.upTo(Duration.ofSeconds(8)));
            if (step == 6 && hosts.all().size() > 3 && !hosts.running().isEmpty()) {
              var drained = hosts.anyOf(hosts.all()).toString();
              hosts.anyOf(hosts.running()).operate(it -> it.setDraining(drained, true));
            }
            writeAndDelete(load, hosts.upTo(Duration.ofSeconds(6)));
          }
          hosts.settle();
          load.oracle.faultsHaveEnded();
          load.awaitAllConfirmed();
          writeAndDelete(load, ERASE_WITHIN.dividedBy(2));

          var victim = hosts.anyOf(load.holders());
          var databaseNumber = load.read(victim, Replica::databaseNumber);
          if (hosts.random().nextBoolean()) {
            load.stopAndDiverge(victim);
            victim.start();
            load.awaitRefill(victim, databaseNumber);
          }
          load.oracle.runPastDeadline();
        });
  }

  private static void writeAndDelete(UpkeepLoad load, Duration duration) {
    var hosts = load.hosts;
    var end = hosts.time().plus(duration);
    while (hosts.time().compareTo(end) < 0) {
      if (!hosts.running().isEmpty()) {
        var host = hosts.anyOf(hosts.running());
        load.write(host, hosts.random().nextInt(hosts.groups()))
            .thenAccept(secret ->
                hosts.later(hosts.upTo(Duration.ofSeconds(5)), () -> delete(load, secret)));
      }
      hosts.runFor(Duration.ofMillis(300));
    }
  }

  private static void delete(UpkeepLoad load, UpkeepLoad.Secret secret) {
    load.hosts.running().stream().findFirst().ifPresent(host -> load.delete(host, secret));
  }
}
