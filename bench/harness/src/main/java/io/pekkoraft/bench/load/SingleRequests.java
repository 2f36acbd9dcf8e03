package io.pekkoraft.bench.load;

import io.pekkoraft.bench.peers.RaftPeer;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Sends one request after the other while the group has no leader or no quorum. */
public final class SingleRequests {
  /** How long to wait for the reply to a command before the next one is sent. */
  private static final Duration COMMIT_LIMIT = Duration.ofMillis(300);

  private SingleRequests() {}

  @FunctionalInterface
  private interface Request {
    void send(RaftPeer.Callback callback) throws Exception;
  }

  /**
   * Waits until this peer leads, and commits a command.
   *
   * @return the time of the reply in microseconds since 1970
   */
  public static long nextCommit(RaftPeer peer, int payloadBytes) throws InterruptedException {
    while (true) {
      if (peer.isLeader()
          && succeeds(
              callback -> peer.propose(ClosedLoop.command(payloadBytes), callback), COMMIT_LIMIT)) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
      }
      TimeUnit.MILLISECONDS.sleep(1);
    }
  }

  /** The number of reads that succeed within this time. */
  public static long countReads(RaftPeer peer, Duration duration) throws InterruptedException {
    var end = System.nanoTime() + duration.toNanos();
    var count = 0L;
    for (var left = duration.toNanos(); left > 0; left = end - System.nanoTime()) {
      if (succeeds(peer::read, Duration.ofNanos(left))) {
        count++;
      } else {
        TimeUnit.MILLISECONDS.sleep(1);
      }
    }
    return count;
  }

  private static boolean succeeds(Request request, Duration limit) throws InterruptedException {
    var reply = new CompletableFuture<Void>();
    try {
      request.send(failure -> {
        if (failure == null) {
          reply.complete(null);
        } else {
          reply.completeExceptionally(failure);
        }
      });
      reply.get(limit.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception refused) {
      return false;
    }
  }
}
