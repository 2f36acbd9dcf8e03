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
 * Replays the events of an entity page by page for {@link ReplicatedJournal}. If events that it has
 * not read yet are deleted between two pages, the replay fails instead of omitting them, because
 * Pekko would not notice the missing events and would recover a wrong state.
 *
 * @param executor the executor that runs {@code consumer}
 */
record PagedReplay(
    Function<Replay, CompletionStage<EventPage>> read,
    Executor executor,
    Function<List<EventRecord>, CompletionStage<?>> consumer) {

  CompletionStage<Void> run(Replay range) {
    return read.apply(range).thenComposeAsync(page -> begin(range, page), executor);
  }

  /**
   * Delivers the first page, unless the page shows that the whole entity was deleted after the
   * snapshot from which the replay starts. That snapshot was loaded by an earlier request, and
   * recovering from it would bring back the deleted state.
   */
  private CompletionStage<Void> begin(Replay range, EventPage page) {
    var snapshot = range.fromSequenceNr() - 1;
    if (snapshot > 0 && snapshot < page.erasedAt()) {
      throw new SequenceConflict(
          range.persistenceId()
              + " was deleted after its snapshot "
              + snapshot
              + " was taken, so it can't recover from that snapshot. Restart the actor. If the"
              + " actor does not use the replicated snapshot store, first delete its snapshots from"
              + " the store that it uses.");
    }
    return deliver(range, page);
  }

  private CompletionStage<Void> deliver(Replay range, EventPage page) {
    return consumer.apply(page.events()).thenCompose(done -> continueAfter(range, page));
  }

  /**
   * Reads and delivers the next page, if there is one. Each page is read at a different time, so a
   * deletion may take effect between two pages. The replay fails if that deletion includes events
   * that it has not read yet.
   */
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
