package io.pekkoraft.bench.peers;

import io.aeron.cluster.client.AeronCluster;
import io.pekkoraft.bench.peers.RaftPeer.Callback;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.agrona.concurrent.SleepingMillisIdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * The client in the leader's process. It has one session, whose replies come in the order of its
 * messages. Aeron's client is not thread-safe, so one thread sends and polls for all callers.
 */
final class AeronSession {
  private static final String CHANNEL = "aeron:ipc?term-length=4m";
  private static final long KEEP_ALIVE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Queue<Message> unsent = new ConcurrentLinkedQueue<>();
  private final Queue<Callback> unanswered = new ArrayDeque<>();
  private final UnsafeBuffer buffer = new UnsafeBuffer();
  private volatile boolean isConnected;

  private record Message(byte[] bytes, Callback callback) {}

  private AeronSession() {}

  /** Starts the thread, which connects when this member has come to lead. */
  static AeronSession start(String buffers, BooleanSupplier isLeader) {
    var session = new AeronSession();
    var thread = new Thread(() -> session.run(buffers, isLeader), "aeron-session");
    thread.setDaemon(true);
    thread.start();
    return session;
  }

  boolean isConnected() {
    return isConnected;
  }

  void send(byte[] bytes, Callback callback) {
    unsent.add(new Message(bytes, callback));
  }

  private void run(String buffers, BooleanSupplier isLeader) {
    var sleep = new SleepingMillisIdleStrategy(5);
    while (!isLeader.getAsBoolean()) {
      sleep.idle();
    }
    var cluster = connect(buffers);
    isConnected = true;
    var idle = AeronPeer.idleStrategy();
    var keptAlive = System.nanoTime();
    while (true) {
      var work = cluster.pollEgress() + offerUnsent(cluster);
      if (System.nanoTime() - keptAlive > KEEP_ALIVE_NANOS && cluster.sendKeepAlive()) {
        keptAlive = System.nanoTime();
      }
      idle.idle(work);
    }
  }

  private AeronCluster connect(String buffers) {
    return AeronCluster.connect(
        new AeronCluster.Context()
            .aeronDirectoryName(buffers)
            .ingressChannel(CHANNEL)
            .egressChannel(CHANNEL)
            .messageTimeoutNs(TimeUnit.SECONDS.toNanos(30))
            .egressListener(
                (id, time, reply, offset, length, header) -> unanswered.remove().completed(null)));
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
