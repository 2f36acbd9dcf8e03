package io.pekkoraft.internal.backup;

import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * The data of all groups at one instant, which the archive reads for a base backup or a restore
 * drill. {@link BackupSource} implements it, and the archive's tests use a model. The methods
 * block.
 */
public interface BackupContent extends AutoCloseable {
  /** The event groups. */
  GroupLayout layout();

  /** The fence of each event group, which names its last batch, in the order of the layout. */
  List<Fence> fences();

  /** The contents of the manifest and the data files, by their names. Read them in this order. */
  Map<String, Iterator<Bytes>> files();

  /** The next keys of an event group, instead of its file; none after the last. */
  Mutations nextPage(int index);

  /** Tells the nodes that the backup is complete. */
  void stored(BackupInfo backup);

  @Override
  void close();
}
