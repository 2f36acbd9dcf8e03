package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.Bytes;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftStatus;
import io.pekkoraft.backup.BackupInfo;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.admin.backup.BackupNode;
import io.pekkoraft.internal.admin.backup.BackupSource;
import io.pekkoraft.internal.admin.backup.EntityCut;
import io.pekkoraft.internal.admin.backup.EntityData;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.GroupProgress;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.replica.Backlog;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.transport.node.RaftNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;

/** Reaches the groups of a running cluster, and serves this node's backlog to the archiver. */
final class ClusterGroups implements Groups {
  private static final String SERVICE = "raft-archive/1";
  private static final Duration SURVEY_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final ActorSystem<?> system;
  private final EntityData data;
  private final Placement placement;
  private final EventClient client;

  /**
   * @param after empty for a survey
   */
  private record Request(Optional<BatchPosition> after, int maxBytes) {}

  /**
   * @param isApplied whether the position includes the whole log of the peer
   */
  private record Report(int group, BatchPosition position, boolean isApplied) {}

  /**
   * @param node empty for this node
   */
  private record Holder(Optional<Address> node, Report report) {}

  ClusterGroups(ActorSystem<?> system, EntityData data, EventClient client) {
    this.system = system;
    this.data = data;
    this.placement = data.placement();
    this.client = client;
    placement
        .node()
        .ifPresent(
            node ->
                node.serve(
                    SERVICE,
                    (content, timeout) -> Optional.of(serve(content).handle(BackupNode::replyOf))));
  }

  private IntStream numbers() {
    return IntStream.range(0, data.groups().size());
  }

  @Override
  public int format() {
    return placement.formatVersion();
  }

  @Override
  public boolean isArchiver() {
    return data.writers().get(0).isLeading();
  }

  private CompletableFuture<byte[]> serve(byte[] content) {
    return CompletableFuture.supplyAsync(
        () -> {
          var request = AdminJson.read(content, Request.class);
          if (request.after().isEmpty()) {
            return AdminJson.write(reports());
          }
          var page = NodeStore.get(system).backlog(request.after().get(), request.maxBytes());
          return Segment.write(new RecordOutput(), page.batches()).number(page.digest()).toArray();
        },
        RaftDispatchers.blocking(system));
  }

  /** Reads each position after the status of its peer. Blocks. */
  private List<Report> reports() {
    record Asked(int group, PeerId peer, CompletableFuture<Optional<RaftStatus>> status) {}
    var self = placement.node().map(RaftNode::address);
    var asked = new ArrayList<Asked>();
    for (var group : numbers().toArray()) {
      for (var peer : placement.peers(group)) {
        if (placement.nodeOf(peer).equals(self)) {
          var status = data.groups().get(group).admin().status(peer).toCompletableFuture();
          status.completeOnTimeout(
              Optional.empty(), SURVEY_TIMEOUT.toMillis() / 2, TimeUnit.MILLISECONDS);
          asked.add(new Asked(group, peer, status));
        }
      }
    }
    var reports = new ArrayList<Report>();
    for (var each : asked) {
      var isApplied = each.status().join().filter(ClusterGroups::hasAppliedItsLog).isPresent();
      NodeStore.ifUsed(system)
          .flatMap(store -> store.position(Placement.groupName(each.group()), each.peer()))
          .ifPresent(position -> reports.add(new Report(each.group(), position, isApplied)));
    }
    return reports;
  }

  /**
   * Each committed batch is in a log of any majority. A leader's position proves less: a new one
   * may not have applied its predecessor's last batch, and a deposed one lacks those of its
   * successor.
   */
  static boolean hasAppliedItsLog(RaftStatus peer) {
    return (peer.role() == RaftStatus.Role.LEADER || peer.role() == RaftStatus.Role.FOLLOWER)
        && peer.dataLoss().isEmpty()
        && peer.lastApplied().equals(peer.lastIndex());
  }

