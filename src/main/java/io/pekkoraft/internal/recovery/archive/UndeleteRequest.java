package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.projection.protocol.ProjectionCalls;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A deleted entity that the command line has read from the archive, and sends to a node to be
 * written back. The node thus gets no restored data but this one entity.
 *
 * @param content the entity; the node replaces its {@code expectedSequenceNr}
 * @param replacedAt the offset at which a payload of the archived entity was last replaced, or 0
 * @param force whether to bring back payloads that were replaced after the archived time, and to
 *     accept that projections get only the events that retention has left
 */
public record UndeleteRequest(Undelete content, long replacedAt, boolean force) {
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /**
   * What was written back.
   *
   * @param shift what was added to the sequence numbers
   */
  public record Result(int events, boolean snapshot, boolean state, long shift) {}

  /**
   * Fails with a {@link SequenceConflict} if the entity exists, would undo a replacement, or would
   * reach a projection without its first events.
   */
  public CompletionStage<Result> apply(EventClient client) {
    var id = content.persistenceId();
    return requireAllEventsForProjections(client)
        .thenCompose(checked -> client.ask(new Inspect(id), TIMEOUT))
        .thenCompose(
            stored -> {
              if (stored.replacedAt() > replacedAt && !force) {
                throw new SequenceConflict(
                    "An event of "
                        + id
                        + " was replaced after that time, and its old payload would return. Choose"
                        + " a time after the replacement, or accept that with --force.");
              }
              var request =
                  new Undelete(
                      id, stored.highest(), content.history(), content.snapshot(), content.state());
              var result =
                  new Result(
                      content.history().events().size(),
                      content.snapshot().isPresent(),
                      content.state().isPresent(),
                      stored.highest());
              return client.ask(request, TIMEOUT).thenApply(done -> result);
            });
  }

  /**
   * The events that retention had deleted do not come back. A view that has ignored the deleted
   * entity, or has deleted its rows, would build rows from the others alone, and report no gap.
   */
  private CompletionStage<Void> requireAllEventsForProjections(EventClient client) {
    var history = content.history();
    if (force || history.deletedTo() <= history.erasedAt()) {
      return CompletableFuture.completedStage(null);
    }
    return ProjectionCalls.list(client, /* mayBeStale= */ false, TIMEOUT)
        .thenAccept(
            projections -> {
              var names =
                  projections.stream()
                      .filter(it -> it.live().stream().anyMatch(this::readsWithoutGap))
                      .map(ProjectionState::name)
                      .sorted()
                      .toList();
              if (!names.isEmpty()) {
                throw new SequenceConflict(
                    "The events of "
                        + content.persistenceId()
                        + " up to "
                        + history.deletedTo()
                        + " were already deleted at that time. Only the later ones would reach"
                        + " these projections: "
                        + String.join(", ", names)
                        + ". They would not report that as a gap. Accept that with --force, and"
                        + " then check what they have of the entity.");
              }
            });
  }

  private boolean readsWithoutGap(ProjectionState generation) {
    return !generation.gap().isMissed()
        && generation.gap().acceptedTo() == 0
        && SourcePositions.sourcesOf(generation).stream()
            .anyMatch(
                feed ->
                    !feed.isOfStates()
                        && SourcePositions.mayHaveEntity(feed, content.persistenceId()));
  }
}
