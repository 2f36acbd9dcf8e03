package io.pekkoraft.internal.projection.runtime;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Share;
import io.pekkoraft.internal.store.FeedPage.Entry;
import io.pekkoraft.internal.store.plugin.query.FeedSources;
import io.pekkoraft.internal.store.plugin.query.QueryObserver;
import io.pekkoraft.internal.store.reader.FeedQuery;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.Done;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.projection.OffsetVerification.VerificationFailure;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Checks that the application's source produces no envelope for the entries (events or durable
 * states) that are currently stored after a given offset. {@link DroppedEntries} runs this check
 * before it advances a projection's stored offset past entries that the source appears to filter
 * out. Without the check, an entry that is merely delayed in the source, for example in a {@code
 * mapAsync}, could be lost.
 *
 * <p>The check opens the source a second time, beside the stream of the {@link ProjectionRun} (one
 * execution of a projection instance). It replaces each live query that reads by offset with a
 * current query, which completes at the end of the stored entries. In a stream, the completion
 * signal follows the elements through every stage. So if the source completes without emitting an
 * envelope, it has dropped all entries.
 */
final class SourceTrial<O, E> implements QueryObserver {
  /**
   * How long the check waits for the source to complete after its queries have completed. The limit
   * is needed because a source that restarts its queries never completes.
   */
  private static final Duration GRACE = Duration.ofSeconds(5);

  private final ProjectionRun<O, E> run;
  private final O start;
  private final AtomicInteger openQueries = new AtomicInteger();
  private final CompletableFuture<Done> queriesEnded = new CompletableFuture<>();

  SourceTrial(ProjectionRun<O, E> run, O start) {
    this.run = run;
    this.start = start;
  }

  /**
   * Runs the check. The result is true only if the source has read all stored entries and completed
   * without an envelope. Envelopes that fail the source's offset verification are not counted. This
   * method calls the application's code, so it must be called on the run's executor.
   */
  CompletionStage<Boolean> deliversNothing(EnvelopeSource<O, E> source) {
    var givingUp =
        Source.completionStage(queriesEnded)
            .flatMapConcat(done -> Source.single(false).initialDelay(GRACE));
    return source
        .open()
        .apply(() -> completedStage(Optional.of(start)))
        .thenComposeAsync(
            envelopes ->
                envelopes
                    .addAttributes(Attributes.apply(this))
                    .map(source.offsetOf()::apply)
                    .filterNot(it -> source.verify().apply(it) instanceof VerificationFailure<?>)
                    .map(offset -> false)
                    // On completion, check that all queries have reached their end, because a
                    // source may also complete on its own before they have read everything.
                    .concatLazy(
                        Source.lazySingle(() -> queriesEnded.isDone() && openQueries.get() == 0))
                    .merge(givingUp)
                    .via(run.untilStopped())
                    .toMat(Sink.headOption(), (unused, verdict) -> verdict)
                    .addAttributes(ProjectionRun.ownDispatcher())
                    .run(run.system),
            run.executor)
        .thenApply(verdict -> verdict.orElse(false));
  }

  @Override
  public FeedQuery follows(FeedQuery live) {
    if (start instanceof Sequence it && live.after() != it.value()) {
      throw new IllegalStateException("The source does not pass its offset on to its query.");
    }
    openQueries.incrementAndGet();
    return new FeedQuery(live.feeds(), live.numbers(), live.after(), live.seen(), false);
  }

  @Override
  public void hasRead(List<Entry> chunk) {
    if (chunk.isEmpty() && openQueries.decrementAndGet() == 0) {
      queriesEnded.complete(Done.done());
    }
  }

  @Override
  public CompletionStage<List<Share>> sharesOf(List<Feed> feeds) {
    return run.intake.sharesOf(feeds);
  }

  @Override
  public CompletionStage<Map<Feed, Long>> removedTo(List<Feed> feeds) {
    return run.intake.removedTo(feeds);
  }

  /**
   * Returns true if the query should skip an entry that cannot be deserialized. The run may later
   * commit an offset beyond that entry, and must then add the entry to the stored list of skipped
   * events. The check therefore leaves the decision to the run's {@link RunSkips}, which remembers
   * the skip.
   */
  @Override
  public boolean skipsUnreadable(Entry entry, Throwable failure, boolean isListed) {
    return run.skips.skipsUnreadable(entry, failure, isListed);
  }

  /**
   * Does nothing. The run's own stream has opened the same query, and has already registered the
   * query's feeds (such as its tag) as inputs of the projection.
   */
  @Override
  public void opens(FeedQuery query) {}

  @Override
  public void starts() {}

  @Override
  public CompletionStage<?> reachesGap(long start) {
    return run.intake.reachesGap(start);
  }

  @Override
  public void delivers(FeedQuery query, FeedSources.Element<?> element) {}
}
