package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.admin.backup.BackupProgress;
import io.pekkoraft.admin.backup.RestoreTarget;
import io.pekkoraft.store.javadsl.Backups;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Gives a cluster an archive, and later takes all its disks. */
final class Disaster {
  static final String METRIC = "pekko_raft_archive_age_seconds";
  private static final Pattern AGE = Pattern.compile("(?m)^" + METRIC + "\\S* (\\S+)");

  private final ShopCluster cluster;
  private final UnaryOperator<String> locations;

  /**
   * @param locations returns the location of an archive for its name
   */
  Disaster(ShopCluster cluster, UnaryOperator<String> locations) {
    this.cluster = cluster;
    this.locations = locations;
    archiveTo(location());
  }

  /** Of the archive before the disaster. */
  String location() {
    return locations.apply("first");
  }

  private void archiveTo(String location) {
    cluster.set("pekko-raft.archive.location = \"" + location + "\"");
  }

  /** The value of the metric on any node. */
  double age() throws Exception {
    return Double.parseDouble(
        AGE.matcher(admin("/metrics").body()).results().findFirst().orElseThrow().group(1));
  }

  /** The restorable instant in the console of any node. */
  Instant shown() throws Exception {
    var newest = admin("/raft/cluster").json().at("/archive/newest");
    return newest.isTextual() ? Instant.parse(newest.asText()) : Instant.EPOCH;
  }

  private ShopNode.Response admin(String path) throws Exception {
    return cluster.poll(() -> cluster.anyNode().admin(path), ShopNode.Response::isOk);
  }

  Instant awaitArchived() throws Exception {
    var now = Instant.now();
    var shown = cluster.poll(this::shown, now::isBefore);
    cluster.report("archived after %s", Duration.between(now, Instant.now()));
    return shown;
  }

  /**
   * Destroys three nodes under load, restores them with an interruption, and requires each sale up
   * to the last instant that a console has shown.
   *
   * @param delay the least time for which the consoles are watched before
   * @return the time whose writes are lost
   */
  Duration strike(Load load, Duration delay) throws Exception {
    var soldBy = new TreeMap<Instant, Map<String, Long>>();
    var shown = Instant.EPOCH;
    var oldest = 0L;
    do {
      var sold = load.sold();
      soldBy.put(Instant.now(), sold);
      cluster.runFor(Duration.ofMillis(300));
      shown = Collections.max(List.of(shown, shown()));
      oldest = Math.max(oldest, Duration.between(shown, Instant.now()).toMillis());
      assertThat(soldBy.firstKey().plus(delay).plusSeconds(120))
          .as("the archive advances")
          .isAfter(Instant.now());
    } while (shown.isBefore(soldBy.firstKey())
        || soldBy.lastKey().isBefore(soldBy.firstKey().plus(delay)));
    assertThat(age()).isNotNegative();
    cluster.kill(1, 2, 3);
    var killed = Instant.now();
    var nodes = cluster.nodes(1, 2, 3);
    nodes.forEach(ShopNode::wipe);

    var target = RestoreTarget.of(nodes.stream().map(ShopNode::dataDir).toList());
    assertThatThrownBy(
            () -> Backups.restoreArchive(location(), Optional.empty(), target, Disaster::interrupt))
        .hasMessageContaining("resume");
    var restored =
        Backups.restoreArchive(location(), Optional.empty(), target, step -> {}).backup().time();
    var lost = Duration.between(restored, killed);
    cluster.report("lost %s; the shown instant was at most %d ms old", lost, oldest);
    assertThat(restored).isAfterOrEqualTo(shown);

    load.rewindTo(soldBy.floorEntry(restored).getValue());
    archiveTo(locations.apply("second"));
    cluster.start(1, 2, 3);
    load.readProducts(); // Before a new sale could make up for a lost one.
    load.audit();
    return lost;
  }

  private static void interrupt(BackupProgress step) {
    if (step.fraction() > 0.9) {
      throw new CancellationException();
    }
  }
}
