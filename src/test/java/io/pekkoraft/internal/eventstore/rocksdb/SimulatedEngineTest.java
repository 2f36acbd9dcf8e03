package io.pekkoraft.internal.eventstore.rocksdb;

import io.pekkoraft.testkit.SimulatedEngine;

class SimulatedEngineTest extends StorageEngineContract {
  private final SimulatedEngine files = new SimulatedEngine();

  @Override
  StorageEngine open() {
    return files.open();
  }

  @Override
  StorageEngine crashAndOpen() {
    return files.open();
  }
}
