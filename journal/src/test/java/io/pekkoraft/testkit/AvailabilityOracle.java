package io.pekkoraft.testkit;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Checks during a simulation that the event store stays available. The oracle periodically appends
 * an event to each Raft group of the store, using the hosts in turn. It fails the simulation if a
 * group does not respond within {@link #BOUND} although a majority of the group's replicas is up
 * and connected.
 */
final class AvailabilityOracle {
  /**
   * Counts from the last fault or answer. It includes the 3 s that a node with a new address waits,
   * and up to 3 s until a request uses a host that reaches the leader.
   */
  static final Duration BOUND = Duration.ofSeconds(8);

  private static final Duration REQUEST_INTERVAL = Duration.ofMillis(500);

  private final Hosts hosts;
  private final long[] waitingSince;

  private int round;

  AvailabilityOracle(Hosts hosts) {
    this.hosts = hosts;
    this.waitingSince = new long[hosts.groups()];
  }

  void restartClocks() {
    Arrays.fill(waitingSince, hosts.world().now());
  }

  /** Begins to send requests. The groups must have formed, which needs all founders. */
  void start() {
    restartClocks();
    nextRound();
  }

  private void nextRound() {
    hosts.later(REQUEST_INTERVAL, this::nextRound);
    round++;
    var running = hosts.running();
    for (var group = 0; group < hosts.groups(); group++) {
      check(group);
      if (!running.isEmpty()) {
        append(running.get((round + group) % running.size()), group);
      }
    }
  }

  CompletableFuture<Void> append(Host host, int group) {
    return hosts
        .eventOracle()
        .append(host, group)
        .thenRun(() -> waitingSince[group] = hosts.world().now());
  }

  private void check(int group) {
    if (!hasConnectedMajority(Placement.groupName(group))) {
      waitingSince[group] = hosts.world().now();
    } else if (hosts.world().now() - waitingSince[group] > BOUND.toNanos()) {
      fail(
          group,
          "has not answered for "
              + BOUND.toSeconds()
              + " s, although a majority is up and connected");
    }
  }

  private void fail(int group, String problem) {
    hosts.world().fail(new AssertionError(Placement.groupName(group) + " " + problem + "."));
  }

  /** During a move, the old and the new replicas both need a majority. */
  private boolean hasConnectedMajority(String group) {
    var tables = new ArrayList<>(List.of(hosts.table()));
    for (var move : hosts.table().moves()) {
      if (move.group().equals(group)) {
        tables.addAll(tables.stream().map(table -> table.withCompleted(move)).toList());
      }
    }
    var replicas =
        hosts.running().stream()
            .filter(
                host -> hosts.groupsOn(host).contains(group) && !hosts.faults().isImpaired(host))
            .toList();
    for (var subset = 1L; subset < 1 << replicas.size(); subset++) {
      var chosen = BitSet.valueOf(new long[] {subset}).stream().mapToObj(replicas::get).toList();
      if (tables.stream().allMatch(table -> isMajority(chosen, table, group))
          && chosen.stream()
              .allMatch(one -> chosen.stream().allMatch(other -> areConnected(one, other)))) {
        return true;
      }
    }
    return false;
  }

  private static boolean isMajority(List<Host> chosen, PlacementTable table, String group) {
    var members = table.groups().get(group);
    return 2
            * chosen.stream()
                .flatMap(host -> table.dataDirNumberOf(host.dataDirId()).stream())
                .filter(members::contains)
                .count()
        > members.size();
  }

  private boolean areConnected(Host one, Host other) {
    return one == other
        || hosts.network().connects(one.process(), other.process())
            && (one.knowsAddressOf(other) || other.knowsAddressOf(one));
  }
}