  private CompletableFuture<byte[]> call(
      Optional<Address> node, Request request, Duration timeout) {
    var content = AdminJson.write(request);
    return node.map(
            address ->
                placement
                    .node()
                    .orElseThrow()
                    .call(address, SERVICE, content, timeout)
                    .thenApply(StatusReply::getValue))
        .orElseGet(() -> serve(content))
        .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public List<Survey> survey() {
    var self = placement.node().map(RaftNode::address);
    var others =
        numbers()
            .boxed()
            .flatMap(group -> placement.peers(group).stream())
            .map(placement::nodeOf)
            .filter(node -> !node.equals(self));
    var replies =
        Stream.concat(Stream.of(Optional.<Address>empty()), others)
            .distinct()
            .map(this::holdersOn)
            .toList();
    var holders =
        replies.stream()
            .flatMap(CompletableFuture::join)
            .collect(Collectors.groupingBy(holder -> holder.report().group()));
    return numbers()
        .mapToObj(group -> surveyOf(group, holders.getOrDefault(group, List.of())))
        .toList();
  }

  private CompletableFuture<Stream<Holder>> holdersOn(Optional<Address> node) {
    return call(node, new Request(Optional.empty(), 0), SURVEY_TIMEOUT)
        .thenApply(
            reply ->
                Stream.of(AdminJson.read(reply, Report[].class)).map(it -> new Holder(node, it)))
        .exceptionally(silent -> Stream.empty());
  }

  private Survey surveyOf(int group, List<Holder> holders) {
    var positions = holders.stream().map(holder -> holder.report().position()).toList();
    if (positions.stream().map(BatchPosition::group).distinct().count() != 1) {
      throw new IllegalStateException(
          "Group "
              + Placement.groupName(group)
              + " is being recovered, or none of its replicas answers. Each node needs"
              + " pekko-raft.archive.location.");
    }
    return new Survey(
        Collections.max(positions, Comparator.comparingLong(BatchPosition::batch)),
        2 * holders.stream().filter(holder -> holder.report().isApplied()).count()
            > placement.peers(group).size(),
        holders.stream().map(holder -> backlogOn(holder.node())).toList());
  }

  private BacklogReader backlogOn(Optional<Address> node) {
    return (after, maxBytes) -> {
      var in =
          new RecordInput(call(node, new Request(Optional.of(after), maxBytes), TIMEOUT).join());
      return new Backlog.Page(Segment.batchesIn(in), in.number());
    };
  }

  @Override
  public long settle(long atLeast) {
    var highest =
        ofAll(group -> client.ask(Watch.end(sliceOf(group)), TIMEOUT)).stream()
            .mapToLong(GroupProgress::lastOffset)
            .reduce(atLeast, Math::max);
    var target = Offsets.at(Offsets.microsOf(highest));
    var deadline = System.nanoTime() + TIMEOUT.toNanos();
    ofAll(group -> reach(Watch.until(sliceOf(group), target), deadline));
    return target;
  }

  private CompletionStage<GroupProgress> reach(Watch watch, long deadline) {
    return client
        .ask(watch, TIMEOUT)
        .thenCompose(
            progress -> {
              if (progress.watermark() >= watch.atLeast()) {
                return CompletableFuture.completedStage(progress);
              }
              return System.nanoTime() - deadline < 0
                  ? reach(watch, deadline)
                  : CompletableFuture.failedStage(new TimeoutException());
            });
  }

  private int sliceOf(int group) {
    return Slices.firstSliceOf(group, data.groups().size());
  }

  @Override
  public List<Fence> fences() {
    return ofAll(group -> data.groups().get(group).read(new ReplicaCommand.ReadFence()));
  }

  private <T> List<T> ofAll(IntFunction<CompletionStage<T>> request) {
    return EntityCut.forAll(
        data.groups().size(), request, System.nanoTime() + TIMEOUT.toNanos(), "did not answer");
  }

  @Override
  public void release(List<BatchPosition> archived) {
    if (Placement.hasDataDir(system)) {
      NodeStore.get(system).release(archived);
    }
  }

  @Override
  public Base openBase() {
    var node = BackupNode.get(system);
    var source = new BackupSource(system, node, Optional.of(data), () -> !isArchiver());
    return new Base() {
      @Override
      public List<Fence> fences() {
        return source.fences();
      }

      @Override
      public Map<String, Iterator<Bytes>> files() {
        return source.files();
      }

      @Override
      public void stored(BackupInfo backup) {
        node.announce(backup);
      }

      @Override
      public void close() {
        source.close();
      }
    };
  }
}
