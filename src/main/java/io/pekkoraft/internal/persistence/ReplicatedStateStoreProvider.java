package io.pekkoraft.internal.persistence;

import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.scaladsl.DurableStateStore;

/** The durable state plugin {@code pekko-raft.persistence.state}. */
public final class ReplicatedStateStoreProvider implements DurableStateStoreProvider {
  private final Persistence persistence;
  private final ReplicatedStateStore store;

  public ReplicatedStateStoreProvider(ExtendedActorSystem system) {
    this.persistence = Persistence.get(system);
    this.store = new ReplicatedStateStore(PluginStore.get(system), persistence);
  }

  @Override
  public org.apache.pekko.persistence.state.javadsl.DurableStateStore<Object>
      javadslDurableStateStore() {
    return store;
  }

  /** {@code DurableStateBehavior} uses this one, also for Java entities. */
  @Override
  public DurableStateStore<Object> scaladslDurableStateStore() {
    return new ScalaStateStore(store, persistence);
  }
}
