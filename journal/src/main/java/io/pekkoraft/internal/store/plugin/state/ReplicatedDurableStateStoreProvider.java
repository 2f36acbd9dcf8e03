package io.pekkoraft.internal.store.plugin.state;

import com.typesafe.config.Config;
import io.pekkoraft.internal.store.plugin.PluginStore;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.scaladsl.DurableStateStore;

/**
 * The entry point of the durable state plugin {@code pekko-raft.persistence.state}. It provides a
 * {@link ReplicatedDurableStateStore} for Pekko's Java and Scala APIs.
 */
public final class ReplicatedDurableStateStoreProvider implements DurableStateStoreProvider {
  private final Persistence persistence;
  private final ReplicatedDurableStateStore store;

  public ReplicatedDurableStateStoreProvider(
      ExtendedActorSystem system, Config section, String path) {
    this.persistence = Persistence.get(system);
    this.store =
        new ReplicatedDurableStateStore(PluginStore.of(system, section, path), persistence);
  }

  @Override
  public org.apache.pekko.persistence.state.javadsl.DurableStateStore<Object>
      javadslDurableStateStore() {
    return store;
  }

  /**
   * Returns the store for the Scala API. {@code DurableStateBehavior} uses this variant even for
   * entities that are written in Java.
   */
  @Override
  public DurableStateStore<Object> scaladslDurableStateStore() {
    return new ScalaDurableStateStore(store, persistence);
  }
}
