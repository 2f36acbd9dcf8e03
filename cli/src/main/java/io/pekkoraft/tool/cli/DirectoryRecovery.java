package io.pekkoraft.tool.cli;

import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.cluster.placement.RecoveryPlan;
import io.pekkoraft.internal.core.common.files.FormatMarker;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.group.JournalEditor;
import io.pekkoraft.internal.core.group.OfflineNode;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.SnapshotContent;
import io.pekkoraft.internal.core.raft.rules.log.NewStart;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotDirectory;
import io.pekkoraft.internal.core.raft.snapshotfile.SnapshotInputStream;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import io.pekkoraft.tool.cli.DataVerifier.Peer;
import io.pekkoraft.tool.cli.DataVerifier.PeerName;
import io.pekkoraft.tool.cli.DataVerifier.Report;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;

/**
 * Implements {@code recover --data}, which edits the data directory of a stopped node so that its
 * groups can continue after data has been lost. It is meant for plain groups, whose peers the
 * application spawns itself. For the event store (the replicated storage for Pekko Persistence
 * data), {@link RecoverCommand} asks a running node instead.
 *
 * <p>The operator chooses one of these recoveries, and {@link #plan} prepares it:
 *
 * <ul>
 *   <li>{@code --new-group} makes each peer that belongs to a group the only member of a new group,
 *       with the data that the peer has.
 *   <li>{@code --salvage-to} creates such new groups from a damaged directory, by writing the
 *       usable data to a new directory.
 *   <li>{@code --reuse-indexes} lets incomplete peers vote again. An incomplete peer may have lost
 *       writes, and normally does not vote until a leader has sent it the missing entries.
 *   <li>{@code --actors} concerns persistent actors that are not Raft peers, but store their events
 *       in the same journal (the node's write-ahead log). After the journal has lost writes, the
 *       recovery of these actors fails. This option lets them recover from their remaining events.
 * </ul>
 */
final class DirectoryRecovery {
  private static final String IRREVERSIBLE = "The change cannot be undone.";
  private static final String ADD_NODES =
      "Then add the other nodes, each with an empty data directory.";

  @Option(
      names = {"-d", "--data"},
      required = true,
      paramLabel = "DIR",
      description =
          "The data directory (pekko-raft.data-dir) of the stopped node. Choose the kind of"
              + " recovery with one of the options below.")
  private Path directory;

  @Option(names = "--snapshots", paramLabel = "DIR", description = ReadOnlyDataDir.SNAPSHOTS_HELP)
  private Path snapshots;

  @ArgGroup private Choice choice = new Choice();

  /** The options that select the kind of recovery. They are mutually exclusive. */
  static final class Choice {
    @ArgGroup(exclusive = false)
    private VoteAgain voteAgain;

    @Option(
        names = "--actors",
        description =
            "Accepts that the node's write-ahead log has lost writes, without changing any Raft"
                + " peer. Persistent actors that use pekko-raft.local-journal then recover from"
                + " their remaining events, and groups that have no data left start empty.")
    private boolean actors;

    @Option(
        names = "--new-group",
        description =
            "Makes each peer in the directory the only member of a new group that keeps the peer's"
                + " data. Use this if the disks of the other nodes are lost.")
    private boolean newGroup;

    @Option(
        names = "--salvage-to",
        paramLabel = "NEW-DIR",
        description =
            "Like --new-group, but for a damaged directory that is the last copy of the data."
                + " Writes the usable part of the data to this new directory, and does not change"
                + " the damaged directory.")
    private Path salvageTo;
  }

  /**
   * The options that let peers vote again although they have lost the end of their log. The indexes
   * of the lost entries are then used again for other entries, which breaks an application that
   * uses log indexes as fencing tokens, for example. The tool rejects the groups that may issue
   * such tokens or are known to publish, but cannot detect every subscriber, so the operator must
   * accept the reuse explicitly with {@code --reuse-indexes}.
   */
  static final class VoteAgain {
    @Option(
        names = "--reuse-indexes",
        required = true,
        description =
            "Lets peers that have lost the end of their log vote again without being repaired by a"
                + " leader. The log indexes of the lost entries are then reused, so do not use this"
                + " option for groups with subscribers.")
    private boolean reusesIndexes;

    @Option(
        names = "--group",
        paramLabel = "NAME",
        description = "Applies --reuse-indexes only to the peers of this group.")
    private String group;
  }

  ReadOnlyDataDir open() {
    return ReadOnlyDataDir.open(directory, snapshots);
  }

  /**
   * Prepares the recovery that the options select, without changing any file. The caller must close
   * {@code data} before it runs {@link QuorumRecoveryOption#change()}, which edits the files,
   * because {@code data} holds the lock of the directory.
   *
   * @param output the command on whose output {@code report} is printed if the report lists damage
   *     that the selected recovery does not allow
   * @throws CommandException if the selected recovery is not possible for this directory
   */
  QuorumRecoveryOption plan(ReadOnlyDataDir data, Report report, CliCommand output) {
    if (choice.newGroup || choice.salvageTo != null) {
      refuseIfPresent(
          "placement",
          "One node may hold only some of the cluster's groups, so continuing from this node alone"
              + " would destroy healthy groups.");
      if (choice.newGroup && !report.isReadable()) {
        throw VerifyCommand.damaged(output, report, "");
      }
      return choice.newGroup ? newGroups(report) : salvage(data, report);
    }
    if (!report.damages().isEmpty()) {
      throw VerifyCommand.damaged(
          output,
          report,
          "If only the end of the journal is lost, start the node once so that it records the loss."
              + " Then stop the node, and repeat this command.");
    }
    return choice.actors ? releaseActors(report) : voteAgain(data, report);
  }

