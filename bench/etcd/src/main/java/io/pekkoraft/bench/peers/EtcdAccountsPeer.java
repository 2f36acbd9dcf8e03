package io.pekkoraft.bench.peers;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * etcd with a key for each account. A command overwrites a balance, which is less work than a
 * deposit, because etcd would need a read and a conditional write for that.
 */
public final class EtcdAccountsPeer extends EtcdPeer {
  /** The default of etcd's {@code --max-txn-ops}. */
  private static final int PUTS_PER_TRANSACTION = 128;

  private final Keys keys = new Keys();

  /** The first peer creates the keys in transactions, because single writes would take minutes. */
  @Override
  public void start(PeerOptions options) throws Exception {
    super.start(options);
    if (options.number() != 1) {
      return;
    }
    var balance = ByteSequence.from(new byte[Long.BYTES]);
    for (var left = Keys.COUNT; left > 0; left -= PUTS_PER_TRANSACTION) {
      var puts =
          Stream.generate(() -> Op.put(nextKey(), balance, PutOption.DEFAULT))
              .limit(Math.min(left, PUTS_PER_TRANSACTION))
              .toArray(Op[]::new);
      client().getKVClient().txn().Then(puts).commit().get(1, TimeUnit.MINUTES);
    }
  }

  private ByteSequence nextKey() {
    return ByteSequence.from(keys.next(), StandardCharsets.UTF_8);
  }

  @Override
  public void propose(byte[] command, Callback callback) {
    client()
        .getKVClient()
        .put(nextKey(), ByteSequence.from(command))
        .whenComplete((reply, failure) -> callback.completed(failure));
  }
}
