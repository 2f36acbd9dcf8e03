package io.pekkoraft.internal.recovery.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.core.transport.node.TypedService.Empty;
import io.pekkoraft.internal.recovery.backup.BackupContent;
import io.pekkoraft.internal.recovery.backup.BackupNode;
import io.pekkoraft.internal.recovery.backup.BackupScope;
import io.pekkoraft.internal.recovery.backup.BackupSource;
import io.pekkoraft.internal.recovery.backup.ConsistentCut;
import io.pekkoraft.internal.recovery.backup.EventGroups;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.client.EventClient;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.ReplicaCommand;
import io.pekkoraft.internal.store.replica.RetainedBatches;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The implementation of {@link ArchivedCluster} for a real node. The archive (the continuous
 * backup) accesses the cluster through this class.
 *
 * <p>Event groups are the Raft groups that store the event store's entities, and each group commits
 * its writes in numbered batches. A replica's <em>backlog</em> consists of the batches that the
 * replica retains until they have been archived. The <em>archiver</em> is the node that leads the
 * first event group. Only the archiver uploads the batches to the archive.
 *
 * <p>This class implements both sides of the archive's requests between nodes. It asks the other
 * nodes for their {@link ArchiveReport}s, for the last batch that each of their replicas has
 * applied, and for their backlogs, and it answers the same requests from them.
 *
 * <p>This class is thread-safe.
 */
final class RunningCluster implements ArchivedCluster {

  private static final Duration SURVEY_TIMEOUT = Duration.ofSeconds(2);
  private static final int MAX_IDLE_BYTES = 64 << 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Optional<Address> THIS_NODE = Optional.empty();

  private final ActorSystem<?> system;
  private final SystemClock clock;
  private final EventGroups data;
  private final Placement placement;
  private final EventClient client;
  private final ArchivePeriods periods;

  private final TypedService<Kind, Report> reports;
  private final TypedService<Empty, Replica[]> replicas;
  private final TypedService<BacklogRead, RetainedBatches.Page> backlogs;
  private final TypedService<ArchiveDamage, Empty> damages;
  private final TypedService<Empty, Boolean> baseRequests;

  /**
   * The kind of a request for a node's {@link ArchiveReport}. Some kinds also ask the node to take
   * an action.
   */
  enum Kind {
    REPORT,
    /** Requests the report, and also asks the archiver to start its next upload immediately. */
    AWAITED_REPORT,
    /**
     * Requests the report, and also passes an operator's override of the {@link OwnershipCheck}
     * (the check that the archive belongs to this cluster) to the archiver.
     */
    @JsonProperty("CONSENT")
    OVERRIDE
  }

  /**
   * The reply to a request for a node's report. The report is empty until the node has read its
   * {@link LastSeenSegment}.
   */
  private record Report(Optional<ArchiveReport> report) {}

  private record BacklogRead(BatchPosition after, int maxBytes) {}

  private record OwnPeer(int group, PeerId peer) {}

  /**
   * Reports the last batch that a replica of an event group has applied.
   *
   * @param isApplied true if the replica is known to have applied its whole Raft log, so that
   *     {@code position} includes every batch in that log; see {@link
   *     RunningCluster#hasAppliedItsLog}
   */
  private record Replica(int group, BatchPosition position, boolean isApplied) {}

  /**
   * The report of a replica, together with the node that sent it.
   *
   * @param node the address of the node; empty for this node
   */
  private record ReplicaOnNode(Optional<Address> node, Replica report) {}

  /**
   * Handles the archive-related requests that this node receives, except for the requests about its
   * replicas. The methods must not block.
   */
  interface Requests {
    /**
     * Returns this node's report, and performs the additional action that the kind of request asks
     * for. Returns empty until the node has read its {@link LastSeenSegment}.
     */
    Optional<ArchiveReport> report(Kind request);

    void onDamage(ArchiveDamage damage);

    /**
     * Handles a request for a new base backup (a full backup in the archive). The result is true if
     * this node is the archiver and has recorded the request.
     */
    CompletionStage<Boolean> requestBase();
  }

