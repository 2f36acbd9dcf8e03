package io.pekkoraft.internal.store.replica;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import java.util.List;

/**
 * Replaces a Raft peer, from one start to its stop, in tests of a replica. It replays a given log
 * of batches into the replica and then applies further batches, without running Raft.
 */
public final class LogReplay implements DiskState.Listener {
  private final ReplicaBinding binding;
  private Fence fence = Fence.INITIAL;

  public LogReplay(NodeStore store, String group, PeerId peer, GroupId id, List<Mutations> log) {
    binding = store.replica(group, peer).attach();
    binding.start(id, this);
    log.forEach(this::apply);
  }

  public void apply(Mutations batch) {
    fence = fence.after(batch);
    binding.enqueue(fence, batch);
  }

  @Override
  public void caughtUp() {}

  @Override
  public void failed(Throwable cause) {}
}
