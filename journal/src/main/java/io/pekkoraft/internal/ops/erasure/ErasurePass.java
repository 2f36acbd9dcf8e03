package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.internal.core.common.util.BackgroundJob.Next;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import io.pekkoraft.internal.ops.erasure.ErasureSchedule.Patience;
import io.pekkoraft.internal.store.replica.Checkpoint;
import io.pekkoraft.internal.store.replica.StoreException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of the erasure on this node: it removes from the node's files the bytes of all data that
 * was deleted before the pass started, except for deleted events that the event store still retains
 * for projections. {@link ErasureJob} creates the pass and calls {@link #step} until the pass is
 * complete. {@link ErasureSchedule} defines the deadline for the erasure.
 *
 * <p>Deleted data can remain in several places, and the pass has one {@link State} for each: the
 * Raft logs and databases of the replicas, the files of the write-ahead log (WAL), the saved
 * position of the scrub (the background check for corruption), the checkpoints from which backups
 * and replica copies are read, and the quarantine, where the node keeps corrupt databases.
 *
 * <p>Durable <em>erasure marks</em> record that the node has deleted data that is not erased yet.
 * The pass removes marks only in its last state. If the node crashes before that, the marks remain,
 * and the node repeats the pass.
 *
 * <p>A replica that keeps failing, or a quarantine that cannot be emptied, must not make the other
 * replicas miss their deadline. When the deadline is near, the pass therefore continues through its
 * states without the failing replica or the quarantine, removes the marks of the replicas that are
 * done, and starts again from the first state. Each such repetition is called a <em>round</em>. The
 * node's erasure remains pending until a round has covered everything.
 */
final class ErasurePass {
  private static final Logger LOG = LoggerFactory.getLogger(NodeErasure.class);

  /**
   * The states of a pass, in the order in which they run. The text of each state tells the operator
   * what the node is doing.
   */
  private enum State {
    /**
     * Removes the deleted data from the Raft logs and the databases of the replicas. See {@link
     * ReplicaPass}.
     */
    ERASING_REPLICAS("It rewrites its files."),

    /**
     * Rewrites the files of the write-ahead log, which still contain the log entries that the
     * replicas have discarded.
     */
    REWRITING_WAL("It rewrites its WAL."),

    /**
     * Saves the position of the scrub (the background check for corruption) again. The saved
     * position is a database key, which may be the key of a deleted row and so contain deleted
     * data.
     */
    SAVING_SCRUB_POSITION("It waits for its disk."),

    /**
     * Waits for the deletion of the checkpoints that exist when this state begins, except those of
     * failing replicas. A checkpoint has hard links to database files, and so keeps the files that
     * RocksDB has replaced.
     */
    ENDING_CHECKPOINTS(
        "It waits until a backup, an export, or the copying of a replica to another node has"
            + " finished."),

    EMPTYING_QUARANTINE("It waits for its damaged replicas to be copied again from other nodes.");

    private final String activity;

    State(String activity) {
      this.activity = activity;
    }
  }

  private final ErasingNode node;

  /**
   * The erasure marks that existed when this pass started for data outside the replicas' current
   * databases, such as the data of a replica that was removed from this node or replaced by a copy.
   * That data may still be in the WAL, in checkpoints or in the quarantine.
   */
  private final List<String> dropped;

  private final Map<LocalPeer, ReplicaPass> replicas = new LinkedHashMap<>();
  private final List<OldCheckpoint> checkpoints = new ArrayList<>();

  private State state = State.ERASING_REPLICAS;
  private Instant roundBegan;

  /** The asynchronous work that the current state has started and is waiting for, if any. */
  private Optional<CompletableFuture<?>> awaited = Optional.empty();

  ErasurePass(ErasingNode node) {
    this.node = node;
    this.roundBegan = node.now();
    this.dropped = node.store().dropped().marks();
    LocalPeer.allOf(node)
        .forEach(peer -> replicas.put(peer, new ReplicaPass(node, peer, !dropped.isEmpty())));
  }

  /**
   * Returns names that identify the node's current databases and its unfinished copies of replicas
   * from other nodes. A pass may miss databases and copies that the node has received since the
   * pass started, so a new name shows that another pass is needed.
   */
  static Set<String> holdings(ErasingNode node) {
    var names = new TreeSet<String>();
    for (var peer : LocalPeer.allOf(node)) {
      var replica = peer.replica();
      try {
        names.add(replica.name() + " " + replica.databaseNumber());
        replica.unfinishedCopy().map(Checkpoint::id).ifPresent(id -> names.add("copy " + id));
      } catch (StoreException cannotOpen) {
        names.add(replica.name() + " unknown");
      }
    }
    return names;
  }

  /** Returns a sentence for the operator that describes what the pass is doing or waiting for. */
  String activity(Patience patience) {
    return replicas.values().stream()
        .filter(it -> !it.isDone())
        .map(it -> it.activity(patience))
        .findFirst()
        .or(() -> checkpoints.stream().findFirst().map(it -> it.activity(patience)))
        .orElse(state.activity);
  }

  /**
   * Performs the next step of the current state.
   *
   * @param patience how much the pass may still wait for lagging followers, backups and replica
   *     copies. {@code NONE} means that the deadline is near
   * @return {@code END} if the pass is complete, or {@code IDLE} if the pass is waiting and the
   *     caller should call again after a delay. Any other result specifies when the next step is
   *     due
   * @throws RuntimeException if the step has failed, in which case it may be retried
   */
  Next step(Patience patience) {
    return switch (state) {
      case ERASING_REPLICAS -> eraseReplicas(patience);
      case REWRITING_WAL -> await(() -> node.inBackground(this::rewriteWal), this::afterWal);
      case SAVING_SCRUB_POSITION -> await(node.scrub()::savePosition, this::afterScrubPosition);
      case ENDING_CHECKPOINTS -> endCheckpoints(patience);
      case EMPTYING_QUARANTINE -> emptyQuarantine(patience);
    };
  }

  private Next enter(State next) {
    state = next;
    return Next.NOW;
  }

  /**
   * Starts asynchronous work with {@code begin} unless the work is already running, and calls
   * {@code then} once the work has succeeded. If the work has failed, this method throws, and the
   * next call starts the work again.
   */
  private Next await(Supplier<CompletionStage<?>> begin, Supplier<Next> then) {
    var work = awaited.orElseGet(() -> begin.get().toCompletableFuture());
    awaited = Optional.<CompletableFuture<?>>of(work).filter(it -> !it.isDone());
    if (awaited.isPresent()) {
      return Next.when(work);
    }
    work.join();
    return then.get();
  }

  private Next eraseReplicas(Patience patience) {
    return await(() -> askReplicas(patience), () -> advanceReplicas(patience));
  }

  private CompletionStage<?> askReplicas(Patience patience) {
    // Stop tracking replicas that have been removed from the node since the pass started. Each
    // removal has left an erasure mark, so the next pass covers their data.
    replicas.keySet().retainAll(LocalPeer.allOf(node));
    var answers = new ArrayList<CompletableFuture<?>>();
    for (var replica : replicas.values()) {
      var mayRewrite = replicas.values().stream().noneMatch(ReplicaPass::isRewriting);
      answers.add(replica.ask(patience, mayRewrite));
    }
    return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
        .exceptionally(seenByItsReplica -> null);
  }

  private Next advanceReplicas(Patience patience) {
    var hasAdvanced = false;
    for (var replica : replicas.values()) {
      hasAdvanced |= replica.advance();
    }
    if (!areAllDone() && !(areOthersFailing() && mayEndRound(patience))) {
      return hasAdvanced ? Next.NOW : Next.IDLE;
    }
    var hasErased = !dropped.isEmpty() || done().anyMatch(ReplicaPass::hasErased);
    return enter(hasErased ? State.REWRITING_WAL : State.EMPTYING_QUARANTINE);
  }

  private Stream<ReplicaPass> done() {
    return replicas.values().stream().filter(ReplicaPass::isDone);
  }

  private boolean areAllDone() {
    return done().count() == replicas.size();
  }

  private boolean areOthersFailing() {
    return done().findAny().isPresent()
        && replicas.values().stream().allMatch(it -> it.isDone() || it.isFailing());
  }

  private boolean mayEndRound(Patience patience) {
    return patience == Patience.NONE && node.schedule().mayRepeat(roundBegan, node.now());
  }

  private Done rewriteWal() {
    try {
      WalExtension.eraseDeleted(node.system());
      return Done.done();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Next afterWal() {
    return enter(State.SAVING_SCRUB_POSITION);
  }

  private Next afterScrubPosition() {
    var failing = replicas.keySet().stream().filter(it -> !replicas.get(it).isDone());
    var sound = new ArrayList<>(node.store().replicas());
    sound.removeAll(failing.map(LocalPeer::replica).toList());
    for (var replica : sound) {
      checkpoints.addAll(OldCheckpoint.allOf(node, replica));
    }

    return enter(State.ENDING_CHECKPOINTS);
  }

  private Next endCheckpoints(Patience patience) {
    checkpoints.forEach(it -> it.endIfDue(patience));

    checkpoints.removeIf(OldCheckpoint::isGone);

    return checkpoints.isEmpty() ? enter(State.EMPTYING_QUARANTINE) : Next.IDLE;
  }

  /**
   * Completes the pass by removing the erasure marks if the quarantine is empty and all replicas
   * are done. Otherwise the pass waits, or starts another round if the deadline is near and the
   * current round has lasted long enough.
   *
   * <p>This method does not empty the quarantine itself. The scrub deletes each quarantined
   * database, and does so only when the database's group has a quorum of intact replicas. However,
   * the scrub keeps databases whose data differed from the majority of their group's replicas, so
   * that an operator can examine them. This method therefore releases those databases for deletion.
   */
  private Next emptyQuarantine(Patience patience) {
    var quarantine = node.store().quarantine();
    quarantine.release("An erasure");
    if (!areAllDone() || !quarantine.entries().isEmpty()) {
      return mayEndRound(patience) ? beginRound() : Next.IDLE;
    }
    replicas.values().forEach(ErasurePass::end);
    node.store().dropped().clear(dropped);
    return Next.END;
  }

  /**
   * Starts another round of this pass. The replicas that are done have their erasure marks removed
   * and start again, in order to erase the data that they have deleted in the meantime. The other
   * replicas continue from their current state.
   */
  private Next beginRound() {
    done().forEach(ErasurePass::end);
    replicas.replaceAll(
        (peer, pass) -> pass.isDone() ? new ReplicaPass(node, peer, /* isLogDue= */ false) : pass);
    roundBegan = node.now();
    return enter(State.ERASING_REPLICAS);
  }

  private static void end(ReplicaPass replica) {
    try {
      replica.end();
    } catch (StoreException e) {
      LOG.debug("A replica has failed, so it stays marked for the next erasure pass.", e);
    }
  }
}
