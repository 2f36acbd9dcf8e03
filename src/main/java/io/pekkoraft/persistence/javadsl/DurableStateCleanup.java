package io.pekkoraft.persistence.javadsl;

import io.pekkoraft.internal.store.plugin.PluginStore;
import io.pekkoraft.internal.store.plugin.repair.EntityChanges;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.annotation.ApiMayChange;

/**
 * Deletes durable states without their actors, like the class of this name in
 * pekko-persistence-r2dbc.
 *
 * <pre>{@code
 * new DurableStateCleanup(system).deleteState("Cart|17", false);
 * }</pre>
 *
 * <p>Stop an actor before you delete data that it needs. This class checks neither recoveries nor
 * projections; {@code ctl cleanup} does. With {@code resetRevisionNumber}, the id counts from 1
 * again. Avoid using it afterwards, because its numbers would repeat.
 *
 * <p>Thread-safe. Each change goes into the audit log. An operation fails if the store does not
 * answer within {@code pekko-raft.persistence.timeout}, and may then be repeated.
 */
@ApiMayChange
public final class DurableStateCleanup {
  private final PluginStore store;
  private final EntityChanges changes;

  /** For the default namespace. */
  public DurableStateCleanup(ClassicActorSystemProvider system) {
    this(system, "pekko-raft.persistence.state");
  }

  /**
   * For the namespace of a replicated state store. Throws an {@link IllegalArgumentException} if
   * the id names another plugin.
   */
  public DurableStateCleanup(ClassicActorSystemProvider system, String pluginId) {
    this.store = PluginStore.of(system, pluginId);
    this.changes = new EntityChanges(store.client(), store.timeout(), store.namespace());
  }

  /**
   * Deletes the state, if there is one. Without a reset, the deletion takes the next revision, and
   * queries deliver it. Events and snapshots under the same id stay.
   */
  public CompletionStage<Done> deleteState(String persistenceId, boolean resetRevisionNumber) {
    return store.forCaller(
        changes
            .deleteState(persistenceId)
            .thenCompose(
                done ->
                    changes.reset(persistenceId, /* sequenceNr= */ false, resetRevisionNumber)));
  }

  /**
   * Calls {@link #deleteState(String, boolean)} for one id after the other, up to the first
   * failure.
   */
  public CompletionStage<Done> deleteStates(
      List<String> persistenceIds, boolean resetRevisionNumber) {
    return EntityChanges.inTurn(persistenceIds, id -> deleteState(id, resetRevisionNumber));
  }
}
