package io.pekkoraft.internal.recovery.standby;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.values.RecordJson;
import io.pekkoraft.internal.recovery.archive.Archive;
import io.pekkoraft.internal.recovery.archive.ArchivedState;
import io.pekkoraft.internal.recovery.archive.ArchivedStops;
import io.pekkoraft.internal.recovery.archive.RestoreSource;
import io.pekkoraft.internal.recovery.backup.NewCluster;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The shared objects through which the nodes of a standby and the operator's commands coordinate. A
 * standby is a set of nodes that continuously restore the archive (the continuous backup) of the
 * <em>former cluster</em> until a {@link Promotion} turns them into a new cluster. The archive
 * consists of base backups and of segments with the later writes. An ordinary <em>restore</em> uses
 * the same objects, but stops at a fixed point and needs no promotion. In both cases, a node
 * <em>finishes</em> by turning its directory into a data directory of the new cluster. Each
 * directory has a random id, which a node generates when it starts with an empty directory.
 *
 * <p>The nodes never communicate directly. Instead, they read and write the following JSON objects,
 * which are stored in the archive or in another directory or bucket.
 *
 * <pre>
 *   standby/plan        the {@link Plan}, written by the first node that starts
 *   standby/node-N      the name and zone of a node, which uses the first free number N
 *   standby/report-N    the {@link StandbyReport} of node N. Reports are the only objects
 *                       that are overwritten
 *   standby/frozen      tells the nodes to restore no newer segments; written by a promotion,
 *                       and also by any process that stores the decision
 *   standby/promotion   the {@link Decision}
 *   standby/unconfirmed lets the nodes finish although the archive does not confirm that the
 *                       former cluster rejects writes; written by backup promote --force
 *   standby/founder-ID  ensures that only one copy of the directory with this id creates
 *                       Raft peers of the new cluster; see {@link #mayFound}
 * </pre>
 *
 * No lock is needed, because the first process that creates an object wins and the other processes
 * use its content. The methods block, and throw a {@link BackupException} on failure.
 */
public record StandbyCoordination(ObjectStore store) {
  /**
   * The warning that is printed after a restore, and after a promotion that may have lost writes.
   * An erasure ({@code ctl erase}) removes deleted data from the files of the nodes.
   */
  public static final String REPEAT_ERASURES =
      "Data that was erased may be back, or still be in the files. Repeat the erasures with"
          + " `pekko-raft ctl erase` on the new cluster.";

  private static final String FOLDER = "standby/";
  private static final String PLAN = "plan";
  private static final String FROZEN = "frozen";
  private static final String PROMOTION = "promotion";
  private static final String UNCONFIRMED = "unconfirmed";

  /**
   * How long an interrupted restore can still be resumed if none of its directories is finished,
   * counted from the time at which its {@link Decision} was made. The time is long enough to
   * restart a machine; see {@link Decision#requireRecent}.
   */
  private static final Duration MAX_AGE_OF_RESUMED_DECISION = Duration.ofMinutes(5);

  /**
   * Describes what the nodes restore. Normally, the first node stores the plan, and all other nodes
   * use it.
   *
   * @param id a random id that distinguishes this standby from other standbys of the same archive
   * @param options the command-line options that must be the same on all nodes
   * @param source identifies the archived cluster, or the single backup that is restored
   * @param nodes the number of nodes of the new cluster
   * @param end the state at which a restore ends, or empty for a standby, which follows the archive
   * @param route the base backup from which the restore starts, and the size of the data that it
   *     must read to reach {@code end}, which is used to report progress. Empty if there is no end,
   *     or if version 0.3.0 wrote the plan
   */
  record Plan(
      String id,
      String options,
      long source,
      int nodes,
      NewCluster.Shape shape,
      Optional<ArchivedState> end,
      Optional<RestoreSource.Route> route) {

    /**
     * Checks that {@code tail} reads the data of the cluster for which this plan was made.
     *
     * @throws IllegalStateException if the archive belongs to another cluster
     */
    void requireSource(RestoreSource tail, StandbyCoordination place) {
      if (tail.clusterId() != source) {
        throw place.inUse("follows the archive of another cluster");
      }
    }
  }

  record Node(String name, String zone) {

    /**
     * Returns a description of this node's data directory that has the node's name in place of the
     * directory's random id. The random id is not used to assign replicas before the promotion,
     * because it changes if the node's disk is replaced.
     */
    NewCluster.Directory asDirectory() {
      return new NewCluster.Directory(name, name, zone);
    }
  }

  /**
   * The outcome of a promotion or restore: the data and the ids with which the new cluster starts.
   * The decision is stored once, and each node carries it out for its own directory.
   *
   * @param highestOffset an event store offset (position in the order of all writes). The new
   *     cluster assigns only higher offsets
   * @param losses sentences that describe the possible data loss that the operator has accepted
   *     with {@code backup promote --force}
   * @param isFormerShutOut true if the promotion has confirmed that the archive contains the object
   *     that <em>shuts out</em> the former cluster, that is, makes it reject writes. False for a
   *     restore
   * @param stop the number of the <em>stop</em> that preceded the promotion. In a stop, an operator
   *     ends the former cluster's writes with {@code ctl close}. Stops are numbered consecutively
   *     and recorded in the archive. Empty for a restore, and if the former cluster is not known to
   *     have been shut out during such a stop
   * @param takeover the facts with which {@link #standingIn} determines whether the former cluster
   *     has been reopened for writes. Empty for a restore, and for a promotion by version 0.3.0
   * @param erasure an upper bound for the number of the segment that was the newest when {@code ctl
   *     erase} last removed deleted data from the former cluster's files. Before a node finishes,
   *     it must remove the data that was deleted up to that segment from its own files too. The
   *     value {@code Long.MAX_VALUE} means that the segment is unknown, so all deleted data must be
   *     removed. Empty for a restore and for a promotion that was decided with {@code losses},
   *     after which the operator is asked to run {@code ctl erase} again instead. Also empty for a
   *     promotion by version 0.3.0
   */
  public record Decision(
      ArchivedState state,
      NewCluster cluster,
      long highestOffset,
      List<String> losses,
      boolean isFormerShutOut,
      Optional<Long> stop,
      Optional<ArchivedStops.Takeover> takeover,
      Optional<Long> erasure) {

    /**
     * Checks in the archive whether this decision is still valid, or whether the former cluster has
     * been reopened since. Returns {@code UNKNOWN} instead of throwing if the archive cannot be
     * read.
     */
    ArchivedStops.Standing standingIn(Archive archive) {
      return takeover
          .map(new ArchivedStops(archive)::standingOf)
          .orElse(ArchivedStops.Standing.UNKNOWN);
    }

    /**
     * Rejects a restore that is resumed long after this decision was made. The first fencing tokens
     * and the first event store offsets of the new cluster are derived from the time of the
     * decision, and another cluster may have used higher values since then.
     *
     * <p>Call this method only while no directory has been finished. After that, the restore must
     * be completed with the same decision, because all other directories must agree with the
     * finished directory.
     */
    void requireRecent(Instant now, Object directory, String advice) {
      if (now.isAfter(cluster.time().plus(MAX_AGE_OF_RESUMED_DECISION))) {
        throw new BackupException(
            BackupException.Reason.REFUSED,
            "The restore into ["
                + directory
                + "] can't be resumed. It chose the first fencing tokens and offsets of the new"
                + " cluster at "
                + cluster.time()
                + ", which is too long ago: another cluster may have used higher ones since. "
                + advice);
      }
    }

    /**
     * Returns sentences that describe what the operator must know or do, in addition to the {@code
     * losses}.
     */
    public List<String> warnings() {
      var warnings = new ArrayList<String>();
      if (!isFormerShutOut) {
        warnings.add(
            "The former cluster is NOT shut out, and neither is another standby, because the"
                + " archive can't be accessed or written. If one of them runs, two clusters accept"
                + " writes. Make sure that they never serve again.");
      } else if (stop.isEmpty()) {
        warnings.add(
            "If the former cluster still runs, two clusters accept writes until it finds this"
                + " promotion in the archive. That takes up to 30 s (90 s on NFS), and does not"
                + " happen while it can't reach the archive. Stop its nodes.");
      }
      if (!losses.isEmpty()) {
        warnings.add(
            "The new cluster's first fencing tokens and offsets are derived from the time "
                + cluster.time()
                + ", by this machine's clock. If the former cluster's clocks showed a later time"
                + " when it accepted its last write, the lost writes may have had higher tokens and"
                + " offsets.");
        warnings.add(REPEAT_ERASURES);
      }
      return warnings;
    }
  }

  Optional<Plan> plan() {
    return read(PLAN, Plan.class);
  }

  Plan requirePlan() {
    return plan()
        .orElseThrow(() ->
            new BackupException(
                BackupException.Reason.REFUSED,
                "["
                    + store
                    + "] has no standby. Start its nodes with `pekko-raft backup restore"
                    + " --follow`. If they were given --coordination, add it here too."));
  }

  /**
   * Stores {@code plan} unless a plan already exists. Returns the stored plan, which may have been
   * proposed by another node.
   */
  Plan propose(Plan plan) {
    store.prepare();
    return createOrRead(PLAN, plan, Plan.class);
  }

  /**
   * Rejects a location at which two nodes or commands could both believe that they were first.
   *
   * @throws IllegalStateException if the location does not honor conditional writes
   */
  void requireConditionalWrites() {
    if (!store.honorsConditionalWrites(FOLDER)) {
      throw new IllegalStateException(
          "The nodes can't coordinate through ["
              + store
              + "], because it "
              + ObjectStore.NO_CONDITIONAL_WRITES
              + " Give all commands a location that does, with --coordination.");
    }
  }

  /**
   * Rejects a standby of an archive that can't decide between a promotion and {@code ctl open}. The
   * nodes may have read-only access to the archive, so the {@link Promotion} checks again.
   *
   * @throws IllegalStateException if the archive does not honor conditional writes
   */
  static void requireFenceable(Archive archive) {
    try {
      if (!archive.store().honorsConditionalWrites("")) {
        throw new IllegalStateException(whyNotFenceable(archive));
      }
    } catch (BackupException readOnly) {
      // Leave the check to the promotion.
    }
  }

  static String whyNotFenceable(Archive archive) {
    return "With the archive in ["
        + archive.store()
        + "], two clusters could accept writes after a failover, because that location "
        + ObjectStore.NO_CONDITIONAL_WRITES
        + " For a standby, set the cluster's pekko-raft.archive.location to a location that does.";
  }

  IllegalStateException inUse(String how) {
    return new IllegalStateException(
        "The standby in ["
            + store
            + "] "
            + how
            + ". To keep that standby and run this restore as well, give all nodes of this restore"
            + " another --coordination. To replace that standby, stop its nodes, and delete the"
            + " folder "
            + FOLDER
            + " there.");
  }

  /**
   * Returns a message that explains that the promotion is void because the former cluster was
   * reopened, and how to set up a new standby.
   */
  String abandonment() {
    return "The promotion of the standby in ["
        + store
        + "] was abandoned: the former cluster has been opened again, and the standby lacks its"
        + " later writes. Do not start a node on the standby's directories. To fail over again,"
        + " stop the standby's nodes, empty their directories, delete the folder "
        + FOLDER
        + " there, and start a new standby.";
  }

  /**
   * Registers a node, and returns its number, starting at 1. Nodes are identified by name, so a
   * node that has restarted or has lost its disk normally receives its previous number.
   *
   * @throws IllegalStateException if all numbers are taken by other nodes
   */
  int announce(Node node, Plan plan) {
    var announced = nodesByNumber(plan);
    for (var number = 1; number <= plan.nodes(); number++) {
      var holder =
          announced.containsKey(number)
              ? announced.get(number)
              : createOrRead("node-" + number, node, Node.class);
      if (holder.name().equals(node.name())) {
        return number;
      }
    }
    throw inUse(
        "has the nodes "
            + nodes(plan).stream().map(NewCluster.Directory::node).toList()
            + ", and no place for "
            + node.name());
  }

  /** Returns the nodes that have registered with {@link #announce}, sorted by name. */
  List<NewCluster.Directory> nodes(Plan plan) {
    return nodesByNumber(plan).values().stream()
        .sorted(Comparator.comparing(Node::name))
        .map(Node::asDirectory)
        .toList();
  }

  private Map<Integer, Node> nodesByNumber(Plan plan) {
    var nodes = new TreeMap<Integer, Node>();
    for (var number : IntStream.rangeClosed(1, plan.nodes()).toArray()) {
      read("node-" + number, Node.class).ifPresent(node -> nodes.put(number, node));
    }
    return nodes;
  }

  void report(int number, StandbyReport report) {
    store.put(FOLDER + "report-" + number, RecordJson.write(report));
  }

  /** Returns the latest report of each node that has reported, sorted by node name. */
  List<StandbyReport> reports(Plan plan) {
    return IntStream.rangeClosed(1, plan.nodes())
        .mapToObj(number -> read("report-" + number, StandbyReport.class))
        .flatMap(Optional::stream)
        .sorted(Comparator.comparing(it -> it.node().name()))
        .toList();
  }

  /**
   * Tells the nodes not to advance to newer segments of the archive. A node first finds a new
   * segment, and then checks for the freeze before it applies the segment. A caller that freezes
   * the nodes and then searches the archive therefore finds every segment that a node may still
   * apply.
   */
  void freeze() {
    store.create(FOLDER + FROZEN, "{}".getBytes(UTF_8));
  }

  void thaw() {
    store.delete(FOLDER + FROZEN);
  }

  boolean isFrozen() {
    return store.size(FOLDER + FROZEN).isPresent();
  }

  /**
   * Lets the nodes finish without a confirmation from the archive.
   *
   * <p>A promotion without {@link Decision#losses} promises that no write is lost, which is true
   * only while the former cluster rejects writes. Each node therefore normally finishes such a
   * promotion only if the archive confirms that the former cluster is still shut out. With this
   * waiver, the operator accepts the risk that the former cluster has been reopened unnoticed. A
   * promotion with losses makes no such promise, and needs no confirmation.
   */
  void waiveConfirmation() {
    store.create(FOLDER + UNCONFIRMED, "{}".getBytes(UTF_8));
  }

  boolean isConfirmationWaived() {
    return store.size(FOLDER + UNCONFIRMED).isPresent();
  }

  Optional<Decision> decision() {
    return read(PROMOTION, Decision.class);
  }

  /**
   * Stores {@code decision} unless a decision already exists. Returns the stored decision, which
   * may have been made by another command.
   */
  Decision decide(Decision decision) {
    var first = createOrRead(PROMOTION, decision, Decision.class);
    // Freeze again, because a node that follows the archive normally looks for a decision only
    // while it is frozen, and another command may have canceled the freeze with thaw().
    freeze();
    return first;
  }

  /**
   * Returns true if the directory with the given id may create its peers as founding members of the
   * new cluster. The first token that is presented for the id wins. Only one copy of a directory
   * may create the peers, because a second copy would bring back the same peers without the votes
   * and log entries that they have stored since.
   *
   * @param token a random value that was written to the directory's disk just before the first
   *     call. A copy or snapshot of the disk from before that moment generates a different token
   */
  boolean mayFound(String directory, String token) {
    return createOrRead("founder-" + directory, token, String.class).equals(token);
  }

  private <T> T createOrRead(String name, T value, Class<T> type) {
    return read(name, type)
        .or(() ->
            store.create(FOLDER + name, RecordJson.write(value))
                ? Optional.of(value)
                : read(name, type))
        .orElseThrow(() -> store.failure(FOLDER + name, new IOException("it has vanished")));
  }

  private <T> Optional<T> read(String name, Class<T> type) {
    try {
      return store.get(FOLDER + name).map(json -> RecordJson.read(json, type));
    } catch (IllegalArgumentException e) {
      throw new BackupException(
          BackupException.Reason.DAMAGED,
          "[" + store + "/" + FOLDER + name + "] is damaged: " + e.getMessage(),
          e);
    }
  }
}
