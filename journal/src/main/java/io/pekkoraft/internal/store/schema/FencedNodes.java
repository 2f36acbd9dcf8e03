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
 * The set of <em>fenced</em> nodes, which are the evicted nodes whose requests an event group
 * rejects. Immutable. An event group is a Raft group that stores a share of the event store's
 * entities.
 *
 * <p>A node that has been evicted (forced to leave the cluster) may still be running, while its
 * entities have been restarted on other nodes. Rejecting its requests prevents the old actors from
 * writing. The whole set is stored under one key in the group's data.
 *
 * <p>Each run of a node is identified by its uid. The cluster also numbers its evictions, but the
 * set does not use those numbers, because a restore from a backup or a recovery from a lost quorum
 * can change them. Uids are random and are not reused, so the set remains valid in these cases.
 */
public final class FencedNodes {
  /**
   * The maximum number of uids in the set. The oldest uids are dropped first. This many uids take
   * at most 10 KiB, so the set fits into one batch of writes (one log entry), whose size limit is
   * at least 63 KiB.
   */
  public static final int MAX_KEPT = 1000;

  static final FencedNodes NONE = new FencedNodes(List.of());

  /** The uids of the fenced nodes, the oldest first. */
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

  /**
   * Returns this set with the uids in {@code evicted} added. All these uids become the newest
   * entries, even if they were already present, so that the size limit drops other uids first.
   */
  public FencedNodes with(List<Long> evicted) {
    var next = new ArrayList<>(uids);
    next.removeAll(evicted);
    next.addAll(evicted);
    return new FencedNodes(next.subList(Math.max(0, next.size() - MAX_KEPT), next.size()));
  }

  /** Returns the mutations that store this set in the group's data. */
  public Mutations toStep() {
    return Mutations.builder()
        .put(Keys.FENCED_NODES, new RecordOutput().list(uids, RecordOutput::number).toArray())
        .build();
  }

  /**
   * Checks that a request does not come from a fenced node.
   *
   * @throws CommandRefused if the sender's uid is in this set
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
