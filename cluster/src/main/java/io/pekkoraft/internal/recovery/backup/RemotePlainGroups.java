package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.ConfirmedLeader;
import io.pekkoraft.internal.core.group.GroupNames;
import io.pekkoraft.internal.core.group.LocalSnapshots;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.node.TypedService;
import io.pekkoraft.internal.core.transport.node.TypedService.Empty;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Finds the plain groups (whose peers the application spawns itself) that have no peer on the node
 * that takes a backup, and fetches their snapshots. No table lists these groups, so this class asks
 * the other nodes, and answers the same requests. This class is thread-safe.
 */
final class RemotePlainGroups {
  static final String EXCLUDED = "pekko-raft.backup.excluded-groups";

  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(5);

  private final ActorSystem<?> system;
  private final RaftNode node;
  private final TypedService<Empty, Running[]> lists;
  private final TypedService<String, Offer> takes;
  private final SnapshotDownloads downloads;

  /**
   * A plain group that has a peer on the node that reports it.
   *
   * @param id the {@link GroupId}, or the value of {@link GroupId#NONE} if the peer does not know
   *     it
   * @param isStopped true if the node has only the peer's data, for example because the application
   *     has not spawned the peer yet
   */
  record Running(String name, long id, boolean isStopped) {}

  /** A snapshot that includes all commands that were acknowledged before it was requested. */
  record Offer(PeerId peer, SnapshotMeta snapshot, List<String> voters, boolean isLocal) {}

  /** A fetched snapshot. The caller must close the file. */
  record Fetched(BackupManifest.PlainGroup group, MachineSnapshots.Copy file) {}

  /**
   * The answers of the nodes.
   *
   * @param hosts the nodes that run each group, by the group's name
   * @param ambiguous the names under which different nodes run different groups
   * @param silent the names of the nodes that have not answered
   * @param stopped for each group that runs nowhere, the name of a node that has its data
   */
  record Survey(
      SortedMap<String, List<Address>> hosts,
      Set<String> ambiguous,
      List<String> silent,
      SortedMap<String, String> stopped) {
    /** Returns the nodes whose plain groups a backup would not include in full. */
    List<String> incomplete() {
      return Stream.concat(silent.stream(), stopped.values().stream()).distinct().toList();
    }
  }

  RemotePlainGroups(ActorSystem<?> system, RaftNode node) {
    var own = Optional.of(node);
    this.system = system;
    this.node = node;
    this.lists =
        new TypedService<>(own, "raft-plain-groups/1", Empty.class, Running[].class, _ -> list());
    this.takes =
        new TypedService<>(own, "raft-plain-snapshot/1", String.class, Offer.class, this::take);
    this.downloads = new SnapshotDownloads(system, own, "raft-plain-chunk/1", this::temporaryFiles);
  }

  private Path temporaryFiles() {
    var data = Path.of(DataDirectory.of(system));
    return Files.isDirectory(data) ? data : Path.of(System.getProperty("java.io.tmpdir"));
  }

  private CompletionStage<Running[]> list() {
    var running = BackupSource.plainGroups(system);
    return CompletionStages.all(running.stream().map(this::describe).toList())
        .thenCombine(
            stoppedIn(system, running),
            (described, stopped) ->
                Stream.concat(
                        described.stream(),
                        stopped.stream().map(it -> new Running(it, GroupId.NONE.value(), true)))
                    .toArray(Running[]::new));
  }

  private static CompletableFuture<List<String>> stoppedIn(
      ActorSystem<?> system, List<String> running) {
    return CompletableFuture.supplyAsync(
        () ->
            GroupNames.get(system).withData().stream()
                .filter(it -> BackupSource.isWanted(system, it) && !running.contains(it))
                .toList(),
        RaftDispatchers.blocking(system));
  }

  /** Returns the survey of an actor system that has no other nodes. */
  static CompletableFuture<Survey> surveyAlone(ActorSystem<?> system) {
    return stoppedIn(system, BackupSource.plainGroups(system))
        .thenApply(groups -> {
          var stopped = new TreeMap<String, String>();
          groups.forEach(group -> stopped.put(group, system.name()));
          return new Survey(new TreeMap<>(), Set.of(), List.of(), stopped);
        });
  }

  private CompletionStage<Running> describe(String group) {
    return new LocalSnapshots(system)
        .idOf(group)
        .thenApply(id -> new Running(group, id.value(), false));
  }

