package io.pekkoraft.admin;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.PrintableText;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.InternalApi;

/**
 * A fault in a cluster, a node or a peer (a member of a Raft group), or a normal condition that
 * explains a delay. The web console, an {@link Explanation} and the health checks all report their
 * findings as lists of problems. New versions may add kinds and record components, so create a
 * problem with {@link #notReady} or {@link #notStarted} instead of the constructor.
 *
 * <pre>{@code
 * status.problems().stream()
 *     .filter(problem -> problem.severity() == Problem.Severity.ERROR)
 *     .forEach(problem -> log.warn(problem.description()));
 * }</pre>
 *
 * @param nodes the names of the affected nodes, as far as they are known
 * @param groups the names of the affected Raft groups
 * @param peer the peer that has the problem in each of the groups, or empty for a problem of a node
 *     or of the cluster
 * @param text a description of what is wrong. If {@code peer} is present, the text continues a
 *     sentence that begins with the peer's name; otherwise it consists of complete sentences. The
 *     wording may change, so programs should use {@code kind} instead
 * @param advice what an operator can do about the problem, as complete sentences
 */
@ApiMayChange
public record Problem(
    Kind kind,
    List<String> nodes,
    List<String> groups,
    Optional<PeerId> peer,
    String text,
    Optional<String> advice) {

  @InternalApi
  public Problem {
    Objects.requireNonNull(text, "text must not be null");
    nodes = List.copyOf(nodes);
    groups = List.copyOf(groups);
  }

  /** The severity of a problem. */
  public enum Severity {
    /** A peer makes no progress or is unreliable, or a node or the cluster is impaired. */
    ERROR,
    /** Requests are normally still served, but the risk of a failure is growing. */
    WARNING,
    /** The condition is normal, and is reported because it explains a delay. */
    NOTICE
  }

  /**
   * The health checks of a node: readiness, startup and liveness. A problem that fails a check also
   * fails the checks declared before it. For example, a problem that fails {@code STARTED} also
   * fails {@code READY}.
   */
  public enum Check {
    /** The readiness check, which determines whether the node should receive requests. */
    READY,
    /**
     * The startup check, which ignores problems that the node cannot solve, such as a group without
     * a reachable quorum. {@link Kind#NO_LEADER} fails this check, but if the node cannot reach a
     * quorum of the group, the health checks do not report that kind. They treat the problem as
     * {@link Kind#QUORUM_UNREACHABLE} instead.
     */
    STARTED,
    /** The liveness check, which fails only for a problem that a restart can solve. */
    ALIVE
  }

  /**
   * The type of a problem. Each kind has a fixed severity, and fails a fixed set of health checks,
   * which may be empty (see {@link Problem#fails}). A kind whose declaration names a {@link Check}
   * fails that check and all checks that precede it.
   *
   * <p>In the descriptions, the <em>event store</em> is the set of Raft groups that store the data
   * of Pekko Persistence. A <em>replica</em> is a peer that the library has placed on a node,
   * together with the peer's data. Section numbers such as §7 refer to the Raft paper.
   */
  public enum Kind {
    // Problems that any peer can have.

    /**
     * The peer's state differs from that of other peers, or from the state that the peer had before
     * a restart. See {@link RaftEvent.StateQuarantined}.
     */
    STATE_DIVERGED(Severity.ERROR, Check.READY),
    /**
     * The group still uses the format of an older release, so a rollback is possible, but replicas
     * that differ are not detected.
     */
    UPGRADE_NOT_FINALIZED(Severity.WARNING),
    /** The peer is not running, cannot be reached, or has not responded in time. */
    NO_ANSWER(Severity.ERROR, Check.ALIVE),
    /**
     * The peer has stopped with an error. After repeated errors, the problem is still reported for
     * a while after the peer has restarted.
     */
    PEER_FAILED(Severity.ERROR, Check.STARTED),
    /**
     * The peer is still starting. For example, it is reading its stored Raft state or its latest
     * snapshot.
     */
    RECOVERING(Severity.ERROR, Check.STARTED),
    /** The peer could not form or join a group with the peers that it was started with. */
    GROUP_NOT_JOINED(Severity.ERROR, Check.READY),
    /** The peer belongs to a different group that has the same name. */
    WRONG_GROUP(Severity.ERROR, Check.READY),
    /**
     * The peer has lost its disk, or was started with another data directory ({@code
     * pekko-raft.data-dir}), so its {@link Incarnation} differs from the one that the group has
     * recorded.
     */
    INCARNATION_MISMATCH(Severity.ERROR, Check.READY),
    /** The peer has lost data or may have lost data, and its group has not repaired it yet. */
    DATA_LOST(Severity.ERROR, Check.READY),
    /** The peer was removed from the group, or has not been added yet. */
    NOT_A_MEMBER(Severity.ERROR, Check.READY),
    /** A disk write has been pending for longer than {@code pekko-raft.leadership.disk-timeout}. */
    DISK_STALLED(Severity.ERROR, Check.READY),
    NO_LEADER(Severity.ERROR, Check.STARTED),
    /** The peer is a candidate or pre-candidate, and has no quorum of votes yet. */
    ELECTION_UNDECIDED(Severity.ERROR),
    /**
     * The leader is sending a snapshot to the peer, normally because the leader has discarded log
     * entries that the peer needs (§7).
     */
    RECEIVING_SNAPSHOT(Severity.ERROR),
    /** The peer has used up its share of {@code pekko-raft.memory-budget}. */
    MEMORY_FULL(Severity.ERROR),
    /**
     * The peer cannot apply the entry that follows {@link RaftStatus#lastApplied}, and keeps
     * retrying.
     */
    APPLY_FAILING(Severity.ERROR),
    /**
     * The peer's state cannot be serialized, or is not read back as the same state. The peer cannot
     * take snapshots, so its log keeps growing. If the peer is the leader, it rejects commands once
     * its log is full (see {@code pekko-raft.snapshots.max-log-size}). The text of the problem
     * normally names the affected class and property.
     */
    STATE_NOT_SERIALIZABLE(Severity.WARNING),
    /**
     * The peer's snapshot exceeds a sixteenth of the heap, or less if the node has other states. If
     * the state keeps growing, snapshots will fail for lack of memory.
     */
    STATE_LARGE(Severity.WARNING),
    /**
     * The free space on the peer's disk has fallen below {@code
     * pekko-raft.event-store.min-free-space}.
     */
    DISK_FULL(Severity.WARNING),
    /**
     * The peer has not caught up with its group, and its disk is full. The leader normally sends no
     * log entries to such a peer.
     */
    BEHIND_WITH_FULL_DISK(Severity.WARNING, Check.READY),
    /**
     * The peer has not yet applied its log up to {@link RaftStatus#catchUpTarget}, for example
     * because it has just started or has fallen far behind its leader.
     */
    CATCHING_UP(Severity.WARNING, Check.STARTED),
    /**
     * Committed entries wait for more than a second until they are applied, or more than 10 000 are
     * waiting.
     */
    APPLY_BACKLOG(Severity.WARNING),
    /**
     * A command or query has been running for more than a second, or has taken that long within the
     * last minute. The text of the problem names its class.
     */
    SLOW_HANDLER(Severity.WARNING),
    /**
     * The peer's last attempt to take a snapshot has failed, so its log keeps growing, or the peer
     * could not install a snapshot from its leader.
     */
    SNAPSHOT_FAILED(Severity.WARNING),
    /**
     * In the last 10 minutes, the state machine published values to its subscribers, but the values
     * could not be sent.
     */
    NOTIFICATION_LOST(Severity.WARNING),
    /** The peer receives messages from a different group, and ignores them. */
    OTHER_GROUP_DETECTED(Severity.WARNING),
    /**
     * An actor that was started with {@code RaftGroup.spawnWhileLeader} has failed five times in a
     * row on the peer's node, so the peer avoids being the leader. The text of the problem names
     * the actor.
     */
    LEADER_ACTOR_FAILING(Severity.WARNING),
    /**
     * A handler has changed the state in place since the peer started. The text of the problem
     * names the field.
     */
    STATE_MUTATED(Severity.WARNING),
    PREPARING_TO_STOP(Severity.NOTICE),

    // Problems of a leader.

    /** Too few voters respond to the leader, so the leader cannot commit any entries. */
    NO_QUORUM(Severity.ERROR),
    /** The leader has not committed an entry of its own term yet (§8). */
    NOTHING_COMMITTED(Severity.ERROR),
    /** The leader has reached its limit of 16 384 commands that are waiting for a reply. */
    TOO_MANY_PENDING(Severity.ERROR),
    /**
     * The leader of an event store group rejects requests that add data, such as events, because it
     * cannot form a quorum without a voter whose disk is full.
     */
    WRITES_REFUSED(Severity.ERROR),
    /** The leader accepts no commands while it transfers leadership. */
    TRANSFERRING_LEADERSHIP(Severity.ERROR),
    /**
     * A state machine has started a timer to run a command later, and that command has failed. No
     * command has started or canceled a timer of the same name since. The text of the problem names
     * the timer.
     */
    TIMER_FAILED(Severity.WARNING),
    /**
     * The set of voters is changing, so commits need a majority of both the old and the new voters
     * (§6).
     */
    CHANGING_MEMBERSHIP(Severity.NOTICE),

    // Problems of a follower, which its leader reports.

    /** The follower does not reply, but the leader has a quorum without it. */
    FOLLOWER_SILENT(Severity.WARNING),
    /** The follower is more than 10 000 entries behind. */
    FOLLOWER_LAGGING(Severity.WARNING),
    FOLLOWER_NEEDS_SNAPSHOT(Severity.WARNING),

    // Problems of the reporting node itself.

    /**
     * The node has a problem that it must solve itself before it counts as started. See {@link
     * Problem#notStarted}.
     */
    NOT_STARTED(Severity.ERROR, Check.STARTED),
    /**
     * The node has a problem that normally only other nodes or an operator can solve. See {@link
     * Problem#notReady}.
     */
    NOT_READY(Severity.ERROR, Check.READY),
    /** This node cannot reach enough of the nodes that run a group's voters to form a quorum. */
    QUORUM_UNREACHABLE(Severity.ERROR, Check.READY),
    /**
     * The node has just started, and cannot determine yet whether the nodes that have not responded
     * are down.
     */
    JUST_STARTED(Severity.ERROR, Check.READY),
    /** No Raft group has started on this node yet. */
    NO_GROUPS(Severity.ERROR),

    // Problems of the cluster.

    /** The nodes are in more than one Pekko Cluster. */
    CLUSTER_SPLIT(Severity.ERROR),
    NODES_DOWN(Severity.ERROR),
    /** Some nodes are waiting to join the Pekko Cluster. */
    NODES_JOINING(Severity.ERROR),
    /** The disks of some nodes are full. */
    NODES_FULL(Severity.ERROR),
    /** A node has corrupt data that has not been repaired yet. */
    DATA_DAMAGED(Severity.ERROR),
    /**
     * The replicas of a group have different data, and no majority agrees, so it is unknown which
     * replica is correct.
     */
    REPLICAS_DIFFER(Severity.ERROR),
    /**
     * A node is keeping the files of a replica whose data differed from the majority of the
     * replicas, so that an operator can inspect them.
     */
    FILES_OUTVOTED(Severity.ERROR),
    /**
     * A node is retaining recent writes that are still needed to copy a replica to another node,
     * for a backup, or for the archive (the continuous backup). These writes are filling the node's
     * disk.
     */
    WRITES_RETAINED(Severity.WARNING),
    GROUPS_UNAVAILABLE(Severity.ERROR),
    GROUPS_REFUSING_WRITES(Severity.ERROR),
    /**
     * Some nodes refuse writes, because a standby cluster (a copy that is kept up to date from the
     * continuous backup) may take over or has taken over.
     */
    CLOSED(Severity.ERROR),
    GROUPS_UNDER_REPLICATED(Severity.ERROR),

    /**
     * The cluster refuses to write its archive (the continuous backup), for example because the
     * archive's location belongs to another cluster or was emptied.
     */
    ARCHIVE_REFUSED(Severity.ERROR),

    /**
     * Some nodes do not use mutual TLS, so any process that reaches their Pekko Raft port can read
     * and delete all data. Such a node starts only with {@code pekko-raft.trusted-network = on}.
     */
    NO_MUTUAL_TLS(Severity.NOTICE),
    /** A TLS certificate of a node, or of its authority, expires within a week or has expired. */
    CERTIFICATE_EXPIRING(Severity.WARNING),
    /**
     * The wall clock of a node is wrong, or the node's time is uncertain because it has jumped or
     * no majority of the nodes confirms it.
     */
    CLOCK(Severity.WARNING),
    /**
     * The scrub of a node, which checks all stored data in the background, has taken or is expected
     * to take longer than {@code pekko-raft.event-store.scrub.interval}.
     */
    SCRUB_LATE(Severity.WARNING),
    /** The nodes differ in a setting that should be the same on all nodes. */
    SETTINGS_DIFFER(Severity.WARNING),
    /**
     * The archive (the continuous backup) has an upload or a check that fails, has a warning, or
     * has failed its restore drill (a test restore).
     */
    ARCHIVE(Severity.WARNING),

    /**
     * A node has only one replica of the event store, and its data is already larger than the free
     * space on its disk. Adding nodes does not make a replica smaller, because each replica holds
     * all data of its Raft group. The event store needs larger disks, or more groups among which to
     * divide its entities.
     */
    MORE_GROUPS_NEEDED(Severity.WARNING),

    /**
     * A group that {@code ClusterRaft} runs is waiting. Either the group serves no requests yet,
     * normally because it does not have all its replicas, or the application has not called {@code
     * ClusterRaft.init} for the group's state machine on some nodes.
     */
    MACHINE_WAITING(Severity.WARNING),

    /**
     * An instance of a projection has failed three times without making progress, or has failed and
     * will not be restarted, for example because it has reached {@code max-restarts}. The text of
     * the problem names the instance, or gives the number of instances if there are several. It
     * omits the exception, which may quote an event.
     */
    PROJECTION_FAILING(Severity.WARNING),

    /**
     * A projection has missed events, for example because they were deleted and physically removed
     * before it had processed them, and nobody has accepted the loss. See {@code
     * ProjectionStatus.Gap}.
     */
    PROJECTION_INCOMPLETE(Severity.WARNING),

    /**
     * The event store keeps deleted events on its disks, because a projection with a stopped or
     * paused instance has not processed them yet. This delays the erasure of the events from the
     * disks. The events are kept only for a limited time (see {@code ProjectionStatus.HeldBack}),
     * after which the projection misses them.
     */
    PROJECTION_HOLDS_DELETIONS(Severity.WARNING),

    /**
     * The value of a new index of a view (a projection's read model) cannot be computed for some
     * rows, so the index cannot be queried.
     */
    INDEX_FAILED(Severity.WARNING),

    /**
     * A requested erasure waits until an operator has repaired a view that may still have rows of
     * the deleted data, for example because its projection has skipped an event.
     */
    ERASURE_WAITING(Severity.WARNING),

    /**
     * A restore or a forced promotion has brought back data that the former cluster had erased,
     * such as rows of a view. The problem ends with the next erasure that names no entity.
     */
    ERASED_DATA_RESTORED(Severity.WARNING),

    /**
     * The problem was reported by a newer version, for example during a rolling upgrade, and has a
     * kind that does not exist in this version.
     */
    @JsonEnumDefaultValue
    UNKNOWN(Severity.WARNING);

    private final Severity severity;
    private final Set<Check> failed;

    Kind(Severity severity) {
      this.severity = severity;
      this.failed = Set.of();
    }

    Kind(Severity severity, Check lastFailed) {
      this.severity = severity;
      this.failed = EnumSet.range(Check.READY, lastFailed);
    }
  }

  /**
   * Creates a problem that the node itself has to solve. The problem fails the readiness check and
   * the startup check.
   *
   * @param sentence a description of the problem that names the affected object, such as an entity
   *     type. The health checks show this text even to HTTP clients that do not send the secret
   *     token for admin requests
   */
  public static Problem notStarted(String sentence) {
    return of(Kind.NOT_STARTED, sentence);
  }

  /**
   * Creates a problem that only other nodes or an operator can solve. The problem fails the
   * readiness check, but not the startup check. Kubernetes restarts a node that keeps failing the
   * startup check, and a restart would normally not solve such a problem.
   *
   * @param sentence a description of the problem that names the affected object, such as an entity
   *     type. The health checks show this text even to HTTP clients that do not send the secret
   *     token for admin requests
   */
  public static Problem notReady(String sentence) {
    return of(Kind.NOT_READY, sentence);
  }

  /**
   * Creates a problem that names no node, group or peer, and has no advice. A test can use this
   * method to check how the application reacts to a kind of problem.
   */
  public static Problem of(Kind kind, String text) {
    return new Problem(kind, List.of(), List.of(), Optional.empty(), text, Optional.empty());
  }

  /**
   * Returns a copy of this problem that is attributed to the peer {@code id} of the given group.
   */
  @InternalApi
  public Problem ofPeer(String group, PeerId id) {
    return new Problem(kind, nodes, List.of(group), Optional.of(id), text, advice);
  }

  /** Returns a copy of this problem in which the affected nodes are replaced by {@code names}. */
  @InternalApi
  public Problem withNodes(List<String> names) {
    return new Problem(kind, names, groups, peer, text, advice);
  }

  /** Returns a copy of this problem in which the affected groups are replaced by {@code names}. */
  @InternalApi
  public Problem withGroups(List<String> names) {
    return new Problem(kind, nodes, names, peer, text, advice);
  }

  /** Returns a copy of this problem with the given advice for the operator. */
  @InternalApi
  public Problem withAdvice(String sentences) {
    return new Problem(kind, nodes, groups, peer, text, Optional.of(sentences));
  }

  /** Returns the severity of this problem, which is determined by its kind. */
  public Severity severity() {
    return kind.severity;
  }

  /**
   * Returns true if a problem of this kind normally fails the given health check of the node on
   * which the problem occurs.
   */
  public boolean fails(Check check) {
    return kind.failed.contains(check);
  }

  /**
   * Returns the problem as complete sentences, consisting of the peer's name (if there is a peer),
   * the text and the advice.
   */
  public String description() {
    var sentence = peer.map(id -> subject(id) + " " + text).orElse(text);
    return sentence + (sentence.endsWith(".") ? "" : ".") + advice.map(" "::concat).orElse("");
  }

  private String subject(PeerId id) {
    // Omit a node name that equals the peer id, because it would only repeat the id. The status
    // uses a peer id as the name of a node whose real name it does not know.
    var node = nodes.stream().filter(name -> !name.equals(id.value())).findFirst();
    var name = id + node.map(" on "::concat).orElse("");
    return groups.size() == 1
        ? groups.get(0) + "/" + name
        : "In " + PrintableText.groups(groups) + ", " + name;
  }

  /** Returns the same text as {@link #description}. */
  @Override
  public String toString() {
    return description();
  }
}
