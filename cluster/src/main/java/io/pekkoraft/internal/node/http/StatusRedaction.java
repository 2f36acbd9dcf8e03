package io.pekkoraft.internal.node.http;

import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Instance;
import io.pekkoraft.admin.ProjectionStatus.Listing;
import io.pekkoraft.admin.ProjectionStatus.Rebuild;
import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.admin.backup.RestoreDrill;
import io.pekkoraft.internal.core.common.values.ArchiveStatusValue;
import io.pekkoraft.internal.core.common.values.BackupInfoValue;
import io.pekkoraft.internal.core.common.values.RestoreDrillValue;
import io.pekkoraft.internal.ops.adminapi.ClusterStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * Removes sensitive texts from a status before it is sent to a client that is not authorized to
 * read the application's data. The status and health routes require no admin token.
 *
 * <p>File paths are removed, and so is every text that may quote an exception, because an exception
 * message may contain a path or application data. Numbers, states, and names that come from the
 * code or the configuration are kept. For example, a problem that quotes the exception of a failed
 * peer is reduced to "has failed", with advice to look in the node's log.
 *
 * @param isActive true if sensitive texts are removed, and false if the client may see everything
 */
record StatusRedaction(boolean isActive) {
  private static final String HIDDEN = "(needs the admin token)";
  private static final String ADVICE =
      "The details are in the node's log, and in the response to a request with the admin token.";

  /**
   * The kinds of problems whose text may quote an exception, a path or application data, each with
   * the fixed text that is shown instead.
   */
  private static final Map<Kind, String> QUOTING =
      Map.ofEntries(
          Map.entry(Kind.PEER_FAILED, "has failed"),
          Map.entry(Kind.DATA_LOST, "has lost data"),
          Map.entry(Kind.APPLY_FAILING, "can't apply an entry"),
          Map.entry(Kind.SNAPSHOT_FAILED, "could not take or install a snapshot"),
          Map.entry(Kind.NOTIFICATION_LOST, "has lost a notification"),
          Map.entry(
              Kind.STATE_NOT_SERIALIZABLE,
              "can't take snapshots, because its state does not survive serialization"),
          Map.entry(Kind.STATE_DIVERGED, "reports that the states of the peers differ"),
          Map.entry(Kind.STATE_MUTATED, "has a handler that changes the state in place"),
          Map.entry(Kind.TIMER_FAILED, "reports that the command of a timer has failed"),
          Map.entry(Kind.LEADER_ACTOR_FAILING, "cannot run a LeaderActor of the application"),
          Map.entry(Kind.DATA_DAMAGED, "A node has damaged data."),
          Map.entry(
              Kind.FILES_OUTVOTED,
              "A node keeps outvoted files (the files of a replica whose data differed from the"
                  + " majority)."),
          Map.entry(Kind.ARCHIVE, "The archive has a problem."),
          Map.entry(Kind.ARCHIVE_REFUSED, "The cluster refuses to write to its archive."),
          Map.entry(
              Kind.UNKNOWN,
              "A node with a newer version of Pekko Raft reports a problem of an unknown kind."));

  /**
   * The kinds of problems in which only the {@link Problem#advice advice} may be sensitive, and is
   * therefore replaced. Their {@link Problem#text text}, such as "This node can't start.", is shown
   * to any client.
   */
  private static final Set<Kind> QUOTING_IN_ADVICE = Set.of(Kind.NOT_STARTED, Kind.NOT_READY);

  static StatusRedaction of(HttpRequest request) {
    return new StatusRedaction(AdminGuard.refusalToRead(request).isPresent());
  }

  String text(String text) {
    return isActive ? HIDDEN : text;
  }

  Problem problem(Problem it) {
    var quotesInAdvice = QUOTING_IN_ADVICE.contains(it.kind()) && it.advice().isPresent();
    if (!isActive || !QUOTING.containsKey(it.kind()) && !quotesInAdvice) {
      return it;
    }
    var text = QUOTING.getOrDefault(it.kind(), it.text());
    return new Problem(it.kind(), it.nodes(), it.groups(), it.peer(), text, Optional.of(ADVICE));
  }

