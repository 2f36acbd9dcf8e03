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

  /** Waits until a condition holds, and fails after two minutes. */
  /** The name of the thread that completes the future of a request. */
  public static String callbackThread(Supplier<CompletionStage<?>> request) throws Exception {
    var here = Thread.currentThread().getName();
    // A callback runs on this thread if the result arrives before the callback is added.
    return awaitValue(
        () -> await(request.get().handle((result, failure) -> Thread.currentThread().getName())),
        name -> !name.equals(here));
  }

  public static void awaitUntil(Callable<Boolean> condition) throws Exception {
    awaitValue(condition, Boolean::booleanValue);
  }

  /** Waits until a value satisfies {@code condition}, and fails after two minutes. */
  public static <T> T awaitValue(Callable<T> value, Predicate<? super T> condition)
      throws Exception {
    var began = System.nanoTime();
    var now = value.call();
    while (!condition.test(now)) {
      if (System.nanoTime() - began > Duration.ofMinutes(2).toNanos()) {
        throw new AssertionError(
            "The condition does not hold after two minutes. The last value is " + now);
      }
      await(
          CompletableFuture.runAsync(
              () -> {}, CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS)));
      now = value.call();
    }
    return now;
  }
}