  RunningCluster(ActorSystem<?> system, EventGroups data, EventClient client, Requests own) {
    this.system = system;
    this.clock = SystemClock.of(system);
    this.data = data;
    this.placement = data.placement();
    this.client = client;
    this.periods = ArchivePeriods.of(system.settings().config());
    this.reports = serve("report", Kind.class, Report.class, kind -> new Report(own.report(kind)));
    this.replicas =
        new TypedService<>(
            placement.node(),
            "raft-archive-survey/1",
            Empty.class,
            Replica[].class,
            empty -> ownReplicas());
    this.damages =
        serve(
            "damage",
            ArchiveDamage.class,
            Empty.class,
            damage -> {
              own.onDamage(damage);
              return new Empty();
            });
    this.baseRequests =
        new TypedService<>(
            placement.node(),
            "raft-archive-base/1",
            Empty.class,
            Boolean.class,
            empty -> own.requestBase());
    this.backlogs =
        serve(
            "backlog",
            BacklogRead.class,
            RetainedBatches.Page.class,
            read -> NodeStore.get(system).backlog(read.after(), read.maxBytes()));
  }

  private <Q, R> TypedService<Q, R> serve(
      String name, Class<Q> request, Class<R> reply, Function<Q, R> blockingHandler) {
    return new TypedService<>(
        placement.node(),
        "raft-archive-" + name + "/1",
        request,
        reply,
        it ->
            CompletableFuture.supplyAsync(
                () -> blockingHandler.apply(it), RaftDispatchers.blocking(system)));
  }

  @Override
  public int format() {
    return placement.formatVersion();
  }

  @Override
  public ArchivePeriods periods() {
    return periods;
  }

  @Override
  public boolean isArchiver() {
    return data.writers().of(0).isLeading();
  }

  private List<Integer> groups() {
    return placement.layout().numbers();
  }

  private boolean isThisNode(Optional<Address> node) {
    return node.equals(placement.node().map(RaftNode::address));
  }

  private Stream<OwnPeer> ownPeers() {
    return groups().stream()
        .flatMap(group -> placement.peers(group).stream().map(peer -> new OwnPeer(group, peer)))
        .filter(it -> isThisNode(placement.nodeOf(it.peer())));
  }

  /**
   * Returns the last batch that a replica on this node has applied, or empty if the replica is not
   * running as a member of its group. This method blocks.
   */
  private Optional<BatchPosition> positionOf(OwnPeer own) {
    return NodeStore.ifUsed(system)
        .flatMap(store -> store.position(Placement.groupName(own.group()), own.peer()));
  }

  private CompletionStage<Replica[]> ownReplicas() {
    return CompletionStages.all(ownPeers().map(this::replicaOf).toList())
        .thenApply(all -> all.stream().flatMap(Optional::stream).toArray(Replica[]::new));
  }

  /**
   * Returns the report for a replica on this node. The position is read after the peer's status, so
   * that the position includes everything that the status shows as applied.
   */
  private CompletionStage<Optional<Replica>> replicaOf(OwnPeer own) {
    var status = placement.group(own.group()).admin().status(own.peer()).toCompletableFuture();
    return clock
        .orTimeout(status, SURVEY_TIMEOUT.dividedBy(2))
        .exceptionally(silent -> Optional.empty())
        .thenApplyAsync(
            peer -> {
              var isApplied = peer.filter(RunningCluster::hasAppliedItsLog).isPresent();
              return positionOf(own).map(at -> new Replica(own.group(), at, isApplied));
            },
            RaftDispatchers.blocking(system));
  }

  /**
   * Returns true if the peer is a leader or follower that reports no data loss and has applied its
   * whole log.
   *
   * <p>If this is true for a majority of a group, the most advanced of these peers has applied
   * every committed batch, because each committed batch is in the log of at least one peer of any
   * majority. Asking only the leader would not be enough: a new leader may not have applied the
   * last batch yet, and a deposed leader may not have the latest batches.
   */
  static boolean hasAppliedItsLog(RaftStatus peer) {
    return (peer.role() == RaftStatus.Role.LEADER || peer.role() == RaftStatus.Role.FOLLOWER)
        && peer.dataLoss().isEmpty()
        && peer.lastApplied().equals(peer.lastIndex());
  }

  @Override
  public CompletableFuture<List<ArchiveReport>> reports(boolean isUrgent) {
    var kind = isUrgent ? Kind.AWAITED_REPORT : Kind.REPORT;
    return answersOf(
        otherCandidates(),
        node -> reports.call(node, kind, SURVEY_TIMEOUT).thenApply(it -> it.report().stream()));
  }

