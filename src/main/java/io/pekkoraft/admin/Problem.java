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
 * One thing that is wrong, or that explains a delay. The console, an {@link Explanation} and the
 * health checks all list problems. New versions may add kinds and components, so create a problem
 * with {@link #notReady} or {@link #notStarted}.
 *
 * <pre>{@code
 * status.problems().stream()
 *     .filter(problem -> problem.severity() == Problem.Severity.ERROR)
 *     .forEach(problem -> log.warn(problem.description()));
 * }</pre>
 *
 * @param nodes the names of the nodes that it concerns, as far as they are known
 * @param groups the names of the groups that it concerns
 * @param peer the peer that has the problem in each of these groups; empty for a problem of a node
 *     or of the cluster
 * @param text what is wrong. With a peer, it continues a sentence that begins with the peer's name;
 *     otherwise it is complete. The wording may change: programs use the {@code kind}
 * @param advice what an operator can do, as sentences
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

  /** How much a problem matters. */
  public enum Severity {
    /** A peer makes no progress or is unreliable, or a node or the cluster is impaired. */
    ERROR,
    /** Requests are served, but a risk grows. */
    WARNING,
    /** The state is normal, and explains a delay. */
    NOTICE
  }

  /** A health check. A problem that fails a check also fails the checks declared before it. */
  public enum Check {
    READY,
    /** Fails only for a problem that the node itself can solve. */
    STARTED,
    /** Fails only for a problem that a restart can solve. */
    ALIVE
  }

  /** What is wrong. Each kind has its severity, and the last health check that it fails. */
  public enum Kind {
    // Of any peer.

    /** The peer does not run, can't be reached, or has not answered in time. */
    NO_ANSWER(Severity.ERROR, Check.ALIVE),
    /** The peer has stopped with an error. After repeated errors, this outlasts its restart. */
    PEER_FAILED(Severity.ERROR, Check.STARTED),
    /** The peer is reading its journal and its latest snapshot. */
    RECOVERING(Severity.ERROR, Check.STARTED),
    /** The peer could not form or join a group with the peers that it was started with. */
    GROUP_NOT_JOINED(Severity.ERROR, Check.READY),
    /** The peer belongs to another group with the same name. */
    WRONG_GROUP(Severity.ERROR, Check.READY),
    /** The peer has lost its disk, or was started with another data directory. */
    INCARNATION_MISMATCH(Severity.ERROR, Check.READY),
    /** The peer has lost data, and its group has not repaired it yet. */
    DATA_LOST(Severity.ERROR, Check.READY),
    /** The peer was removed from the group, or has not been added yet. */
    NOT_A_MEMBER(Severity.ERROR, Check.READY),
    /** A write takes longer than {@code pekko-raft.leadership.disk-timeout}. */
    DISK_STALLED(Severity.ERROR, Check.READY),
    NO_LEADER(Severity.ERROR, Check.STARTED),
    /** The peer is a candidate or pre-candidate, and has no quorum of votes yet. */
    ELECTION_UNDECIDED(Severity.ERROR),
    /** The leader has discarded entries that the peer needs, and sends a snapshot instead (§7). */
    RECEIVING_SNAPSHOT(Severity.ERROR),
    /** The peer has used up its share of {@code pekko-raft.memory-budget}. */
    MEMORY_FULL(Severity.ERROR),
    /** The peer can't apply the entry after {@link RaftStatus#lastApplied}, and keeps trying. */
    APPLY_FAILING(Severity.ERROR),
    /**
     * The peer's state can't be serialized, or is not read back as the same state. The peer serves
     * until its log is full, but can't take snapshots. The text names the class and the property.
     */
    STATE_NOT_SERIALIZABLE(Severity.WARNING),
    /** The peer has less free space than {@code pekko-raft.event-store.min-free-space}. */
    DISK_FULL(Severity.WARNING),
    /** The peer has not caught up, and gets no entries while its disk is full. */
    BEHIND_WITH_FULL_DISK(Severity.WARNING, Check.READY),
    /** The peer has not applied its log through {@link RaftStatus#catchUpTarget}. */
    CATCHING_UP(Severity.WARNING, Check.STARTED),
    /** More than 10 000 committed entries are not applied. */
    APPLY_BACKLOG(Severity.WARNING),
    /** The last snapshot has failed, so the log grows, or the leader's could not be installed. */
    SNAPSHOT_FAILED(Severity.WARNING),
    /** In the last 10 minutes, a command published values that can't be sent to subscribers. */
    NOTIFICATION_LOST(Severity.WARNING),
    /** The peer receives messages of another group, and ignores them. */
    OTHER_GROUP_DETECTED(Severity.WARNING),
    /**
     * An actor of {@code RaftGroup.spawnWhileLeader} has failed five times in a row on the peer's
     * node, so the peer avoids leadership. The text names the actor.
     */
    LEADER_ACTOR_FAILING(Severity.WARNING),
    PREPARING_TO_STOP(Severity.NOTICE),

    // Of a leader.

    /** Too few voters answer the leader, so it can't commit anything. */
    NO_QUORUM(Severity.ERROR),
    /** The leader has not committed an entry of its own term yet (§8). */
    NOTHING_COMMITTED(Severity.ERROR),
    /** The leader has reached its limit of 16 384 commands without a reply. */
    TOO_MANY_PENDING(Severity.ERROR),
    /** The leader accepts only reads and deletions, because its quorum needs a full disk. */
    WRITES_REFUSED(Severity.ERROR),
    /** A follower and the leader have different states after the same entries. */
    STATE_DIVERGED(Severity.ERROR),
    /** The leader accepts no commands while it transfers leadership. */
    TRANSFERRING_LEADERSHIP(Severity.ERROR),
    /**
     * The command of a timer has failed within the last day, and no timer of that name has fired
     * successfully since. The text names the timer.
     */
    TIMER_FAILED(Severity.WARNING),
    /** Commits need a majority of the old and of the new voters (§6). */
    CHANGING_MEMBERSHIP(Severity.NOTICE),

    // Of a follower, as its leader reports them.

    /** The follower does not reply, but the leader has a quorum without it. */
    FOLLOWER_SILENT(Severity.WARNING),
    /** The follower is more than 10 000 entries behind. */
    FOLLOWER_LAGGING(Severity.WARNING),
    FOLLOWER_NEEDS_SNAPSHOT(Severity.WARNING),

    // Of the node that reports them.

    /** See {@link Problem#notStarted}. */
    NOT_STARTED(Severity.ERROR, Check.STARTED),
    /** See {@link Problem#notReady}. */
    NOT_READY(Severity.ERROR, Check.READY),
    /** Too few of the nodes with voters answer this node. */
    QUORUM_UNREACHABLE(Severity.ERROR, Check.READY),
    /** The node has just started, and can't tell yet whether the nodes that are silent are down. */
    JUST_STARTED(Severity.ERROR, Check.READY),
    NO_GROUPS(Severity.ERROR),

    // Of the cluster.

    /** The nodes are in more than one Pekko Cluster. */
    CLUSTER_SPLIT(Severity.ERROR),
    NODES_DOWN(Severity.ERROR),
    /** Nodes wait to join the Pekko Cluster. */
    NODES_JOINING(Severity.ERROR),
    NODES_FULL(Severity.ERROR),
    /** A node has damaged data that is not repaired yet. */
    DATA_DAMAGED(Severity.ERROR),
    /** The replicas of a group differ, and no majority shows which of them is sound. */
    REPLICAS_DIFFER(Severity.ERROR),
    /** A node keeps files that differ from the majority's. */
    FILES_OUTVOTED(Severity.ERROR),
    /** The writes that a node keeps for a copy, a backup or the archive are filling its disk. */
    WRITES_RETAINED(Severity.WARNING),
    GROUPS_UNAVAILABLE(Severity.ERROR),
    GROUPS_REFUSING_WRITES(Severity.ERROR),
    /** Nodes accept no writes, because a standby may take over, or has done so. */
    CLOSED(Severity.ERROR),
    GROUPS_UNDER_REPLICATED(Severity.ERROR),

    /** Nothing is archived, because the location belongs to another cluster or was emptied. */
    ARCHIVE_REFUSED(Severity.ERROR),

    NO_MUTUAL_TLS(Severity.WARNING),
    /** The clock of a node is wrong, or its time is uncertain. */
    CLOCK(Severity.WARNING),
    /** The scrub of a node takes longer than {@code pekko-raft.event-store.scrub.interval}. */
    SCRUB_LATE(Severity.WARNING),
    /** The archive does not advance, has a warning, or has failed its restore drill. */
    ARCHIVE(Severity.WARNING),

    /**
     * A single replica takes more than half of the space on its disk. Further nodes can't relieve
     * it, so the store needs larger disks or more groups.
     */
    MORE_GROUPS_NEEDED(Severity.WARNING),

    /** A machine group does not serve yet, or nodes have not initialized its machine. */
    MACHINE_WAITING(Severity.WARNING),

    /**
     * An instance of a projection has failed three times without progress, or has used up its
     * restarts. The text names the instances, but not the failure, which may quote an event.
     */
    PROJECTION_FAILING(Severity.WARNING),

    /** A projection has missed events, and nobody has accepted that. */
    PROJECTION_INCOMPLETE(Severity.WARNING),

    /**
     * Deleted events wait for a projection that has a stopped or paused instance. That delays
     * erasures, and the projection misses these events when the wait ends.
     */
    PROJECTION_HOLDS_DELETIONS(Severity.WARNING),

    /** A new index of a view can't be computed for some rows, and answers no query. */
    INDEX_FAILED(Severity.WARNING),

    /** A kind that only a newer version knows, as during a rolling upgrade. */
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
   * A problem that the node itself has to solve. It fails the readiness and the startup check.
   *
   * @param sentence names the affected object, such as an entity type. The health checks show it
   *     without the admin token
   */
  public static Problem notStarted(String sentence) {
    return of(Kind.NOT_STARTED, sentence);
  }

  /**
   * A problem that only other nodes or an operator can solve. It fails the readiness check, but not
   * the startup check, because a restart would not help.
   *
   * @param sentence names the affected object, such as an entity type. The health checks show it
   *     without the admin token
   */
  public static Problem notReady(String sentence) {
    return of(Kind.NOT_READY, sentence);
  }

  /**
   * Creates a problem that names no node, group or peer, and has no advice. A test can use it to
   * check how the application reacts to a kind of problem.
   */
  public static Problem of(Kind kind, String text) {
    return new Problem(kind, List.of(), List.of(), Optional.empty(), text, Optional.empty());
  }

  /** This problem, as one of a peer. */
  @InternalApi
  public Problem ofPeer(String group, PeerId id) {
    return new Problem(kind, nodes, List.of(group), Optional.of(id), text, advice);
  }

  /** This problem, for other nodes. */
  @InternalApi
  public Problem withNodes(List<String> names) {
    return new Problem(kind, names, groups, peer, text, advice);
  }

  /** This problem, for other groups. */
  @InternalApi
  public Problem withGroups(List<String> names) {
    return new Problem(kind, nodes, names, peer, text, advice);
  }

  /** This problem, with other advice. */
  @InternalApi
  public Problem withAdvice(String sentences) {
    return new Problem(kind, nodes, groups, peer, text, Optional.of(sentences));
  }

  /** The severity of its kind. */
  public Severity severity() {
    return kind.severity;
  }

  /** Whether it fails a health check of the node on which it occurs. */
  public boolean fails(Check check) {
    return kind.failed.contains(check);
  }

  /** The peer, the text and the advice, as complete sentences. */
  public String description() {
    var sentence = peer.map(id -> subject(id) + " " + text).orElse(text);
    return sentence + (sentence.endsWith(".") ? "" : ".") + advice.map(" "::concat).orElse("");
  }

  private String subject(PeerId id) {
    // A node without a data directory is named after its peer.
    var node = nodes.stream().filter(name -> !name.equals(id.value())).findFirst();
    var name = id + node.map(" on "::concat).orElse("");
    return groups.size() == 1
        ? groups.get(0) + "/" + name
        : "In " + PrintableText.groups(groups) + ", " + name;
  }

  /** The {@link #description}. */
  @Override
  public String toString() {
    return description();
  }
}
