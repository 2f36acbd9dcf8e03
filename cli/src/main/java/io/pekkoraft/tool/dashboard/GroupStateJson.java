package io.pekkoraft.tool.dashboard;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.raft.protocol.PeerDetails;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.ops.adminapi.GroupApi.GroupMembers;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;

/**
 * One frame of the dashboard: a periodic update with the states of the peers of a group, which is
 * sent to the page as JSON. Times are in milliseconds, except for the batch latencies, which are in
 * microseconds.
 *
 * @param timestampMillis the time of this frame, in milliseconds since 1970
 * @param isolated the peers that {@link FaultInjection} has disconnected from the other peers
 * @param batchLatencies a summary of how long batches of log entries took from the start of their
 *     replication until the leader had applied them. It covers the batches since the previous frame
 */
record GroupStateJson(
    String group,
    long timestampMillis,
    Collection<ObservedPeer> observedPeers,
    SortedSet<PeerId> isolated,
    MessageSampler.BatchLatencies batchLatencies) {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  private Optional<RaftStatus> leader() {
    return GroupPeers.leaderAmong(
        observedPeers.stream().flatMap(observedPeer -> observedPeer.status().stream()).toList());
  }

  ObjectNode json(EntryLabels labels) {
    var json = JSON.objectNode().put("group", group).put("at", timestampMillis);
    var leader = leader();
    json.put("leader", leader.map(status -> status.id().value()).orElse(null));
    var addedPositions = new HashSet<LogPosition>();
    var peers = json.putArray("peers");
    var entries = JSON.arrayNode();
    for (var observedPeer : observedPeers) {
      var peer = peers.addObject().put("id", observedPeer.peer().value());
      peer.put("isolated", isolated.contains(observedPeer.peer()));
      observedPeer.status().ifPresent(status -> putStatus(peer, status));
      observedPeer
          .details()
          .ifPresent(details -> {
            putDetails(peer, details);
            addEntries(entries, details, labels, addedPositions);
          });
    }
    json.set("entries", entries);
    leader.ifPresent(status -> putFollowers(json, status));
    configuration()
        .ifPresent(
            configuration -> json.set("members", AdminJson.tree(GroupMembers.of(configuration))));
    json.putObject("batches")
        .put("count", batchLatencies.batches())
        .put("median", batchLatencies.medianMicros())
        .put("p99", batchLatencies.p99Micros());
    return json;
  }

  private Optional<VersionedConfiguration> configuration() {
    return leader()
        .map(RaftStatus::configuration)
        .or(() ->
            observedPeers.stream()
                .flatMap(observedPeer -> observedPeer.status().stream())
                .map(RaftStatus::configuration)
                .max(Comparator.comparing(VersionedConfiguration::version)));
  }

  private static void putStatus(ObjectNode peer, RaftStatus status) {
    peer.put("role", status.role().name())
        .put("term", status.term().value())
        .put("leader", status.leader().map(PeerId::value).orElse(null))
        .put("votedFor", status.votedFor().map(PeerId::value).orElse(null))
        .put("commit", status.commitIndex().value())
        .put("applied", status.lastApplied().value())
        .put("first", status.firstIndex().value())
        .put("last", status.lastIndex().value())
        .put("incarnationMismatch", status.incarnationMismatch())
        .put("learner", status.isLearner())
        .put("member", status.isMember());
  }

  private static void putDetails(ObjectNode peer, PeerDetails details) {
    details
        .electionTimeout()
        .ifPresent(countdown ->
            peer.putObject("electionTimer")
                .put("remainingMillis", countdown.remaining().toMillis())
                .put("totalMillis", countdown.total().toMillis()));
    details.snapshot().ifPresent(position -> peer.put("snapshot", position.index().value()));
    peer.put("tailFirst", details.first().value());
    var terms = peer.putArray("tail");
    details.tail().forEach(entry -> terms.add(entry.term().value()));
  }

  /**
   * Adds the last log entries of a peer to {@code entries}. An entry that several peers have, with
   * the same index and term, is added only once.
   */
  private static void addEntries(
      ArrayNode entries, PeerDetails details, EntryLabels labels, Set<LogPosition> addedPositions) {
    var index = details.first();
    for (var entry : details.tail()) {
      if (addedPositions.add(new LogPosition(entry.term(), index))) {
        entries.add(json(index, entry, labels));
      }
      index = index.next();
    }
  }

  private static ObjectNode json(LogIndex index, LogEntry entry, EntryLabels labels) {
    var json =
        JSON.objectNode()
            .put("index", index.value())
            .put("term", entry.term().value())
            .put("kind", entry.kind().name())
            .put("size", entry.payload().size());
    labels.of(index, entry).ifPresent(label -> json.put("label", label));
    return json;
  }

  private static void putFollowers(ObjectNode json, RaftStatus leader) {
    var followers = json.putObject("followers");
    leader
        .followers()
        .forEach((id, follower) ->
            followers
                .putObject(id.value())
                .put("match", follower.matchIndex().value())
                .put("next", follower.nextIndex().value())
                .put("state", follower.state().name()));
  }

  /**
   * The result of polling one peer.
   *
   * @param status the peer's status, or empty if the peer did not respond
   * @param details the peer's status together with its last log entries. Present only if the peer
   *     runs in this actor system and responded in time
   */
  record ObservedPeer(PeerId peer, Optional<RaftStatus> status, Optional<PeerDetails> details) {
    static ObservedPeer of(PeerId peer, PeerDetails details) {
      return new ObservedPeer(peer, Optional.of(details.status()), Optional.of(details));
    }

    static ObservedPeer of(PeerId peer, Optional<RaftStatus> status) {
      return new ObservedPeer(peer, status, Optional.empty());
    }
  }
}
