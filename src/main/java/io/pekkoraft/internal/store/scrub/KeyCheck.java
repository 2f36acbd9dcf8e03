package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.core.common.util.BackgroundJob.Next;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.scrub.ReplicaComparison.Span;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;

/**
 * Compares the keys of one replica with the other replicas, span by span, from some key to the end.
 *
 * <p>Each span has read handles of its own, because a pass takes hours, and an open handle delays
 * erasures. Spans of different batches still cover all data: damage to a key stays until a batch
 * replaces that key on all replicas.
 */
final class KeyCheck implements ScrubCheck {
  private static final int ATTEMPTS = 3;

  private final Function<Bytes, CompletableFuture<Span>> spans;
  private final Consumer<Bytes> position;
  private final Consumer<ComparisonResult> onEnd;
  private Bytes from;
  private Optional<CompletableFuture<Span>> comparing = Optional.empty();
  private int attempts;
  private ComparisonResult worst = ComparisonResult.SOUND;

  /**
   * @param spans compares the span that begins at a key
   * @param position gets the key at which a later check must begin. It never passes a difference,
   *     which that check would miss
   * @param onEnd gets the worst verdict of the spans
   */
  KeyCheck(
      Bytes first,
      Function<Bytes, CompletableFuture<Span>> spans,
      Consumer<Bytes> position,
      Consumer<ComparisonResult> onEnd) {
    this.from = first;
    this.spans = spans;
    this.position = position;
    this.onEnd = onEnd;
  }

  @Override
  public Next step(IntConsumer onRead) {
    var span = comparing.orElseGet(() -> spans.apply(from));
    comparing = Optional.of(span).filter(it -> !it.isDone());
    if (comparing.isPresent()) {
      return Next.when(span);
    }
    var compared = span.join();
    onRead.accept(compared.cost());
    return compared.verdict() == ComparisonResult.UNKNOWN && ++attempts < ATTEMPTS
        ? Next.NOW
        : advance(compared);
  }

  private Next advance(Span span) {
    attempts = 0;
    worst = Collections.max(List.of(worst, span.verdict()));
    if (span.verdict() == ComparisonResult.UNKNOWN || worst == ComparisonResult.OUTVOTED) {
      return end();
    }
    if (span.nextKey().isEmpty()) {
      position.accept(Bytes.EMPTY);
      return end();
    }
    from = span.nextKey().get();
    if (worst == ComparisonResult.SOUND) {
      position.accept(from);
    }
    return Next.NOW;
  }

  private Next end() {
    onEnd.accept(worst);
    return Next.END;
  }

  @Override
  public boolean hasResult() {
    return worst == ComparisonResult.SOUND;
  }
}
