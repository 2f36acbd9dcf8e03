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
 * A request to bring back a deleted entity. The command-line tool reads the entity from the backup
 * archive as it was at an earlier time, the <em>archived time</em>. The tool sends this request to
 * a node, which writes the entity back to the event store.
 *
 * <p>An operator can <em>replace</em> the payload of a stored event, for example to remove personal
 * data. If that happened after the archived time, the archived entity still has the old payload.
 *
 * @param content the archived entity. The node sets {@code content.expectedSequenceNr} to the
 *     entity's current highest sequence number, which the event store keeps when an entity is
 *     deleted
 * @param replacedAt the offset (the position in the order of all writes) at which a payload of the
 *     archived entity was last replaced, or 0 if no payload was replaced
 * @param force whether to proceed in two cases that are otherwise rejected. In the first case, the
 *     request brings back payloads that were replaced after the archived time. In the second case,
 *     the archived entity lacks its first events, so projections would receive only its later
 *     events
 */
public record UndeleteRequest(Undelete content, long replacedAt, boolean force) {
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /**
   * Describes what was written back: the number of events, and whether a snapshot and a durable
   * state were included.
   *
   * @param shift the amount that was added to the entity's archived sequence numbers, so that the
   *     events follow the entity's current highest sequence number
   */
  public record Result(int events, boolean snapshot, boolean state, long shift) {}

  /**
   * Writes the entity back to the event store. The result fails with a {@link SequenceConflict} if
   * the entity exists. Unless {@code force} is set, it also fails if the write would undo the
   * replacement of a payload. Without {@code force}, the request is normally also rejected if a
   * projection would receive the entity without its first events; see {@link
   * #requireAllEventsForProjections}.
   */
  public CompletionStage<Result> apply(EventClient client) {
    var id = content.persistenceId();
    return requireAllEventsForProjections(client)
        .thenCompose(checked -> client.ask(new Inspect(id), TIMEOUT))
        .thenCompose(stored -> {
          if (stored.replacedAt() > replacedAt && !force) {
            throw new SequenceConflict(
                "An event of "
                    + id
                    + " was replaced after the requested time, so undeleting the entity would"
                    + " bring back the event's old payload. Choose a time after the"
                    + " replacement, or accept the old payload with --force.");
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
   * Fails if a projection would receive only the entity's later events, and would still appear to
   * be complete. This is the case if the entity's first events had already been deleted at the
   * archived time, for example by event retention, and a projection may read the entity. The check
   * is skipped if {@code force} is set.
   *
   * <p>The deleted first events are not brought back, which can harm a view (a projection's read
   * model in the event store). The view may have no rows for the entity, because the projection's
   * handler has deleted them, or because the view was built after the entity was deleted. Such a
   * view would build rows from the later events alone.
   *
   * <p>The check normally ignores a projection that already has a known gap (events that were
   * removed before the projection read them). The check also ignores the events up to {@code
   * erasedAt}, the sequence number of an earlier deletion of the whole entity, because the entity
   * started anew after that deletion.
   */
  private CompletionStage<Void> requireAllEventsForProjections(EventClient client) {
    var history = content.history();
    if (force || history.deletedTo() <= history.erasedAt()) {
      return CompletableFuture.completedStage(null);
    }
    return ProjectionCalls.list(client, /* mayBeStale= */ false, TIMEOUT)
        .thenAccept(projections -> {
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
                    + " were already deleted at the requested time. Only the later events would"
                    + " reach these projections: "
                    + String.join(", ", names)
                    + ". These projections would not report the missing events as a gap. To"
                    + " undelete the entity anyway, add --force, and then check the"
                    + " projections' results for this entity.");
          }
        });
  }

  private boolean readsWithoutGap(ProjectionState generation) {
    return !generation.gap().isMissed()
        && generation.gap().acceptedTo() == 0
        && SourcePositions.sourcesOf(generation).stream()
            .anyMatch(feed ->
                !feed.isOfStates() && SourcePositions.mayHaveEntity(feed, content.persistenceId()));
  }
}
