package io.pekkoraft.tool.demo;

import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.tool.demo.NodeObserver.ObservedNode;
import io.pekkoraft.tool.demo.SalesLedger.Audit;
import io.pekkoraft.tool.demo.TicketOfficeNodes.NodeSlot.Phase;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Records when the ticket office demo's cluster completes each {@link Step} of its recovery after a
 * node has been killed. The demo sells the seats of shows, with one sharded entity for each show.
 * {@link FailoverMonitor} updates the timeline, and the demo's web page displays it. Points in time
 * are in milliseconds since 1970. This class is not thread-safe.
 */
final class FailoverTimeline {
  private final ObservedNode killed;
  private final long killedAt;
  private final Map<Step, Long> steps = new EnumMap<>(Step.class);
  private final Map<String, String> movedShards = new TreeMap<>();
  private Optional<Leader> leader = Optional.empty();
  private Optional<Audit> audit = Optional.empty();

  enum Step {
    /**
     * A majority of the nodes is running, and one of these nodes leads the Raft group that {@link
     * NodeObserver} tracks.
     */
    LEADER,
    /** Pekko Cluster has removed the killed member. */
    REMOVED,
    /** All shards that ran on the killed node are running again. */
    SHARDS,
    /** Each show has sold a seat that was requested after the kill. */
    SELLING,
    /** The journal has been compared with the sales that were confirmed to customers. */
    AUDITED
  }

  /**
   * The node that is the Raft leader after the kill.
   *
   * @param elected true if the node was elected after the kill, or false if it was already the
   *     leader before
   */
  record Leader(String id, long term, boolean elected) {}

  /**
   * The current state of the timeline, in the form that is sent to the demo's web page.
   *
   * @param killed the state of the killed node just before the kill
   * @param steps for each completed step, the number of milliseconds from the kill until its
   *     completion
   * @param movedShards for each shard of the killed node that is running again, the id of its new
   *     node
   */
  record Report(
      ObservedNode killed,
      long killedAt,
      Map<String, Long> steps,
      Optional<Leader> leader,
      Map<String, String> movedShards,
      Optional<Audit> audit) {}

  FailoverTimeline(ObservedNode killed, long killedAt) {
    this.killed = killed;
    this.killedAt = killedAt;
  }

  long killedAt() {
    return killedAt;
  }

  boolean hasReached(Step step) {
    return steps.containsKey(step);
  }

  void reach(Step step, long time) {
    steps.putIfAbsent(step, Math.max(0, time - killedAt));
  }

  void observe(List<ObservedNode> nodes, long now) {
    var running = nodes.stream().filter(node -> node.state() == Phase.UP).toList();
    // Require a majority of running nodes, because a leader that has lost its quorum keeps its role
    // for an election timeout.
    if (leader.isEmpty() && running.size() > nodes.size() / 2) {
      running.stream().filter(ObservedNode::leads).findFirst().ifPresent(this::onLeader);
    }
    var lost = killed.shards().stream().map(NodeObserver.Shard::id).toList();
    for (var node : running) {
      for (var shard : node.shards()) {
        if (lost.contains(shard.id())) {
          movedShards.putIfAbsent(shard.id(), node.id());
        }
      }
    }
    if (movedShards.size() == lost.size()) {
      reach(Step.SHARDS, now);
    }
  }

  private void onLeader(ObservedNode node) {
    var since = node.roles().get(node.roles().size() - 1).from();
    leader = Optional.of(new Leader(node.id(), node.term(), since > killedAt));
    reach(Step.LEADER, since);
  }

  void audited(Audit result, long now) {
    audit = Optional.of(result);
    reach(Step.AUDITED, now);
  }

  Report report() {
    var millisByName = new LinkedHashMap<String, Long>();
    steps.forEach((step, millis) -> millisByName.put(AdminJson.word(step), millis));
    return new Report(killed, killedAt, millisByName, leader, Map.copyOf(movedShards), audit);
  }
}
