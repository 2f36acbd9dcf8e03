package io.pekkoraft.bench.cluster;

import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.load.Workload.Caller;
import io.pekkoraft.bench.load.Workload.Operation;
import io.pekkoraft.bench.load.Workload.Variant;
import java.util.Locale;

/** An implementation of Raft, with the cases that it can run. */
public enum Implementation {
  PEKKO_RAFT("PekkoRaftPeer"),
  AERON("AeronPeer"),
  MICRORAFT("MicroRaftPeer"),
  SOFAJRAFT("SofaJRaftPeer"),
  JGROUPS_RAFT("JGroupsRaftPeer"),
  RATIS("RatisPeer"),
  ETCD("EtcdPeer");

  private final String peerClass;

  Implementation(String peerClass) {
    this.peerClass = peerClass;
  }

  /** The name of its {@link io.pekkoraft.bench.peers.RaftPeer}, without the package. */
  String peerClass() {
    return peerClass;
  }

  /** The directory of its Maven module. */
  String module() {
    return this == PEKKO_RAFT ? "plain-group" : toString();
  }

  /** Whether each peer is a separate server, whose JVM is an outside client. */
  boolean isServer() {
    return this == ETCD;
  }

  boolean supports(Workload workload) {
    var operation = workload.operation();
    var caller = workload.caller();
    var variant = workload.variant();
    var isBytes = variant == Variant.PLAIN || variant == Variant.SLOW;
    var isRecord = variant == Variant.JACKSON || variant == Variant.ORDER;
    if (this == PEKKO_RAFT) {
      return true;
    }
    if (operation.startsCluster()) {
      return operation != Operation.RECOVERY && variant == Variant.PLAIN;
    }
    if (this == ETCD) {
      return caller == Caller.OUTSIDE && (variant == Variant.PLAIN || variant == Variant.DISK);
    }
    var hasClient = this == AERON && operation == Operation.WRITE;
    return operation != Operation.LOCK
        && (caller == Caller.LEADER || (hasClient && caller.hasOwnProcess()))
        && (isBytes || (isRecord && (this == AERON || this == MICRORAFT)));
  }

  /** The name on the command line. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
