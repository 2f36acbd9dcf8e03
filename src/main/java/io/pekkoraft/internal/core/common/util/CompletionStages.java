package io.pekkoraft.internal.core.common.util;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Combines asynchronous results. */
public final class CompletionStages {
  private CompletionStages() {}

  public static <A, R> CompletionStage<Optional<R>> mapIfPresent(
      Optional<A> value, Function<A, CompletionStage<R>> call) {
    return value.isEmpty()
        ? CompletableFuture.completedFuture(Optional.empty())
        : call.apply(value.get()).thenApply(Optional::of);
  }

  /** Completes with the results in their order, or fails when all have ended and one has failed. */
  public static <R> CompletableFuture<List<R>> all(
      Collection<? extends CompletionStage<R>> stages) {
    var futures = stages.stream().map(CompletionStage::toCompletableFuture).toList();
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> futures.stream().map(CompletableFuture::join).toList());
  }

  /** Blocks, and returns the result or throws the original exception, even a checked one. */
  public static <R> R await(CompletionStage<R> result) {
    try {
      return result.toCompletableFuture().join();
    } catch (CompletionException e) {
      return new scala.util.Failure<R>(ExceptionCauses.unwrapped(e)).get();
    }
  }
}
