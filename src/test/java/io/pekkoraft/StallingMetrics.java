package io.pekkoraft;

import io.pekkoraft.internal.core.raft.wal.WalMetrics;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Simulates a stalled disk through the metrics callback of the write-ahead log (WAL). After {@link
 * #beginStall}, the callback blocks the WAL's thread after its next sync, until the test calls
 * {@link #endStall}.
 */
public final class StallingMetrics implements WalMetrics, WalMetrics.Factory {
  private static volatile CompletableFuture<Void> stall = CompletableFuture.completedFuture(null);

  public static void beginStall() {
    stall = new CompletableFuture<Void>().orTimeout(2, TimeUnit.MINUTES);
  }

  public static void endStall() {
    stall.complete(null);
  }

  @Override
  public WalMetrics of(ClassicActorSystemProvider system) {
    return this;
  }

  @Override
  public void synced(int writes, long bytes, Duration duration) {
    stall.join();
  }
}
