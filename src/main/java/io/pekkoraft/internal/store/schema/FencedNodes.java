package io.pekkoraft.internal.store.schema;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The evicted node incarnations whose requests a group refuses. They are one value in the group's
 * data. Uids are random and never return, so the value stays valid when a restore or a recovery
 * numbers the evictions anew. Immutable.
 */
public final class FencedNodes {
  /** The oldest are forgotten. So many uids take at most 10 KiB, which fits into any batch. */
  public static final int MAX_KEPT = 1000;

  static final FencedNodes NONE = new FencedNodes(List.of());

  /** The oldest first. */
  private final Set<Long> uids;

  private FencedNodes(List<Long> uids) {
    this.uids = new LinkedHashSet<>(uids);
  }

  static FencedNodes read(ReadHandle handle) {
    return new FencedNodes(
        handle
            .get(Keys.FENCED_NODES)
            .map(value -> new RecordInput(value).list(RecordInput::number))
            .orElse(List.of()));
  }

  public boolean containsAll(List<Long> evicted) {
    return uids.containsAll(evicted);
  }

  /** All of {@code evicted} become the newest, so that none of them displaces another. */
  public FencedNodes with(List<Long> evicted) {
    var next = new ArrayList<>(uids);
    next.removeAll(evicted);
    next.addAll(evicted);
    return new FencedNodes(next.subList(Math.max(0, next.size() - MAX_KEPT), next.size()));
  }

  /** The step that stores this value. */
  public Mutations toStep() {
    return Mutations.builder()
        .put(Keys.FENCED_NODES, new RecordOutput().list(uids, RecordOutput::number).toArray())
        .build();
  }

  /**
   * @throws CommandRefused if the sender is fenced
   */
  public void requireAbsent(RequestSender sender) {
    if (uids.contains(sender.uid())) {
      throw new CommandRefused(
          CommandRefused.Reason.EVICTED,
          "The event store refuses this node (uid "
              + sender.uid()
              + "), because the cluster has evicted it, and its entities may run elsewhere."
              + " Restart its process.");
    }
  }
}
