package io.pekkoraft.internal.core.common.util;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Utility methods for combining and awaiting {@code CompletionStage}s. */
public final class CompletionStages {
  private CompletionStages() {}

  public static <A, R> CompletionStage<Optional<R>> mapIfPresent(
      Optional<A> value, Function<A, CompletionStage<R>> call) {
    return value.isEmpty()
        ? CompletableFuture.completedFuture(Optional.empty())
        : call.apply(value.get()).thenApply(Optional::of);
  }

  /**
   * Returns a future that completes with the results of all stages, in the order of the stages. If
   * a stage fails, the future fails, but only after all stages have completed.
   */
  public static <R> CompletableFuture<List<R>> all(
      Collection<? extends CompletionStage<R>> stages) {
    var futures = stages.stream().map(CompletionStage::toCompletableFuture).toList();
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> futures.stream().map(CompletableFuture::join).toList());
  }

  /**
   * Blocks until the stage has completed, and returns its result. If the stage has failed, this
   * method throws the original exception, even if it is a checked exception.
   */
  public static <R> R await(CompletionStage<R> result) {
    try {
      return result.toCompletableFuture().join();
    } catch (CompletionException e) {
      return new scala.util.Failure<R>(ExceptionCauses.unwrapped(e)).get();
    }
  }
}
