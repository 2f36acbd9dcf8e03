package io.pekkoraft.bench;

import io.pekkoraft.bench.cluster.RaftSystem;
import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.load.Workload.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** A scenario of {@code run}: it compares the systems, or measures our library alone. */
enum Scenario {
  /** All systems with different numbers of commands in flight. */
  COMPARE,
  /** Our library and etcd: a lock that several clients contend for. Each hand-over is a "write". */
  LOCKS,

  /** Our library: with 100 000 pending timers, and with 1 000 subscribers that read nothing. */
  BYSTANDERS,

  /** Our library: writes that publish under keys, without and with 1 000 idle watchers. */
  WATCHERS,

  /** Our library: 1 to 1000 groups at the same total load. */
  GROUPS,

  /** Our library: 3, 5 and 7 peers. */
  CLUSTER_SIZE,
  /** Our library: commands of 16 B to 1 MiB. */
  PAYLOAD_SIZE,
  /** Our library: the time that a peer needs to read a log of a million entries. */
  RECOVERY;

  private static final int TOTAL_IN_FLIGHT = 256;

  /**
   * The options that a scenario may use.
   *
   * @param inFlight the numbers of commands in flight
   */
  record Parameters(List<RaftSystem> systems, List<Integer> inFlight, int payloadBytes) {}

  /** Whether the first system is compared with the others. */
  boolean compares() {
    return this == COMPARE || this == LOCKS;
  }

  /** The systems to measure; only {@link #COMPARE} lets the user choose. */
  List<RaftSystem> systems(Parameters parameters) {
    return switch (this) {
      case COMPARE -> parameters.systems();
      case LOCKS -> RaftSystem.LOCKS;
      case BYSTANDERS -> {
        var publishing = RaftSystem.BYSTANDERS.withProperty("bench.publish", "true");
        yield List.of(
            RaftSystem.BYSTANDERS,
            RaftSystem.BYSTANDERS.withName("timers").withProperty("bench.timers", "100000"),
            publishing.withName("publishing"),
            publishing.withName("subscribers").withProperty("bench.subscribers", "1000"));
      }
      case WATCHERS -> {
        var keyed =
            RaftSystem.BYSTANDERS.withProperty("bench.publish", "true").withProperty("bench.keys", "1000");
        yield List.of(
            keyed.withName("no-watchers"),
            keyed.withName("watchers").withProperty("bench.watchers", "1000"));
      }
      case GROUPS ->
          Stream.of(1, 10, 100, 1000)
              .map(groups ->
                  RaftSystem.PEKKO_RAFT
                      .withName(groups == 1 ? "1 group" : groups + " groups")
                      .withConfig("groups.conf")
                      .withProperty("bench.groups", "" + groups))
              .toList();

      case CLUSTER_SIZE ->
          Stream.of(3, 5, 7)
              .map(count -> RaftSystem.PEKKO_RAFT.withName(count + " peers").withPeers(count))
              .toList();
      case PAYLOAD_SIZE -> List.of(RaftSystem.PEKKO_RAFT.withConfig("large-commands.conf"));
      case RECOVERY ->
          List.of(
              RaftSystem.PEKKO_RAFT.withPeers(1).withConfig("no-snapshots.conf").withMaxHeap("4g"));
    };
  }

  /** The workloads for each system, in this order. */
  List<Workload> workloads(Parameters parameters) {
    var payload = parameters.payloadBytes();
    return switch (this) {
      case COMPARE -> {
        var workloads = new ArrayList<>(writes(parameters));
        workloads.add(Workload.of(Operation.READ, payload).withInFlight(TOTAL_IN_FLIGHT));
        workloads.add(Workload.of(Operation.READ_WITHOUT_QUORUM, payload));
        workloads.add(Workload.of(Operation.FAIL_OVER, payload)); // Ends the cluster.
        yield workloads;
      }
      case LOCKS -> writes(parameters);
      case GROUPS, BYSTANDERS, WATCHERS ->
          List.of(Workload.of(Operation.WRITE, payload).withInFlight(TOTAL_IN_FLIGHT));
      case CLUSTER_SIZE -> writes(parameters);
      case PAYLOAD_SIZE ->
          Stream.of(16, 256, 4 << 10, 64 << 10, 1 << 20)
              .map(bytes -> Workload.of(Operation.WRITE, bytes).withInFlight(16))
              .toList();
      case RECOVERY -> List.of(Workload.of(Operation.RECOVERY, payload));
    };
  }

  private static List<Workload> writes(Parameters parameters) {
    return parameters.inFlight().stream()
        .map(count -> Workload.of(Operation.WRITE, parameters.payloadBytes()).withInFlight(count))
        .toList();
  }

  /** The name on the command line. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