  private QuorumRecoveryOption releaseActors(Report report) {
    return new QuorumRecoveryOption(
        planOf(Stream.empty()),
        List.of(
            "Persistent actors that may have lost events: " + report.otherActors() + ".",
            "A plain group that starts empty uses its terms and indexes again. If the application"
                + " uses terms or indexes as fencing tokens, restore a backup instead.",
            IRREVERSIBLE),
        () -> edit(directory, node -> WalExtension.acceptLoss(node.system())),
        "The loss is accepted. Start the node.");
  }

  private QuorumRecoveryOption voteAgain(ReadOnlyDataDir data, Report report) {
    refuseIfPresent(
        StorageEngine.DIRECTORY,
        "The event store may already contain the writes that the log has lost, and would then"
            + " ignore the new writes that take their place in the log.");
    var group = Optional.ofNullable(choice.voteAgain).map(it -> it.group);
    var peers =
        report.peers().stream()
            .filter(Peer::isIncomplete)
            .filter(peer -> group.map(peer.name().group()::equals).orElse(true))
            .toList();
    if (peers.isEmpty()) {
      throw refusal(
          "has no incomplete peer" + group.map(" of group "::concat).orElse("") + ".",
          "If the disks of the other nodes are lost permanently, use --new-group.");
    }
    for (var peer : peers) {
      if (StoreFiles.existIn(peer.name().directoryIn(data.snapshots()))) {
        throw refusal(
            "has lost entries of group "
                + peer.name().group()
                + ", whose state on disk may already include them.",
            "Use --new-group on one node, which keeps that state.");
      }
    }
    peers.forEach(peer -> refuseIfIndexesMatter(peer, data, report));
    if (choice.voteAgain == null) {
      throw refusal(
          "has peers that have lost entries. If they simply voted again, the indexes of these"
              + " entries would be used twice: fencing tokens would repeat, and subscribers would"
              + " miss values.",
          "Use --new-group on one node, which continues at higher indexes. If the application has"
              + " no locks and relies on no log index, you may use --reuse-indexes instead.");
    }
    return new QuorumRecoveryOption(
        planOf(peers.stream().map(DirectoryRecovery::row)),
        List.of(
            "Do not continue if the application subscribes to the notifications of these groups."
                + " Use --new-group instead.",
            "Run this recovery only on as many nodes as are needed to form a quorum with the intact"
                + " voters. Choose the nodes whose logs end with the highest term and, among equal"
                + " terms, the highest index.",
            IRREVERSIBLE),
        () -> edit(directory, node -> peers.forEach(peer -> skipTerms(node, peer))),
        "The loss is accepted. Start the node.");
  }

  /**
   * Rejects a group whose indexes the library keeps increasing, such as a group of locks, or whose
   * snapshot shows that it may have subscribers. A group with several peers in the directory is
   * exempt, because {@code --new-group} cannot recover it.
   */
  private void refuseIfIndexesMatter(Peer peer, ReadOnlyDataDir data, Report report) {
    var group = peer.name().group();
    var hasTokens = NewStart.hasChosen(peer.recovered().orElseThrow().last().index());
    if ((hasTokens || hasPublished(peer, data))
        && report.peers().stream().filter(it -> it.name().group().equals(group)).count() == 1) {
      throw refusal(
          "has lost entries of group "
              + group
              + ", whose log indexes may serve as "
              + (hasTokens ? "fencing tokens" : "the positions of subscribers")
              + " and must not be used twice.",
          Files.isDirectory(directory.resolve("placement"))
              ? "Start all nodes that have their data, and run `pekko-raft recover` without --data."
                  + " For a plain group, restore a backup."
              : "Use --new-group on one node, which continues at higher indexes.");
    }
  }

  private static boolean hasPublished(Peer peer, ReadOnlyDataDir data) {
    var snapshot = peer.recovered().orElseThrow().snapshot();
    if (snapshot.isEmpty()) {
      return false;
    }
    try (var file =
        SnapshotDirectory.open(peer.name().directoryIn(data.snapshots()), snapshot.get().id())) {
      return SnapshotContent.hasPublished(new SnapshotInputStream(file));
    } catch (IOException | SnapshotException _) {
      return false; // The plan marks the peer as damaged, and a leader replaces its snapshot.
    }
  }

  private static void skipTerms(OfflineNode node, Peer peer) {
    var term = Term.of(peer.recovered().orElseThrow().term().value() + JournalEditor.SKIPPED_TERMS);
    node.append(peer.name().group(), peer.name().id(), List.of(new PeerEvent.TermStarted(term)));
  }