  private CompletionStage<Offer> take(String group) {
    return BackupSource.requireEqualStates(system, group)
        .thenCompose(_ -> ConfirmedLeader.of(system, group))
        .thenCompose(leader ->
            // Retry briefly, because the peer may need a moment to apply the leader's last entry.
            BackupRetries.patiently(
                () -> new LocalSnapshots(system).take(group, leader.lastIndex()),
                Duration.ofSeconds(1),
                BackupSource.SNAPSHOT_BACKOFF,
                SystemClock.of(system),
                () -> false))
        .thenApply(taken -> {
          taken.content().close();
          var voters = taken.voters().stream().map(PeerId::value).toList();
          return new Offer(taken.peer(), taken.meta(), voters, taken.isLocal());
        });
  }

  /**
   * Asks this node and {@code others} for their plain groups. The result does not fail.
   *
   * @param others the name of each node
   * @param answers receives the answers. A node that has an earlier answer in this thread-safe map
   *     does not count as silent
   */
  CompletableFuture<Survey> survey(
      Map<Address, String> others, Map<Address, List<Running>> answers) {
    var nodes = Stream.concat(Stream.of(node.address()), others.keySet().stream()).toList();
    return CompletionStages.all(nodes.stream().map(host -> ask(host, answers)).toList())
        .thenApply(_ -> {
          var hosts = new TreeMap<String, List<Address>>();
          var ids = new HashMap<String, Long>();
          var ambiguous = new TreeSet<String>();
          var silent = new ArrayList<String>();
          var stopped = new TreeMap<String, String>();
          for (var host : nodes) {
            var name = others.getOrDefault(host, nameOf(host));
            if (!answers.containsKey(host)) {
              silent.add(name);
            }
            for (var group : answers.getOrDefault(host, List.of())) {
              if (group.isStopped()) {
                stopped.putIfAbsent(group.name(), name);
                continue;
              }
              hosts.computeIfAbsent(group.name(), _ -> new ArrayList<>()).add(host);
              if (group.id() != GroupId.NONE.value()
                  && ids.computeIfAbsent(group.name(), _ -> group.id()) != group.id()) {
                ambiguous.add(group.name());
              }
            }
          }
          stopped.keySet().removeAll(hosts.keySet());
          return new Survey(hosts, ambiguous, silent, stopped);
        });
  }

  /** Returns the name of a node that is not a member of the cluster. */
  static String nameOf(Address host) {
    return host.getHost().orElseThrow() + ":" + host.getPort().orElseThrow();
  }

  /** Returns true if the node has answered. Release 0.4.0 replies that it has no such service. */
  private CompletableFuture<Boolean> ask(Address host, Map<Address, List<Running>> answers) {
    if (!node.isReachable(host)) {
      return CompletableFuture.completedFuture(false);
    }
    return lists
        .call(Optional.of(host), new Empty(), LIST_TIMEOUT)
        .thenAccept(groups -> answers.put(host, List.of(groups)))
        .handle((_, failure) -> failure == null);
  }

  /** Fetches a snapshot from the first of {@code hosts} that provides one. */
  CompletableFuture<Fetched> fetch(String group, List<Address> hosts, BooleanSupplier isCancelled) {
    var result = fetchFrom(hosts.getFirst(), group, isCancelled);
    for (var host : hosts.subList(1, hosts.size())) {
      result = result.exceptionallyCompose(_ -> fetchFrom(host, group, isCancelled));
    }
    return result;
  }

  private CompletableFuture<Fetched> fetchFrom(
      Address host, String group, BooleanSupplier isCancelled) {
    return takes
        .call(Optional.of(host), group, MachineSnapshots.TAKE_TIMEOUT)
        .thenComposeAsync(
            offer -> {
              var first = new MachineSnapshots.Read(group, offer.peer(), offer.snapshot(), 0);
              return downloads
                  .download(Optional.of(host), first, isCancelled)
                  .thenApply(copy -> new Fetched(describe(copy.group(), offer), copy));
            },
            RaftDispatchers.clients(system));
  }

  private static BackupManifest.PlainGroup describe(BackupManifest.MachineGroup file, Offer offer) {
    return new BackupManifest.PlainGroup(
        file.name(), file.term(), file.index(), file.bytes(), offer.voters(), offer.isLocal());
  }

  /** Returns the exception for a plain group that the backup can't include. */
  static IllegalStateException missing(String group, String reason) {
    return new IllegalStateException(
        "The plain group "
            + group
            + " can't be backed up. "
            + reason
            + " To back up the cluster without that group, add --without-group "
            + group
            + " to `ctl backup`, or set "
            + EXCLUDED
            + " = [\""
            + group
            + "\"].");
  }
}
