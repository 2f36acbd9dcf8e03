package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.client.EventClient;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * A deleted entity that the command line has read from the archive, and sends to a node to be
 * written back. The node thus gets no restored data but this one entity.
 *
 * @param content the entity; the node replaces its {@code expectedSequenceNr}
 * @param replacedAt the offset at which a payload of the archived entity was last replaced, or 0
 * @param force whether to bring back payloads that were replaced after the archived time
 */
public record UndeleteRequest(Undelete content, long replacedAt, boolean force) {
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /**
   * What was written back.
   *
   * @param shift what was added to the sequence numbers
   */
  public record Result(int events, boolean snapshot, boolean state, long shift) {}

  /** Fails with a {@link SequenceConflict} if the entity exists, or would undo a replacement. */
  public CompletionStage<Result> apply(EventClient client) {
    var id = content.persistenceId();
    return client
        .ask(new Inspect(id), TIMEOUT)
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
}
