package io.pekkoraft.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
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
import java.util.regex.Pattern;

/**
 * A test fixture for the loss of all disks. It configures an archive (a continuous backup) for a
 * {@link ShopCluster}. When the test calls {@link #strike}, the fixture kills the nodes, deletes
 * their data, and restores the cluster from the archive.
 */
final class Disaster {
  private static final Pattern AGE =
      Pattern.compile("(?m)^pekko_raft_archive_age_seconds\\S* (\\S+)");

  private final ShopCluster cluster;

  Disaster(ShopCluster cluster) {
    this.cluster = cluster;
    archiveTo(location());
  }

  /** That of the cluster before {@link #strike}. */
  String location() {
    return location("first");
  }

  /** A restored cluster needs an archive of its own. */
  void archiveElsewhere() {
    archiveTo(location("second"));
  }

  private String location(String name) {
    return cluster.directory().resolve("data/archive-" + name).toString();
  }

  private void archiveTo(String location) {
    cluster.set("pekko-raft.archive.location = \"" + location + "\"");
  }

  /** The value of the metric on any node. */
  double age() throws Exception {
    return Double.parseDouble(
        AGE.matcher(cluster.admin("/metrics").body()).results().findFirst().orElseThrow().group(1));
  }

  JsonNode status() throws Exception {
    return cluster.admin("/raft/cluster").json().path("archive");
  }

  /** The restorable instant in the console of any node. */
  Instant shown() throws Exception {
    var newest = status().path("newest");
    return newest.isTextual() ? Instant.parse(newest.asText()) : Instant.EPOCH;
  }

  /**
   * Destroys three nodes under load, restores them with an interruption, and requires each sale up
   * to the last instant that a console has shown.
   */
  void strike(Load load) throws Exception {
    var soldBy = new TreeMap<Instant, Map<String, Long>>();
    var shown = Instant.EPOCH;

    do {
      var sold = load.sold();
      soldBy.put(Instant.now(), sold);
      cluster.runFor(Duration.ofMillis(300));
      shown = Collections.max(List.of(shown, shown()));

      if (Instant.now().isAfter(soldBy.firstKey().plusSeconds(120))) {
        throw new AssertionError("The archive does not advance: " + status());
      }
    } while (shown.isBefore(soldBy.firstKey()));
    assertThat(age()).isNotNegative();
    cluster.kill(1, 2, 3);

    var nodes = cluster.nodes(1, 2, 3);
    nodes.forEach(ShopNode::wipe);

    var location = location();
    var target = RestoreTarget.of(nodes.stream().map(ShopNode::dataDir).toList());
    assertThatThrownBy(
            () -> Backups.restoreArchive(location, Optional.empty(), target, Disaster::interrupt))
        .hasMessageContaining("resume");
    var restored =
        Backups.restoreArchive(location, Optional.empty(), target, step -> {}).backup().time();

    assertThat(restored).isAfterOrEqualTo(shown);

    load.rewindTo(soldBy.floorEntry(restored).getValue());
    archiveElsewhere();
    cluster.start(1, 2, 3);
    load.readProducts(); // Before a new sale could make up for a lost one.
    load.audit();
  }

  private static void interrupt(BackupProgress step) {
    if (step.fraction() > 0.9) {
      throw new CancellationException();
    }
  }
}
