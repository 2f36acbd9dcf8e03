package io.pekkoraft.bench.peers;

import io.pekkoraft.StateMachine;
import io.pekkoraft.lock.HeldLock;
import io.pekkoraft.lock.Locks;

/** Pekko Raft's locks. A command waits for the one lock, and releases it at once. */
public final class PekkoRaftLockPeer extends PekkoRaftPeer {
  private Locks locks;

  @Override
  public void start(PeerOptions options) throws Exception {
    super.start(options);
    locks = Locks.start(actorSystem(), group());
  }

  @Override
  StateMachine<?> stateMachine() {
    return Locks.stateMachine();
  }

  @Override
  public void propose(byte[] unused, Callback callback) {
    locks
        .acquire("lock")
        .thenCompose(HeldLock::release)
        .whenComplete((released, failure) -> callback.completed(failure));
  }
}
