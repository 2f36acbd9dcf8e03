package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.Optional;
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
 * @param force whether to proceed despite {@link UndeleteObjections}
 */
public record UndeleteRequest(Undelete content, long replacedAt, boolean force) {
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /**
   * Describes what was written back: the number of events, and whether a snapshot and a durable
   * state were included.
   *
   * @param shift the amount that was added to the entity's archived sequence numbers, so that the
   *     events follow the entity's current highest sequence number
   * @param warning a sentence about the projections that a forced request has made incomplete
   */
  public record Result(
      int events, boolean snapshot, boolean state, long shift, Optional<String> warning) {}

  /**
   * Writes the entity back to the event store. The result fails with a {@link SequenceConflict} if
   * the entity exists, or if there are {@link UndeleteObjections} and {@code force} is not set.
   */
  public CompletionStage<Result> apply(EventClient client) {
    var id = content.persistenceId();
    return client
        .ask(new Inspect(id), TIMEOUT)
        .thenCompose(stored -> {
          var request =
              new Undelete(
                  id, stored.highest(), content.history(), content.snapshot(), content.state());
          // The store rejects an entity that exists, which makes any other objection irrelevant.
          CompletionStage<Optional<String>> checked =
              stored.summary().exists()
                  ? CompletableFuture.completedStage(Optional.empty())
                  : new UndeleteObjections(this, stored, client, TIMEOUT).resolve();
          return checked.thenCompose(warning ->
              client
                  .ask(request, TIMEOUT)
                  .thenApply(done ->
                      new Result(
                          content.history().events().size(),
                          content.snapshot().isPresent(),
                          content.state().isPresent(),
                          stored.highest(),
                          warning)));
        });
  }
}
