package io.pekkoraft.projection;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.stream.javadsl.Source;

/**
 * A projection source for tests that emits the numbers from 1 to a given last number, and then
 * stays open like a live query. Each number is its own offset.
 */
class Numbers extends SourceProvider<Long, Long> {
  private final long last;

  Numbers(long last) {
    this.last = last;
  }

  Source<Long, NotUsed> after(long offset) {
    return Source.fromJavaStream(() -> LongStream.rangeClosed(offset + 1, last))
        .concat(Source.never());
  }

  @Override
  public CompletionStage<Source<Long, NotUsed>> source(
      Supplier<CompletionStage<Optional<Long>>> offset) {
    return offset.get().thenApply(stored -> after(stored.orElse(0L)));
  }

  @Override
  public Long extractOffset(Long number) {
    return number;
  }

  @Override
  public long extractCreationTime(Long number) {
    return 0;
  }
}
