package io.pekkoraft.bench.peers;

import io.pekkoraft.bench.load.Requests;
import io.pekkoraft.bench.load.Workload;

/**
 * One process of a replicated system: a peer, or {@linkplain PeerOptions#isClient a client}. One
 * thread calls all methods but {@link #close}.
 */
public interface RaftPeer extends AutoCloseable {
  void start(PeerOptions options) throws Exception;

  /**
   * Whether this peer leads the group that serves the workload. A system with several groups starts
   * its peer of that group at the first call.
   */
  boolean leads(Workload workload);

  /** Prepares the requests of a workload whose group has a leader. */
  Requests open(Workload workload) throws Exception;

  /** The id of the process that has the log: this one, unless the system is a separate server. */
  default long serverPid() {
    return ProcessHandle.current().pid();
  }

  /** Ends all processes that {@link #start} has started. This process ends afterwards. */
  @Override
  default void close() {}
}
