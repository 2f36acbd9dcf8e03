package io.pekkoraft.bench.peers;

import io.aeron.cluster.client.AeronCluster;
import io.pekkoraft.bench.load.Requests.Callback;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * A client's session, whose replies come in the order of its messages. Aeron's client is not
 * thread-safe, so one thread sends and polls for all callers.
 */
final class AeronSession {
  private static final long KEEP_ALIVE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Queue<Message> unsent = new ConcurrentLinkedQueue<>();
  private final Queue<Callback> unanswered = new ArrayDeque<>();
  private final UnsafeBuffer buffer = new UnsafeBuffer();

  private record Message(byte[] bytes, Callback callback) {}

  /** Connects, and starts the thread. */
  AeronSession(AeronCluster.Context context, IdleStrategy idle) {
    var cluster =
        AeronCluster.connect(
            context
                .messageTimeoutNs(TimeUnit.SECONDS.toNanos(30))
                .egressListener((id, time, reply, offset, length, header) ->
                    unanswered.remove().accept(reply.getLong(offset), null)));
    Thread.ofPlatform().name("aeron-session").daemon().start(() -> run(cluster, idle));
  }

  void send(byte[] bytes, Callback callback) {
    unsent.add(new Message(bytes, callback));
  }

  private void run(AeronCluster cluster, IdleStrategy idle) {
    var keptAlive = System.nanoTime();
    while (true) {
      var work = cluster.pollEgress() + offerUnsent(cluster);
      if (System.nanoTime() - keptAlive > KEEP_ALIVE_NANOS && cluster.sendKeepAlive()) {
        keptAlive = System.nanoTime();
      }
      idle.idle(work);
    }
  }

  /** Sends messages until the cluster pushes back, and returns their number. */
  private int offerUnsent(AeronCluster cluster) {
    var count = 0;
    for (var next = unsent.peek(); next != null; next = unsent.peek()) {
      buffer.wrap(next.bytes());
      if (cluster.offer(buffer, 0, buffer.capacity()) < 0) {
        break;
      }
      unanswered.add(unsent.remove().callback());
      count++;
    }
    return count;
  }
}