  Explanation explanation(Explanation it) {
    return new Explanation(it.group(), it.peer(), it.status(), problems(it.problems()));
  }

  ClusterStatus status(ClusterStatus it) {
    return new ClusterStatus(
        it.time(),
        it.self(),
        it.nodes().stream().map(this::node).toList(),
        it.groups().stream().map(this::group).toList(),
        it.moves(),
        it.paused(),
        it.traffic(),
        it.readers(),
        it.lastBackup().map(this::backup),
        it.archive().map(this::archive),
        problems(it.problems()));
  }

  /** Numbers the keys of instances and partitions, which may be tags or other data. */
  Listing projections(Listing it) {
    var shown = it.projections().stream().map(this::projection).toList();
    return isActive ? new Listing(shown, it.silentGroups(), it.silentNodes()) : it;
  }

  private ProjectionStatus projection(ProjectionStatus it) {
    var instances = new ArrayList<Instance>();
    it.instances().forEach(each -> instances.add(withKey(each, "#" + (instances.size() + 1))));
    var partitions = new TreeMap<String, String>();
    it.partitionOffsets().values().forEach(at -> partitions.put("#" + (partitions.size() + 1), at));
    return new ProjectionStatus(
        it.name(),
        it.state(),
        it.view(),
        instances,
        it.skipped(),
        partitions,
        it.rebuild().map(this::rebuild),
        it.gap(),
        it.heldBack());
  }

  private Rebuild rebuild(Rebuild it) {
    return new Rebuild(
        projection(it.progress()), it.waitsFor(), it.frozen(), it.abandonedSwitches());
  }

  private static Instance withKey(Instance it, String key) {
    return new Instance(
        key,
        it.state(),
        it.nodes(),
        it.offset(),
        it.lagMillis(),
        it.failuresInARow(),
        it.lastFailure());
  }

  private ClusterStatus.Node node(ClusterStatus.Node it) {
    return new ClusterStatus.Node(
        it.name(),
        it.state(),
        it.down(),
        it.zone(),
        it.replicas(),
        it.leaders(),
        it.whyNoReplica(),
        it.disk().map(this::disk),
        it.info());
  }

  private ClusterStatus.Disk disk(ClusterStatus.Disk it) {
    return new ClusterStatus.Disk(
        it.dataBytes(),
        it.retainedBytes(),
        it.freeBytes(),
        it.totalBytes(),
        it.full(),
        texts(it.damage()),
        texts(it.outvoted()));
  }

  private ClusterStatus.Group group(ClusterStatus.Group it) {
    return new ClusterStatus.Group(
        it.name(),
        it.state(),
        it.placed(),
        it.wantedReplicas(),
        it.replicas().stream().map(this::replica).toList(),
        it.outgoing().stream().map(this::replica).toList(),
        it.leaderProgressing());
  }

  private ClusterStatus.Replica replica(ClusterStatus.Replica it) {
    return new ClusterStatus.Replica(
        it.peer(), it.node(), it.leader(), it.problem().map(this::problem));
  }

  private BackupInfo backup(BackupInfo it) {
    return new BackupInfoValue(
        it.id(),
        it.time(),
        it.bytes(),
        text(it.location()),
        it.eventGroups(),
        it.plainGroups(),
        it.machineGroups());
  }

  private ArchiveStatus archive(ArchiveStatus it) {
    return new ArchiveStatusValue(
        text(it.location()),
        it.newest(),
        it.age(),
        it.problem().map(this::text),
        it.refused(),
        it.lastDrill().map(this::drill),
        texts(it.warnings()));
  }

  private RestoreDrill drill(RestoreDrill it) {
    return new RestoreDrillValue(it.time(), it.failure().map(this::text));
  }

  private List<Problem> problems(List<Problem> all) {
    return all.stream().map(this::problem).toList();
  }

  private List<String> texts(List<String> all) {
    return all.stream().map(this::text).toList();
  }
}
