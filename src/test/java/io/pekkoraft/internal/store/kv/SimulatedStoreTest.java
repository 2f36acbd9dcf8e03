package io.pekkoraft.internal.store.kv;

import io.pekkoraft.testkit.SimulatedStore;

class SimulatedStoreTest extends KeyValueStoreContract {
  private final SimulatedStore files = new SimulatedStore();

  @Override
  KeyValueStore open() {
    return files.open();
  }

  @Override
  KeyValueStore crashAndOpen() {
    return files.open();
  }
}