  /**
   * Sends an operator's override of the {@link OwnershipCheck} to this node and to every node that
   * may be the archiver.
   */
  void broadcastOverride() {
    allCandidates().forEach(node -> reports.call(node, Kind.OVERRIDE, SURVEY_TIMEOUT));
  }

  /**
   * Reports a missing or corrupt archive object to this node and to every node that may be the
   * archiver. If the message is lost, the {@link ArchiveScrub} finds the damage later.
   */
  CompletableFuture<?> broadcastDamage(ArchiveDamage damage) {
    return answersOf(
        allCandidates(), node -> damages.call(node, damage, SURVEY_TIMEOUT).thenApply(Stream::of));
  }

  /**
   * Sends a request to the nodes in parallel, and collects the responses. Nodes that fail or do not
   * respond are left out.
   */
  private static <T> CompletableFuture<List<T>> answersOf(
      Stream<Optional<Address>> nodes,
      Function<Optional<Address>, CompletableFuture<Stream<T>>> request) {
    var replies = nodes.map(request).map(it -> it.exceptionally(silent -> Stream.empty())).toList();
    return CompletionStages.all(replies).thenApply(all -> all.stream().flatMap(it -> it).toList());
  }

  /**
   * Requests a new base backup from every node that may be the archiver. The result is true if one
   * of these nodes has recorded the request.
   */
  CompletionStage<Boolean> requestBase() {
    return allCandidates()
        .map(node -> baseRequests.call(node, new Empty(), TIMEOUT).exceptionally(silent -> false))
        .reduce((one, other) -> one.thenCombine(other, Boolean::logicalOr))
        .orElseThrow();
  }

  private Stream<Optional<Address>> allCandidates() {
    return Stream.concat(Stream.of(THIS_NODE), otherCandidates());
  }

  /**
   * Returns the other nodes that may be the archiver, which are the nodes with a replica of the
   * first event group.
   */
  private Stream<Optional<Address>> otherCandidates() {
    return placement.peers(0).stream()
        .map(placement::nodeOf)
        .filter(node -> node.isPresent() && !isThisNode(node))
        .distinct();
  }

  /**
   * Returns true if this node can write the archive without any other node, because it is the
   * leader and only peer of every event group.
   */
  boolean isAlone() {
    return groups().stream()
        .allMatch(
            group -> data.writers().of(group).isLeading() && placement.peers(group).size() == 1);
  }

  /**
   * Returns the last batch that each event group replica on this node has applied, provided that
   * the replica is running as a member of its group. This method blocks.
   */
  List<BatchPosition> ownPositions() {
    return ownPeers().flatMap(own -> positionOf(own).stream()).toList();
  }

  /**
   * Returns true only if this node's backlog shows that no write ends in the given range of
   * batches. This method blocks.
   *
   * @param from the archive's table of contents. The range starts after the last batch that it
   *     lists for each group
   * @param to the last batch of the range, for each group
   */
  boolean hasNoWrites(ArchiveCatalog from, List<BatchPosition> to) {
    return to.stream()
        .allMatch(end ->
            from.positions().stream()
                .anyMatch(start -> start.group() == end.group() && hasNoWrites(start, end)));
  }

  private boolean hasNoWrites(BatchPosition from, BatchPosition to) {
    var count = Math.max(0, to.batch() - from.batch());
    return NodeStore.get(system).backlog(from, MAX_IDLE_BYTES).batches().stream()
            .limit(count)
            .filter(batch -> batch.writeMarkers().isEmpty())
            .count()
        == count;
  }

  @Override
  public CompletableFuture<List<Survey>> survey() {
    var others =
        groups().stream()
            .flatMap(group -> placement.peers(group).stream())
            .map(placement::nodeOf)
            .filter(node -> !isThisNode(node));
    return answersOf(Stream.concat(Stream.of(THIS_NODE), others).distinct(), this::replicasOn)
        .thenApply(all -> all.stream().collect(Collectors.groupingBy(it -> it.report().group())))
        .thenApply(answers ->
            groups().stream()
                .map(group -> surveyOf(group, answers.getOrDefault(group, List.of())))
                .toList());
  }

