package io.pekkoraft.bench.peers;

/**
 * One peer of a replicated system. The load calls it directly on the leader, without a client on
 * another machine in between. All methods but {@link #start} may be called by several threads.
 */
public interface RaftPeer extends AutoCloseable {
  /** Called once when a request has ended. */
  @FunctionalInterface
  interface Callback {
    /**
     * @param failure null if the request succeeded
     */
    void completed(Throwable failure);
  }

  /** Starts the peer; returns when it has recovered its log and can take part in an election. */
  void start(PeerOptions options) throws Exception;

  /** Whether this peer leads the group and accepts requests. */
  boolean isLeader();

  /**
   * Replicates a command. The callback is called when the command is on the disks of a quorum and
   * the state machine has applied it.
   */
  void propose(byte[] command, Callback callback) throws Exception;

  /** Sends a linearizable read. */
  void read(Callback callback) throws Exception;

  /** The id of the process that has the log: this one, unless the system is a separate server. */
  default long serverPid() {
    return ProcessHandle.current().pid();
  }

  /** The time that reading the log at the start has taken, in nanoseconds; 0 if it is not known. */
  default long recoveryNanos() {
    return 0;
  }

  /** Ends all processes that {@link #start} has started. This process ends afterwards. */
  @Override
  default void close() {}
}
