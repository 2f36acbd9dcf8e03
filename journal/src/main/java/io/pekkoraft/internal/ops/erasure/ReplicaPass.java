package io.pekkoraft.internal.ops.erasure;

import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.raft.wal.StoredEvents;
import io.pekkoraft.internal.ops.erasure.ErasureSchedule.Patience;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.replica.ReplicaErasure;
import io.pekkoraft.internal.store.replica.StoreException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The part of an {@link ErasurePass} that removes deleted data from one replica. It makes the
 * replica's Raft peer discard its log, and then makes RocksDB rewrite the replica's database files.
 * Each replica has its own state, so the other replicas can advance while one replica has to wait,
 * for example for a leader.
 *
 * <p>An erasure has a deadline. The {@code patience} parameters say which lagging followers the
 * pass still waits for: all of them, only those that are running, or none if the deadline is near.
 * The same value decides whether the pass aborts the replica copies and backups that delay it.
 *
 * <p>Many states must query an actor, so each step has two halves: {@link #ask} sends the request,
 * and {@link #advance} processes the response. Only these two methods change the fields, and the
 * callbacks that run on other threads do not.
 */
final class ReplicaPass {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /**
   * The states of the erasure of one replica, in the order in which they run. The text of each
   * state tells the operator what the pass is waiting for. The group's name replaces {@code %s} in
   * that text.
   */
  private enum State {
    RECEIVING_COPY("a copy of %s from another node"),
    SWEEPING("a large deletion in %s to finish"),
    CATCHING_UP("its replica to catch up with the leader of %s"),
    SYNCING_LOG("its disk"),
    DISCARDING_LOG(
        "a snapshot of %s, and for lagging followers to catch up, so that it can discard old Raft"
            + " log entries"),
    RELEASING_BATCHES("the archive to store the last writes of %s"),
    CLOSING_HANDLES(
        "a read of %s to finish, for example a read by the scrub (the background check for corrupt"
            + " data)"),
    REWRITING("RocksDB to rewrite the files of %s"),
    DELETING_FILES("RocksDB to delete the old files of %s"),
    DONE("nothing");

    private final String subject;

    State(String subject) {
      this.subject = subject;
    }
  }

  private final ErasingNode node;
  private final LocalPeer peer;
  private final boolean isLogDue;

  private State state = State.RECEIVING_COPY;
  private CompletableFuture<Supplier<State>> answer = new CompletableFuture<>();
  private Optional<String> failure = Optional.empty();

  /**
   * The time until which no work is started after a storage failure. Without this pause, a failing
   * disk would cause one rewrite after another.
   */
  private Instant pausedUntil;

  private long copiedBytes;
  private Instant lastCopyProgress;

  /**
   * The persistence ids that had unfinished background work, such as a large deletion, when this
   * pass first checked, and that still have such work. The {@code Optional} is empty until the
   * first check.
   */
  private Optional<List<String>> unswept = Optional.empty();

  /**
   * The erasure of the replica's database. Empty until the state {@code SWEEPING} has completed,
   * and also if the replica has no deletions to erase.
   */
  private Optional<ReplicaErasure> erasure = Optional.empty();

  private final List<OldCheckpoint> olderCheckpoints = new ArrayList<>();
  private LogIndex applied = LogIndex.ZERO;

  /**
   * The range of this peer's records in the write-ahead log (WAL) that may contain deleted data,
   * and that must therefore be deleted.
   */
  private Optional<StoredEvents> oldRecords = Optional.empty();

  /**
   * The condition that the state {@code CLOSING_HANDLES} or {@code DELETING_FILES} is waiting for.
   */
  private BooleanSupplier condition = () -> true;

  private Optional<CompletableFuture<BooleanSupplier>> rewrite = Optional.empty();

  /**
   * Creates the erasure pass for one replica.
   *
   * @param isLogDue whether the Raft log must be discarded even if the replica's database records
   *     no deletions to erase. This is necessary after any replica on this node has been removed or
   *     replaced by a copy. The record of that replica's deletions was lost with its database,
   *     while the deleted payloads may still be in its Raft log. The node does not record which
   *     replica that was, so the logs of all replicas are discarded
   */
  ReplicaPass(ErasingNode node, LocalPeer peer, boolean isLogDue) {
    this.node = node;
    this.peer = peer;
    this.isLogDue = isLogDue;
    this.pausedUntil = node.now();
    this.lastCopyProgress = node.now();
  }

  boolean isDone() {
    return state == State.DONE;
  }

  /**
   * Returns true if the last step has failed, for example because the replica's database cannot be
   * opened. The result also stays true during the pause that follows a storage failure.
   */
  boolean isFailing() {
    return failure.isPresent();
  }

  boolean isRewriting() {
    return rewrite.isPresent();
  }

  /**
   * Returns true if this pass may have had something to erase, either in the replica's database or
   * in its Raft log.
   */
  boolean hasErased() {
    return isLogDue || erasure.isPresent();
  }

  /**
   * Returns a sentence for the operator that describes what this pass is waiting for, or why its
   * last step has failed.
   */
  String activity(Patience patience) {
    if (failure.isPresent()) {
      return failure.get();
    } else if (state == State.RELEASING_BATCHES && !olderCheckpoints.isEmpty()) {
      return olderCheckpoints.get(0).activity(patience);
    }
    var subject = state.subject.replace("%s", peer.group());
    if (state == State.RECEIVING_COPY) {
      var limit = node.schedule().describeStall(patience, "no data has arrived");
      return "It waits until it has received " + subject + limit + ".";
    }
    return "It waits for " + subject + ".";
  }

  /**
   * Starts the next step. Call {@link #advance} when the returned future has completed.
   *
   * @param mayRewrite false while any replica's database is being rewritten. Normally only one
   *     database is rewritten at a time, because a rewrite can temporarily double the disk space
   *     that the database uses
   */
  CompletableFuture<?> ask(Patience patience, boolean mayRewrite) {
    try {
      answer = act(patience, mayRewrite).toCompletableFuture();
    } catch (RuntimeException e) {
      answer = CompletableFuture.failedFuture(e);
    }
    return answer;
  }

  /**
   * Completes the step that {@link #ask} has started, and returns true if the step has moved this
   * pass to a later state. A failure of the step is recorded instead of being thrown.
   */
  boolean advance() {
    var before = state;
    try {
      state = answer.join().get();
      failure = failure.filter(it -> node.now().isBefore(pausedUntil));
      return state != before;
    } catch (RuntimeException e) {
      failure = Optional.of(ExceptionCauses.reasonOf(e));
      if (erasure.isPresent() && ExceptionCauses.unwrapped(e) instanceof StoreException) {
        beginAgain();
      }
      return false;
    }
  }

  /**
   * Restarts this pass from its first state, after a pause. This is necessary after a storage
   * failure, because the replica may have lost writes, including deletions. It then applies those
   * deletions again, and the steps that this pass has completed do not cover them.
   */
  private void beginAgain() {
    state = State.RECEIVING_COPY;
    erasure = Optional.empty();
    rewrite = Optional.empty();
    pausedUntil = node.now().plus(node.schedule().checkInterval());
  }

  private CompletionStage<Supplier<State>> act(Patience patience, boolean mayRewrite) {
    if (node.now().isBefore(pausedUntil)) {
      return enter(state);
    }
    var hasCopy = watchCopy(patience);
    return switch (state) {
      case RECEIVING_COPY -> enterIf(!hasCopy, State.SWEEPING);
      case SWEEPING -> when(peer.unswept(), this::onUnswept);
      // Catch up before discarding the log. After the replica has been copied from another node,
      // its log may still receive entries with payloads that are already deleted in the copied
      // database.
      case CATCHING_UP -> catchUp(State.SYNCING_LOG);
      case SYNCING_LOG -> when(peer.isDurable(applied), this::onDurable);
      case DISCARDING_LOG -> discardLog(patience);
      case RELEASING_BATCHES -> enter(releaseBatches(patience));
      case CLOSING_HANDLES -> enterIf(condition.getAsBoolean(), State.REWRITING);
      case REWRITING -> enter(rewrite(mayRewrite));
      case DELETING_FILES -> enterIf(condition.getAsBoolean(), State.DONE);
      case DONE -> enter(state);
    };
  }

  private static CompletionStage<Supplier<State>> enter(State next) {
    return CompletableFuture.completedStage(() -> next);
  }

  private CompletionStage<Supplier<State>> enterIf(boolean isReached, State next) {
    return enter(isReached ? next : state);
  }

  /**
   * Returns the result of a step whose next state depends on an asynchronous response.
   *
   * @param next computes the next state from the response. It runs in {@link #advance}, so it may
   *     change fields
   */
  private static <T> CompletionStage<Supplier<State>> when(
      CompletionStage<T> question, Function<T, State> next) {
    return question.thenApply(value -> () -> next.apply(value));
  }

  /**
   * Tracks the progress of an unfinished copy of this replica from another node, and returns true
   * if such a copy has stored any of the replica's data in files on this node. These files may
   * contain deleted data.
   *
   * <p>This method leaves a copy alone while it is making progress. The source node aborts the copy
   * if it delays that node's own erasure for too long (see {@link OldCheckpoint}). A stalled copy
   * is assumed to have lost its source, so its files are deleted if {@code patience} allows that.
   */
  private boolean watchCopy(Patience patience) {
    var bytes = peer.replica().copiedBytes();
    if (bytes != copiedBytes) {
      copiedBytes = bytes;
      lastCopyProgress = node.now();
    }
    if (bytes > 0
        && patience.endsStalledCopies()
        && node.schedule().isStalled(lastCopyProgress, node.now())) {
      peer.replica().discardCopy();
    }
    return bytes > 0;
  }

  /**
   * Waits until the deletions that were in progress when this pass first checked have finished
   * removing keys, and then starts the erasure of the database. A large deletion hides its data
   * immediately, but removes the keys over many batches of writes.
   *
   * @param ids the persistence ids that have unfinished background work, such as removing the keys
   *     of deleted data
   */
  private State onUnswept(List<String> ids) {
    var left = unswept.orElse(ids).stream().filter(Set.copyOf(ids)::contains).toList();
    unswept = Optional.of(left);
    if (!left.isEmpty()) {
      // The group's writer (the actor that proposes its writes) removes the remaining keys. If the
      // writer has failed to start, it may not try again until a request arrives. Send it a read
      // request for that purpose, and ignore the reply.
      node.client().ask(new Describe(left.get(0)), TIMEOUT);
      return state;
    }
    // Abort any copy from another node. The peer does not need it, because peer.unswept() has just
    // waited for the peer to catch up with its group. A copy that has received no bytes yet could
    // otherwise still receive deleted data.
    peer.replica().discardCopy();
    erasure = peer.replica().beginErasure();
    olderCheckpoints.clear();
    olderCheckpoints.addAll(OldCheckpoint.allOf(node, peer.replica()));
    return hasErased() ? State.CATCHING_UP : State.DONE;
  }

  private CompletionStage<Supplier<State>> catchUp(State next) {
    return when(
        peer.catchUp(),
        fence -> {
          applied = fence.index();
          return next;
        });
  }

  private State onDurable(boolean isDurable) {
    oldRecords = peer.records();
    return isDurable ? State.DISCARDING_LOG : state;
  }

  /**
   * Makes the peer discard its Raft log, unless a follower may still need the entries and {@code
   * patience} requires waiting for that follower. The state {@code DISCARDING_LOG} ends when the
   * write-ahead log has deleted all of {@code oldRecords}. Under load, the peer may have to discard
   * its log several times, because one record may contain both entries that are discarded and newer
   * entries that are still kept.
   */
  private CompletionStage<Supplier<State>> discardLog(Patience patience) {
    var haveGone = oldRecords.flatMap(old -> peer.records().map(now -> now.first() > old.last()));
    if (haveGone.orElse(false)) {
      return enter(State.RELEASING_BATCHES);
    }
    var through = applied;
    // If the peer stores its log in a journal plugin other than the library's write-ahead log,
    // continue after discarding the log once, because such a plugin does not expose which records
    // it has deleted.
    var next = haveGone.isEmpty() ? State.RELEASING_BATCHES : state;
    CompletionStage<Boolean> isNeeded =
        patience == Patience.NONE
            ? CompletableFuture.completedStage(false)
            : peer.isNeededByOthers(through, patience == Patience.ALL_FOLLOWERS);
    return isNeeded.thenCompose(needed -> {
      if (needed) {
        return enter(State.DISCARDING_LOG);
      }
      peer.discardLog(through);
      return catchUp(next);
    });
  }

  /**
   * Waits until the replica no longer retains batches of writes from before this erasure, because
   * those batches may also contain the deleted payloads. A replica normally retains the batches
   * that follow each of its checkpoints (point-in-time sets of its database files, which backups
   * and replica copies read), so that the reader of the checkpoint can catch up. It also retains
   * batches for the archive (the continuous backup), normally until the archive has stored them.
   * Checkpoints are deleted when the erasure's deadline is near. Batches for the archive are always
   * waited for, because dropping them would leave a gap in the archive.
   */
  private State releaseBatches(Patience patience) {
    if (erasure.isEmpty()) {
      return State.DONE;
    }
    olderCheckpoints.forEach(it -> it.endIfDue(patience));
    olderCheckpoints.removeIf(OldCheckpoint::isGone);
    if (erasure.get().hasRetainedWrites()) {
      return state;
    }
    // Wait for the open read handles (point-in-time views of the database) to close before
    // rewriting, because a RocksDB compaction keeps every value that such a handle can still see.
    condition = erasure.get().whenHandlesEnd();
    return State.CLOSING_HANDLES;
  }

  private State rewrite(boolean mayBegin) {
    if (rewrite.isEmpty() && mayBegin) {
      rewrite = Optional.of(node.inBackground(erasure.orElseThrow()::rewrite));
    }
    var ended = rewrite.filter(CompletableFuture::isDone);
    if (ended.isEmpty()) {
      return state;
    }
    rewrite = Optional.empty();
    condition = ended.get().join();
    return State.DELETING_FILES;
  }

  /**
   * Durably records that the replica's deleted data has been removed from all files of the node.
   */
  void end() {
    erasure.ifPresent(ReplicaErasure::end);
  }
}
