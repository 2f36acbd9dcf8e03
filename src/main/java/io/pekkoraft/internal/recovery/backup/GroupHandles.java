package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Mutations;
import java.util.List;
import java.util.function.Consumer;

/**
 * The keys of all event groups at one instant, which the restore drill reads. {@link ConsistentCut}
 * implements it, and the archive's tests use a model.
 */
public interface GroupHandles extends AutoCloseable {

  /** The last batch of each group. */
  List<BatchPosition> positions();

  /** Passes on all keys of a group, as pages of puts in ascending order. Blocks. */
  void readPages(int group, Consumer<Mutations> pages);

  @Override
  void close();
}
