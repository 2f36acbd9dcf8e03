package io.pekkoraft.persistence.javadsl;

import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.plugin.repair.EntityChanges;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Deletes durable states from the event store (the replicated storage behind this library's
 * persistence plugins) without involving the persistent actors that own them. This class
 * corresponds to the class of the same name in pekko-persistence-r2dbc.
 *
 * <pre>{@code
 * new DurableStateCleanup(system).deleteState("Cart|17", false);
 * }</pre>
 *
 * Stop an actor before you delete data that it needs. This class does not check whether an entity
 * can still recover after the deletion, or whether a projection still needs the data. The command
 * {@code ctl cleanup} of the command-line tool can show the consequences of a deletion in advance.
 *
 * <p>If you pass true for {@code resetRevisionNumber}, the revision numbers of the persistence id
 * restart at 1. Avoid using that persistence id afterward, because its revision numbers would
 * repeat. The operation first deletes the state, and stores a record of the deletion for queries to
 * deliver. It then normally waits until the projections have processed that record, because
 * resetting the revision numbers discards the record. If they do not catch up within {@code
 * pekko-raft.persistence.timeout}, the operation fails with an {@link IllegalStateException}, and
 * the data stays deleted.
 *
 * <p>This class is thread-safe. Each change is recorded in the audit log (the logger {@code
 * io.pekkoraft.audit}). An operation fails if the event store does not answer within {@code
 * pekko-raft.persistence.timeout}, and may then be retried.
 */
@ApiMayChange
public final class DurableStateCleanup {
  private final PluginStore store;
  private final EntityChanges changes;

  /**
   * Creates a cleanup tool for the durable states of the default plugin, {@code
   * pekko-raft.persistence.state}.
   */
  public DurableStateCleanup(ClassicActorSystemProvider system) {
    this(system, "pekko-raft.persistence.state");
  }

  /**
   * Creates a cleanup tool for the namespace of the given durable state plugin. A namespace
   * separates the persistence ids of one tenant from those of other tenants.
   *
   * @param pluginId the configuration path of a replicated durable state plugin of this library
   * @throws IllegalArgumentException if {@code pluginId} names a plugin that is not a replicated
   *     plugin
   */
  public DurableStateCleanup(ClassicActorSystemProvider system, String pluginId) {
    this.store = PluginStore.of(system, pluginId);
    this.changes = new EntityChanges(store.client(), store.timeout(), store.namespace());
  }

  /**
   * Deletes the durable state of a persistence id, if it has a state. Events and snapshots with the
   * same persistence id are kept.
   *
   * @param resetRevisionNumber if true, the revision numbers of the persistence id restart at 1,
   *     and queries may miss the deletion. If false, the deletion is stored as the next revision,
   *     and queries deliver it
   */
  public CompletionStage<Done> deleteState(String persistenceId, boolean resetRevisionNumber) {
    return store.forCaller(
        changes
            .deleteState(persistenceId)
            .thenCompose(done ->
                changes.reset(persistenceId, /* sequenceNr= */ false, resetRevisionNumber)));
  }

  /**
   * Calls {@link #deleteState(String, boolean)} for each persistence id in turn, and stops at the
   * first failure.
   */
  public CompletionStage<Done> deleteStates(
      List<String> persistenceIds, boolean resetRevisionNumber) {
    return EntityChanges.inTurn(persistenceIds, id -> deleteState(id, resetRevisionNumber));
  }
}