  private QuorumRecoveryOption newGroups(Report report) {
    var peers = report.peers().stream().filter(peer -> identityOf(peer).isPresent()).toList();
    if (peers.isEmpty()) {
      throw refusal(
          "has no peer that belongs to a group.", "Check that it is the node's data directory.");
    }
    var notes = new ArrayList<String>();
    for (var peer : peers) {
      notes.add(peer.name() + " leaves the group " + identityOf(peer).orElseThrow().group() + ".");
    }
    notes.add(
        "Make sure that the quorum is permanently lost, and that no other node is running. "
            + IRREVERSIBLE);
    return new QuorumRecoveryOption(
        requireOnePeerPerGroup(planOf(peers.stream().map(DirectoryRecovery::row))),
        notes,
        () -> edit(directory, node -> peers.forEach(peer -> foundGroup(node, peer))),
        "Each peer is the only peer of a new group. Start the node. " + ADD_NODES);
  }

  private static Optional<PeerIdentity> identityOf(Peer peer) {
    return peer.recovered()
        .flatMap(JournalVerifier.Summary::identity)
        .filter(PeerIdentity::hasGroup);
  }

  private static void foundGroup(OfflineNode node, Peer peer) {
    var name = peer.name();
    node.continueAlone(name.group(), name.id());
  }

  private QuorumRecoveryOption salvage(ReadOnlyDataDir data, Report report) {
    var target = choice.salvageTo;
    requireNew(target);
    var found = SalvagedPeer.readAll(data);
    var peers = found.stream().filter(SalvagedPeer::hasData).toList();
    if (peers.isEmpty()) {
      throw new CommandException(
          ExitCode.DAMAGED, "[" + directory + "] has no usable data. Restore a backup.");
    }
    var notes = new ArrayList<String>();
    found.forEach(peer -> peer.knownLoss().ifPresent(notes::add));
    notes.add(
        "Peers that are not listed are lost. Persistent actors that are not Raft peers are not"
            + " salvaged. Number of such actors: "
            + report.otherActors()
            + ". Make sure that no better copy exists.");
    return new QuorumRecoveryOption(
        requireOnePeerPerGroup(
            planOf(peers.stream().map(it -> row(it.name(), it.log().last(), false)))),
        notes,
        () -> {
          // Check again that the target directory does not exist, because the operator may have
          // taken a long time to confirm.
          requireNew(target);
          var source = FormatMarker.check(directory);
          FormatMarker.raise(
              target, source.map(FormatMarker::version).orElse(FormatVersions.SUPPORTED.newest()));
          // Copy the snapshots, which is slow, before writing the logs. If a copy fails, the new
          // directory then contains no group that could start.
          peers.forEach(peer -> peer.copySnapshotTo(target));
          edit(target, node -> peers.forEach(peer -> peer.writeLogTo(node)));
        },
        "Start the node with the data directory ["
            + target
            + "], which also has the snapshots. "
            + ADD_NODES);
  }

  private static void requireNew(Path target) {
    if (Files.exists(target)) {
      throw new CommandException(
          ExitCode.FAILED,
          "[" + target + "] exists already. Nothing was changed. Choose a new directory.");
    }
  }

  private static void edit(Path dataDir, Consumer<OfflineNode> change) {
    try (var node = new OfflineNode(dataDir)) {
      change.accept(node);
    }
  }

  private static RecoveryPlan.Group row(Peer peer) {
    return row(peer.name(), peer.recovered().orElseThrow().last(), peer.isIncomplete());
  }

  private static RecoveryPlan.Group row(PeerName name, LogPosition last, boolean hasLostData) {
    return new RecoveryPlan.Group(
        name.group(), name.peer(), Optional.of(last), Optional.empty(), hasLostData);
  }

  /**
   * Creates a plan with the given rows, one for each affected peer, and an empty id. A running
   * cluster uses the id of a plan to detect that the plan has become outdated before the operator
   * confirmed it. This plan is not sent to a cluster, and relies on the lock of {@link
   * ReadOnlyDataDir} instead.
   */
  private static RecoveryPlan planOf(Stream<RecoveryPlan.Group> rows) {
    return new RecoveryPlan("", List.of(), rows.toList(), List.of());
  }

  private RecoveryPlan requireOnePeerPerGroup(RecoveryPlan plan) {
    var names = new HashSet<String>();
    for (var group : plan.groups()) {
      if (!names.add(group.name())) {
        throw refusal(
            "has several peers of group " + group.name() + ".",
            "A new group must start from a single peer.");
      }
    }
    return plan;
  }

  private void refuseIfPresent(String partOfEventStore, String danger) {
    if (Files.isDirectory(directory.resolve(partOfEventStore))) {
      throw refusal(
          "belongs to a node of the event store. " + danger,
          "Start all nodes that have their data, and run `pekko-raft recover` without --data."
              + " Without a Pekko Cluster, restore a backup.");
    }
  }

  private CommandException refusal(String problem, String remedy) {
    return new CommandException(
        ExitCode.FAILED, "[" + directory + "] " + problem + " Nothing was changed. " + remedy);
  }
}
