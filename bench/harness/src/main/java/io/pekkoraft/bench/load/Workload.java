package io.pekkoraft.bench.load;

import java.util.Locale;

/**
 * An operation with its load. Each is a row of the result tables.
 *
 * @param inFlight the constant number of requests without a reply
 * @param payloadBytes the size of a command
 */
public record Workload(Operation operation, int inFlight, int payloadBytes) {
  /** The operation that is measured. */
  public enum Operation {
    /** Commands, each synced to the disks of a quorum. */
    WRITE,
    /** Linearizable reads. */
    READ,
    /** Reads while all followers are stopped, so that none may be served. */
    READ_WITHOUT_QUORUM,
    /** The leader is killed with SIGKILL. */
    FAIL_OVER,
    /** A peer with a million entries in its log is restarted. */
    RECOVERY
  }

  public Workload {
    if (inFlight < 1) {
      throw new IllegalArgumentException("inFlight must be positive, but is " + inFlight);
    }
    if (payloadBytes < Long.BYTES) {
      throw new IllegalArgumentException(
          "A command needs at least " + Long.BYTES + " bytes, but has " + payloadBytes);
    }
  }

  /** A workload with one request in flight. */
  public static Workload of(Operation operation, int payloadBytes) {
    return new Workload(operation, 1, payloadBytes);
  }

  public Workload withInFlight(int requests) {
    return new Workload(operation, requests, payloadBytes);
  }

  /** Whether peers are stopped or killed, which requires a process for each of them. */
  public boolean stopsPeers() {
    return operation == Operation.READ_WITHOUT_QUORUM || operation == Operation.FAIL_OVER;
  }

  /** The text that {@link #parse} reads, without spaces. */
  public String format() {
    return operation + "/" + inFlight + "/" + payloadBytes;
  }

  public static Workload parse(String text) {
    var parts = text.split("/");
    return new Workload(
        Operation.valueOf(parts[0]), Integer.parseInt(parts[1]), Integer.parseInt(parts[2]));
  }

  /** A title for people, such as "writes, 64 in flight, 256 B". */
  public String title() {
    return switch (operation) {
      case WRITE -> "writes, " + inFlight + " in flight, " + size();
      case READ -> "linearizable reads, " + inFlight + " in flight";
      case READ_WITHOUT_QUORUM -> "reads with all followers stopped";
      case FAIL_OVER -> "kill -9 of the leader";
      case RECOVERY -> "recovery of 1 M entries of " + size();
    };
  }

  private String size() {
    return payloadBytes < 1024
        ? payloadBytes + " B"
        : payloadBytes < 1024 * 1024
            ? String.format(Locale.ROOT, "%d KiB", payloadBytes / 1024)
            : String.format(Locale.ROOT, "%d MiB", payloadBytes / 1024 / 1024);
  }
}
