package io.pekkoraft.internal.core.common.pekko;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import scala.Function1;
import scala.Option;
import scala.concurrent.Awaitable;
import scala.concurrent.CanAwait;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;
import scala.concurrent.duration.Duration;
import scala.util.Try;

/**
 * The result of a call to a persistence plugin, as both a Scala future and a {@code
 * CompletionStage}.
 *
 * <p>The methods of Pekko's Java API for plugins return the former in Pekko 1 and the latter in
 * Pekko 2, so to the JVM they are different methods. If a method that returns this type overrides
 * both variants, the compiler generates a bridge method for each, and one class file runs on both
 * versions.
 */
public final class PluginFuture<T extends @Nullable Object> extends CompletableFuture<T>
    implements Future<T> {
  private final Future<T> result;

  private PluginFuture(Future<T> result) {
    this.result = result;
  }

  static <T extends @Nullable Object> PluginFuture<T> of(Future<T> result) {
    var both = new PluginFuture<>(result);
    result.onComplete(
        outcome ->
            outcome.isSuccess()
                ? both.complete(outcome.get())
                : both.completeExceptionally(outcome.failed().get()),
        ExecutionContext.parasitic$.MODULE$);
    return both;
  }

  @Override
  public <U> void onComplete(Function1<Try<T>, U> callback, ExecutionContext executor) {
    result.onComplete(callback, executor);
  }

  @Override
  public boolean isCompleted() {
    return result.isCompleted();
  }

  @Override
  public Option<Try<T>> value() {
    return result.value();
  }

  @Override
  public <S> Future<S> transform(Function1<Try<T>, Try<S>> step, ExecutionContext executor) {
    return result.transform(step, executor);
  }

  @Override
  public <S> Future<S> transformWith(Function1<Try<T>, Future<S>> step, ExecutionContext executor) {
    return result.transformWith(step, executor);
  }

  @Override
  public Awaitable<T> ready(Duration atMost, CanAwait permit)
      throws InterruptedException, TimeoutException {
    result.ready(atMost, permit);
    return this;
  }

  @Override
  public T result(Duration atMost, CanAwait permit) throws InterruptedException, TimeoutException {
    return result.result(atMost, permit);
  }
}
