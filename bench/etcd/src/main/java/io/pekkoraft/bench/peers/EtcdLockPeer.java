package io.pekkoraft.bench.peers;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Lock;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The lock service of etcd. A command waits for the one lock, and releases it at once. Each
 * contender keeps its lease, which is so long that it needs no renewal.
 */
public final class EtcdLockPeer extends EtcdPeer {
  private static final ByteSequence NAME = ByteSequence.from("lock", StandardCharsets.UTF_8);
  private static final Duration TIME_TO_LIVE = Duration.ofDays(1);

  private final Queue<Long> unusedLeases = new ConcurrentLinkedQueue<>();
  private Lock locks;

  @Override
  public void start(PeerOptions options) throws Exception {
    super.start(options);
    locks = client().getLockClient();
  }

  @Override
  public void propose(byte[] unused, Callback callback) {
    var lease = takeLease();
    locks
        .lock(NAME, lease)
        .thenCompose(held -> locks.unlock(held.getKey()))
        .whenComplete((released, failure) -> {
          unusedLeases.add(lease);
          callback.completed(failure);
        });
  }

  private long takeLease() {
    var lease = unusedLeases.poll();
    return lease != null
        ? lease
        : client().getLeaseClient().grant(TIME_TO_LIVE.toSeconds()).join().getID();
  }
}
