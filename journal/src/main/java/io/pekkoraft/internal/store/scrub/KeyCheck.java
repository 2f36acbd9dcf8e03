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
 * The check of the {@link Scrub} (the background verification of stored data) that compares the
 * data of one local replica with the replicas on other nodes, from a given key to the last key. The
 * data is compared in <em>spans</em>, which are consecutive ranges of keys of limited size (see
 * {@link SpanComparison}).
 *
 * <p>Each span opens its own read handles (database snapshots), because the whole check can take
 * hours, and an open handle keeps old data in the database's files, which delays the erasure of
 * deleted data from disk. Different spans are therefore compared at different points in the group's
 * history. The check still covers all data, because a corrupt key stays corrupt until a write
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
   * Creates a check that starts at the key {@code first}.
   *
   * @param spans a function that receives a key, and compares the span that starts at that key
   * @param position called with the key at which a later check must resume, or with an empty key
   *     once the last span has been compared. The resume key never advances past a span whose
   *     result is not {@link ComparisonResult#SOUND}, because the later check would skip that span
   * @param onEnd called at the end of the check with the worst result of the compared spans. The
   *     check ends early if the result of a span is {@link ComparisonResult#OUTVOTED}, or is still
   *     {@link ComparisonResult#UNKNOWN} after several attempts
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