  private CompletableFuture<Stream<ReplicaOnNode>> replicasOn(Optional<Address> node) {
    return replicas
        .call(node, new Empty(), SURVEY_TIMEOUT)
        .thenApply(reply -> Stream.of(reply).map(it -> new ReplicaOnNode(node, it)));
  }

  private Survey surveyOf(int group, List<ReplicaOnNode> answers) {
    var positions = answers.stream().map(replica -> replica.report().position()).toList();
    if (positions.stream().map(BatchPosition::group).distinct().count() != 1) {
      throw new IllegalStateException(
          "Group "
              + Placement.groupName(group)
              + " is being recovered, or none of its replicas answers. A replica answers only if"
              + " pekko-raft.archive.location is set on its node.");
    }
    return new Survey(
        newestOf(positions),
        2 * answers.stream().filter(replica -> replica.report().isApplied()).count()
            > placement.peers(group).size(),
        answers.size() >= placement.peers(group).size(),
        answers.stream().map(replica -> backlogOn(replica.node())).toList());
  }

  /**
   * Returns the position with the highest batch number. If a majority of the replicas have
   * {@linkplain #hasAppliedItsLog applied their whole logs}, this position includes all committed
   * batches. The other positions may not include them all.
   */
  static BatchPosition newestOf(List<BatchPosition> positions) {
    return Collections.max(positions, Comparator.comparingLong(BatchPosition::batch));
  }

  /**
   * Returns a reader for the backlog on a node. The results complete on the blocking dispatcher,
   * because the caller hashes each page of batches, and that work must not occupy a connection's
   * thread.
   */
  private BacklogReader backlogOn(Optional<Address> node) {
    return (after, maxBytes) ->
        backlogs
            .call(node, new BacklogRead(after, maxBytes), TIMEOUT)
            .thenApplyAsync(page -> page, RaftDispatchers.blocking(system));
  }

  @Override
  public CompletableFuture<Long> watermark(long atLeast) {
    return ofAll(group -> client.ask(Watch.end(firstSliceOf(group)), TIMEOUT))
        .thenApply(
            ends -> ends.stream().mapToLong(GroupProgress::lastOffset).reduce(atLeast, Math::max))
        .thenCompose(highest -> whenReached(Offsets.at(Offsets.microsOf(highest))));
  }

  private int firstSliceOf(int group) {
    return placement.layout().firstSliceOf(group);
  }

  private CompletableFuture<Long> whenReached(long target) {
    var deadline = clock.nanoTime() + TIMEOUT.toNanos();
    return ofAll(group -> watchUntilReached(Watch.until(firstSliceOf(group), target), deadline))
        .thenApply(reached -> target);
  }

  private CompletionStage<GroupProgress> watchUntilReached(Watch watch, long deadline) {
    return client
        .ask(watch, TIMEOUT)
        .thenCompose(progress -> {
          if (progress.watermark() >= watch.atLeast()) {
            return CompletableFuture.completedStage(progress);
          }
          return clock.nanoTime() - deadline < 0
              ? watchUntilReached(watch, deadline)
              : CompletableFuture.failedStage(new TimeoutException());
        });
  }

  @Override
  public CompletableFuture<List<Fence>> fences() {
    return ofAll(group -> placement.group(group).read(new ReplicaCommand.ReadFence()));
  }

  private <T> CompletableFuture<List<T>> ofAll(IntFunction<CompletionStage<T>> request) {
    return ConsistentCut.forAll(
        groups().size(),
        group -> clock.orTimeout(request.apply(group).toCompletableFuture(), TIMEOUT),
        "did not answer");
  }

  @Override
  public void trimBacklog(List<BatchPosition> archived) {
    if (Placement.hasDataDir(system)) {
      NodeStore.get(system).release(archived);
    }
  }

  @Override
  public boolean hasPlainGroups() {
    return BackupNode.get(system).hasPlainGroups();
  }

  @Override
  public boolean mayBeSilent(List<String> nodes) {
    return BackupNode.get(system).mayBeSilent(nodes);
  }

  @Override
  public CompletableFuture<? extends BackupContent> openCut() {
    var scope = new BackupScope(data.placement(), data.machines(), Optional.of(data));
    return BackupSource.forArchive(system, scope, () -> !isArchiver());
  }
}
