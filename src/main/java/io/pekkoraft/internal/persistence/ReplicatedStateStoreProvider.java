package io.pekkoraft.internal.persistence;

import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.scaladsl.DurableStateStore;
import org.apache.pekko.persistence.state.scaladsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.scaladsl.GetObjectResult;
import scala.concurrent.Future;

/** The durable state plugin {@code pekko-raft.persistence.state}. */
public final class ReplicatedStateStoreProvider implements DurableStateStoreProvider {
  private final ReplicatedStateStore store;

  public ReplicatedStateStoreProvider(ExtendedActorSystem system) {
    this.store = new ReplicatedStateStore(PluginStore.get(system));
  }

  @Override
  public org.apache.pekko.persistence.state.javadsl.DurableStateStore<Object>
      javadslDurableStateStore() {
    return store;
  }

  /** {@code DurableStateBehavior} uses this one, also for Java entities. */
  @Override
  public DurableStateStore<Object> scaladslDurableStateStore() {
    return new ScalaStore(store);
  }

  private record ScalaStore(ReplicatedStateStore store) implements DurableStateUpdateStore<Object> {
    @Override
    public Future<GetObjectResult<Object>> getObject(String persistenceId) {
      return PluginStore.toScala(
          store.getObject(persistenceId).thenApply(result -> result.toScala()));
    }

    @Override
    public Future<Done> upsertObject(
        String persistenceId, long revision, Object value, String tag) {
      return PluginStore.toScala(store.upsertObject(persistenceId, revision, value, tag));
    }

    @Override
    @Deprecated
    public Future<Done> deleteObject(String persistenceId) {
      return PluginStore.toScala(store.deleteObject(persistenceId));
    }

    @Override
    public Future<Done> deleteObject(String persistenceId, long revision) {
      return PluginStore.toScala(store.deleteObject(persistenceId, revision));
    }
  }
}
