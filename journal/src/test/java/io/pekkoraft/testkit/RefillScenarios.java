package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.Placement;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * Scenarios in which a host loses its event store under load and copies its replica from another
 * node, while a fault occurs in the middle of the copy. Afterward, the oracles that {@link
 * Hosts#settle} runs check that each replica contains exactly the committed writes.
 */
final class RefillScenarios {
  private static final String GROUP = Placement.groupName(0);

  private final Hosts hosts;
  private final Host source;
  private final Host receiver;

  private RefillScenarios(Hosts hosts) {
    this.hosts = hosts;
    this.source = hosts.lastLeaderOf(GROUP);
    this.receiver = hosts.all().stream().filter(host -> host != source).findFirst().orElseThrow();
  }

  /** One refill for each fault. The copy keeps its checkpoint, unless that is damaged. */
  static void interrupted(long seed) {
    List<Consumer<RefillScenarios>> faults =
        List.of(
            scenario -> scenario.source.transferLeaderships(),
            scenario -> scenario.cutPower(scenario.source),
            scenario -> scenario.cutPower(scenario.receiver),
            scenario -> scenario.hosts.network().flipNextBulkReply());
    Hosts.run(
        seed,
        3,
        hosts -> {
          hosts.settle();
          var load = new EntityLoad(hosts);
          load.start(Duration.ofMillis(200));
          load.expectFaults();
          hosts.runFor(Duration.ofSeconds(12)); // The peers take a snapshot.
          faults.forEach(fault -> new RefillScenarios(hosts).refill(fault, true));
          new RefillScenarios(hosts).refill(RefillScenarios::damageCheckpoint, false);
          load.finish();
        });
  }

  private void cutPower(Host host) {
    host.losePower();
    host.start();
  }

  /** Flips a bit in the last table that the receiver will fetch. */
  private void damageCheckpoint() {
    var table =
        filesOf(source, "/checkpoint-").stream()
            .filter(file -> file.toString().endsWith(".sst"))
            .max(Comparator.comparing(RefillScenarios::numberOf))
            .orElseThrow();
    source.expectDamageOf(GROUP);
    hosts.disturb("a bit flips in " + table + " of " + source);
    SimulatedStore.on(source.disk()).files().flipBit(table, 100);
  }

  private static int numberOf(Path table) {
    return Integer.parseInt(table.getFileName().toString().replace(".sst", ""));
  }

  private void refill(Consumer<RefillScenarios> fault, boolean keepsCheckpoint) {
    receiver.losePower();
    SimulatedStore.on(receiver.disk()).lose();
    var copies = receiver.copies();
    var endDelay = hosts.network().disturb(receiver, Duration.ofMillis(50), 0);
    receiver.start();
    hosts.await("the copy has begun", () -> !filesOf(receiver, "/copy/").isEmpty());
    var checkpoints = checkpoints();
    fault.accept(this);
    hosts.await("the copy is installed", () -> hasInstalledSince(copies));
    assertThat(checkpoints).hasSize(1);
    assertThat(checkpoints().equals(checkpoints))
        .as("the same checkpoint")
        .isEqualTo(keepsCheckpoint);
    endDelay.run();
    hosts.settle();
    hosts.await(
        "nothing of the copy is left",
        () -> checkpoints().isEmpty() && filesOf(receiver, "/copy/").isEmpty());
  }

  private boolean hasInstalledSince(int copies) {
    return receiver.copies() > copies;
  }

  /** The directories of the checkpoints on all hosts. */
  private List<Path> checkpoints() {
    return hosts.all().stream()
        .flatMap(host -> filesOf(host, "/checkpoint-").stream())
        .map(Path::getParent)
        .distinct()
        .toList();
  }

  private static List<Path> filesOf(Host host, String part) {
    return SimulatedStore.on(host.disk()).files().allFiles().keySet().stream()
        .filter(file -> file.toString().contains(part))
        .toList();
  }
}
