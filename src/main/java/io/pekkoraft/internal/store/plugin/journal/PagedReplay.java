package io.pekkoraft.internal.store.plugin.journal;

import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.SequenceConflict;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Replays events page by page. A replay is complete or it fails: Pekko would not notice missing
 * events.
 *
 * @param executor runs {@code consumer}
 */
record PagedReplay(
    Function<Replay, CompletionStage<EventPage>> read,
    Executor executor,
    Function<List<EventRecord>, CompletionStage<?>> consumer) {

  CompletionStage<Void> run(Replay range) {
    return read.apply(range).thenComposeAsync(page -> begin(range, page), executor);
  }

  /** A snapshot that an earlier request has loaded could revive a deleted state. */
  private CompletionStage<Void> begin(Replay range, EventPage page) {
    var snapshot = range.fromSequenceNr() - 1;
    if (snapshot > 0 && snapshot < page.erasedAt()) {
      throw new SequenceConflict(
          range.persistenceId()
              + " was deleted after its snapshot "
              + snapshot
              + ". Restart the actor; if it uses another snapshot store, delete its snapshots there"
              + " first.");
    }
    return deliver(range, page);
  }

  private CompletionStage<Void> deliver(Replay range, EventPage page) {
    return consumer.apply(page.events()).thenCompose(done -> continueAfter(range, page));
  }

  /** Each page is read at another moment, so a deletion may come between two of them. */
  private CompletionStage<Void> continueAfter(Replay range, EventPage page) {
    var left = range.max() - page.events().size();
    if (!page.hasMore() || left == 0) {
      return CompletableFuture.completedStage(null);
    }
    var rest = new Replay(range.persistenceId(), page.nextSequenceNr(), range.toSequenceNr(), left);
    return read.apply(rest)
        .thenComposeAsync(
            next -> {
              if (next.deletedTo() >= rest.fromSequenceNr() || next.events().isEmpty()) {
                throw new SequenceConflict(
                    "Events of "
                        + rest.persistenceId()
                        + " were deleted during their replay. Restart the actor.");
              }
              return deliver(rest, next);
            },
            executor);
  }
}
