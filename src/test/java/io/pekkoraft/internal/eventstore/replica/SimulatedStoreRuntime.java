package io.pekkoraft.internal.eventstore.replica;

import java.util.function.LongSupplier;

/** What a simulated host does with its store in place of the threads of {@link StoreRuntime}. */
public final class SimulatedStoreRuntime {
  private SimulatedStoreRuntime() {}

  /** Releases the batches that no copy needs any more. */
  public static void reclaimSpace(NodeStore store, LongSupplier nanoTime) {
    try {
      store.reclaimSpace(nanoTime);
    } catch (StoreException e) {
      // The peers report it when they stop.
    }
  }
}
