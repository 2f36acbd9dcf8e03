package shop;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Protects the cluster from overload by limiting the asks that this node has in flight. Cluster
 * Sharding accepts every command, and runs it even after its ask has timed out. Without a limit,
 * the queues grow until nearly all asks time out. With one, the excess is refused at once, and the
 * rest is answered in time. Thread-safe.
 */
final class AskLimit {
  /** The command was not sent, so the client may safely repeat it. */
  static final class Exceeded extends RuntimeException {
    Exceeded() {
      super(
          "The shop is overloaded. Try again later.", null, false, /* writableStackTrace= */ false);
    }
  }

  private final Semaphore permits;

  AskLimit(int maxInFlight) {
    this.permits = new Semaphore(maxInFlight);
  }

  /** Starts the ask, or fails with {@link Exceeded}. */
  <T> CompletionStage<T> run(Supplier<CompletionStage<T>> ask) {
    if (!permits.tryAcquire()) {
      return CompletableFuture.failedFuture(new Exceeded());
    }
    try {
      return ask.get().whenComplete((reply, failure) -> permits.release());
    } catch (RuntimeException e) {
      permits.release();
      throw e;
    }
  }
}
