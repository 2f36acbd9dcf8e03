package io.pekkoraft;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Waits for asynchronous results in tests. */
public final class Futures {
  private Futures() {}

  /** The result of {@code stage}. Throws an exception if it takes longer than 90 s. */
  public static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(90, TimeUnit.SECONDS);
  }

  /**
   * The name of the thread that completes the future of a request. The request may be sent more
   * than once.
   */
  public static String callbackThread(Supplier<CompletionStage<?>> request) throws Exception {
    var callingThread = Thread.currentThread().getName();
    // A callback runs on this thread if the result arrives before the callback is added.
    // The request is then repeated.
    return awaitValue(
        () -> await(request.get().handle((result, failure) -> Thread.currentThread().getName())),
        name -> !name.equals(callingThread));
  }

  /** Waits until a condition holds, and fails after two minutes. */
  public static void awaitUntil(Callable<Boolean> condition) throws Exception {
    awaitValue(condition, Boolean::booleanValue);
  }

  /** Waits until a value satisfies {@code condition}, and fails after two minutes. */
  public static <T> T awaitValue(Callable<T> value, Predicate<? super T> condition)
      throws Exception {
    return awaitValue(Duration.ofMinutes(2), value, condition);
  }

  /** Waits until a value satisfies {@code condition}, and fails after {@code patience}. */
  public static <T> T awaitValue(
      Duration patience, Callable<T> value, Predicate<? super T> condition) throws Exception {
    var began = System.nanoTime();
    var latest = value.call();
    while (!condition.test(latest)) {
      if (System.nanoTime() - began > patience.toNanos()) {
        throw new AssertionError(
            "The condition does not hold after %d s. The last value is %s"
                .formatted(patience.toSeconds(), latest));
      }
      await(
          CompletableFuture.runAsync(
              () -> {}, CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS)));
      latest = value.call();
    }
    return latest;
  }
}
