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
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The objects through which the nodes of a standby and the operator's commands agree. They are
 * JSON, and lie in the archive, or in another directory or bucket.
 *
 * <pre>
 *   standby/plan        the {@link Plan}, from the first node that starts
 *   standby/node-N      the name and zone of a node. It takes the first number that is free
 *   standby/report-N    its {@link StandbyReport}; the only object that is ever replaced
 *   standby/frozen      exists from the moment that a promotion chooses its cut
 *   standby/promotion   the {@link Decision}
 *   standby/unconfirmed exists once --force has accepted that the archive does not confirm it
 *   standby/founder-ID  exists once the directory with this id has become part of the new cluster
 * </pre>
 *
 * <p>The first to create an object wins, so no lock is needed. The methods block, and throw a
 * {@link BackupException}.
 */
public record StandbyCoordination(ObjectStore store) {
  /** The warning after a restore, and after a promotion that may have lost writes. */
  public static final String REPEAT_ERASURES =
      "Data that was erased may be back, or still be in the files. Repeat the erasures with"
          + " `pekko-raft ctl erase` on the new cluster.";

  private static final String FOLDER = "standby/";
  private static final String PLAN = "plan";
  private static final String FROZEN = "frozen";
  private static final String PROMOTION = "promotion";
  private static final String UNCONFIRMED = "unconfirmed";

  /** Long enough for the restart of a machine; see {@link Decision#requireRecent}. */
  private static final Duration MAX_AGE_OF_RESUMED_DECISION = Duration.ofMinutes(5);

  /**
   * What the nodes restore.
   *
   * @param id random, and tells this standby from another one of the same archive
   * @param options those of the command, which must be equal on all nodes
   * @param source identifies the archived cluster
   * @param end empty for a standby, which follows the archive
   * @param route how to reach the end; empty without an end, and in a plan of version 0.3.0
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
     * @throws IllegalStateException if the archive is that of another cluster
     */
    void requireSource(RestoreSource tail, StandbyCoordination place) {
      if (tail.clusterId() != source) {
        throw place.inUse("follows the archive of another cluster");
      }
    }
  }

  record Node(String name, String zone) {

    /** Until the promotion, a node may get another disk, so its name stands for the id. */
    NewCluster.Directory asDirectory() {
      return new NewCluster.Directory(name, name, zone);
    }
  }

  /**
   * The end of a standby, which each node carries out for its own directory.
   *
   * @param highestOffset the new cluster assigns only higher offsets
   * @param losses what the operator has accepted with {@code --force}, as sentences
   * @param isFormerShutOut whether the archive tells the former cluster to refuse writes
   * @param stop the number of the stop in which the former cluster was closed when it was shut out;
   *     empty if it may still have been accepting writes
   * @param takeover empty for a restore, and for a promotion by version 0.3.0
   * @param erasure the segment of the last {@code ctl erase}, if the nodes must remove its data
   *     from their files before they finish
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

    /** Asks the archive whether the former cluster has been opened since. Never throws. */
    ArchivedStops.Standing standingIn(Archive archive) {
      return takeover
          .map(new ArchivedStops(archive)::standingOf)
          .orElse(ArchivedStops.Standing.UNKNOWN);
    }

    /**
     * Rejects a restore that is resumed long after this decision. The first fencing tokens and
     * offsets of the new cluster come from the time of the decision, and another cluster may have
     * passed them since. Call it only while no directory is published, because all other
     * directories must agree with a published one.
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

    /** What the operator must know or do, apart from the losses, as sentences. */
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
                + " promotion in the archive. That takes up to 30 s, and does not happen while it"
                + " can't reach the archive. Stop its nodes.");
      }
      if (!losses.isEmpty()) {
        warnings.add(
            "The new cluster's fencing tokens and offsets begin at "
                + cluster.time()
                + ", by this machine's clock. If the former cluster's clocks showed a later time"
                + " when it accepted its last write, the lost writes may have had higher ones.");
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
        .orElseThrow(
            () ->
                new BackupException(
                    BackupException.Reason.REFUSED,
                    "["
                        + store
                        + "] has no standby. Start its nodes with `pekko-raft backup restore"
                        + " --follow`. If they were given --coordination, add it here too."));
  }

  /** Returns the plan that counts, which may be that of another node. */
  Plan propose(Plan plan) {
    store.prepare();
    return createOrRead(PLAN, plan, Plan.class);
  }

  IllegalStateException inUse(String how) {
    return new IllegalStateException(
        "The standby in ["
            + store
            + "] "
            + how
            + ". To restore beside it, give all nodes another --coordination. To replace it, stop"
            + " its nodes, and delete the folder "
            + FOLDER
            + " there.");
  }

  /** Explains that the decision is void, and how to get a standby that can be promoted. */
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
   * Returns the number of a node, from 1. A node that has lost its disk gets its former one.
   *
   * @throws IllegalStateException if other nodes have all numbers
   */
  int announce(Node node, Plan plan) {
    for (var number = 1; number <= plan.nodes(); number++) {
      if (createOrRead("node-" + number, node, Node.class).name().equals(node.name())) {
        return number;
      }
    }
    throw inUse(
        "has the nodes "
            + nodes(plan).stream().map(NewCluster.Directory::node).toList()
            + ", and no place for "
            + node.name());
  }

  /** The nodes that have announced themselves, in the order of their names. */
  List<NewCluster.Directory> nodes(Plan plan) {
    return IntStream.rangeClosed(1, plan.nodes())
        .mapToObj(number -> read("node-" + number, Node.class))
        .flatMap(Optional::stream)
        .sorted(Comparator.comparing(Node::name))
        .map(Node::asDirectory)
        .toList();
  }

  void report(int number, StandbyReport report) {
    store.put(FOLDER + "report-" + number, RecordJson.write(report));
  }

  /** The last report of each node that has made one, in the order of their names. */
  List<StandbyReport> reports(Plan plan) {
    return IntStream.rangeClosed(1, plan.nodes())
        .mapToObj(number -> read("report-" + number, StandbyReport.class))
        .flatMap(Optional::stream)
        .sorted(Comparator.comparing(it -> it.node().name()))
        .toList();
  }

  /**
   * Tells the nodes to go no further. A node first finds a segment, and then looks for this mark.
   * So whoever sets the mark, and then searches the archive, finds each segment that a node may
   * still apply.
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

  /** Lets the nodes carry out a decision without loss, although it may have become void. */
  void waiveConfirmation() {
    store.create(FOLDER + UNCONFIRMED, "{}".getBytes(UTF_8));
  }

  boolean isConfirmationWaived() {
    return store.size(FOLDER + UNCONFIRMED).isPresent();
  }

  Optional<Decision> decision() {
    return read(PROMOTION, Decision.class);
  }

  /** Returns the decision that counts, which may be that of another command. */
  Decision decide(Decision decision) {
    var first = createOrRead(PROMOTION, decision, Decision.class);
    freeze(); // The nodes look for a decision only then, and another command may have thawed them.
    return first;
  }

  /**
   * Whether a directory may found its peers. Only one run may, because a second one would bring
   * them back without the votes and writes that they have had since.
   *
   * @param token random, and on the directory's disk since just before the first call. A copy or an
   *     older snapshot of that disk has another one
   */
  boolean mayFound(String directory, String token) {
    return createOrRead("founder-" + directory, token, String.class).equals(token);
  }

  private <T> T createOrRead(String name, T value, Class<T> type) {
    return read(name, type)
        .or(
            () ->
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
