package io.pekkoraft.persistence.scaladsl;

import io.pekkoraft.internal.store.plugin.PluginStore;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.annotation.ApiMayChange;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Deletes durable states without their actors, like the class of this name in
 * pekko-persistence-r2dbc.
 *
 * <pre>{@code
 * new DurableStateCleanup(system).deleteState("Cart|17", resetRevisionNumber = false)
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
  private final io.pekkoraft.persistence.javadsl.DurableStateCleanup cleanup;

  /** For the default namespace. */
  public DurableStateCleanup(ClassicActorSystemProvider system) {
    this(system, "pekko-raft.persistence.state");
  }

  /**
   * For the namespace of a replicated state store. Throws an {@link IllegalArgumentException} if
   * the id names another plugin.
   */
  public DurableStateCleanup(ClassicActorSystemProvider system, String pluginId) {
    this.cleanup = new io.pekkoraft.persistence.javadsl.DurableStateCleanup(system, pluginId);
  }

  /**
   * Deletes the state, if there is one. Without a reset, the deletion takes the next revision, and
   * queries deliver it. Events and snapshots under the same id stay.
   */
  public Future<Done> deleteState(String persistenceId, boolean resetRevisionNumber) {
    return PluginStore.toScala(cleanup.deleteState(persistenceId, resetRevisionNumber));
  }

  /**
   * Calls {@link #deleteState(String, boolean)} for one id after the other, up to the first
   * failure.
   */
  public Future<Done> deleteStates(Seq<String> persistenceIds, boolean resetRevisionNumber) {
    return PluginStore.toScala(
        cleanup.deleteStates(CollectionConverters.asJava(persistenceIds), resetRevisionNumber));
  }
}
