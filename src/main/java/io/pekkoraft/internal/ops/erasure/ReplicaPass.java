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
 * The part of an {@link ErasurePass} for one replica: it empties the peer's log, and has RocksDB
 * rewrite the replica's files. A replica that has to wait, for example for a leader, does not hold
 * up the others.
 *
 * <p>Many states ask an actor. So a step has two halves: {@link #ask} sends the question, and
 * {@link #advance} takes the answer. Only these two change the fields.
 */
final class ReplicaPass {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** In their order. The text continues "It waits for". */
  private enum State {
    RECEIVING_COPY("a copy of %s from another node"),
    SWEEPING("a large deletion in %s"),
    CATCHING_UP("the leader of %s"),
    SYNCING_LOG("its disk"),
    DISCARDING_LOG("a snapshot of %s, and for followers that are behind"),
    RELEASING_BATCHES("the archive to store the last writes of %s"),
    CLOSING_HANDLES("a read of %s, such as that of the scrub, to end"),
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

  /** After a failure of the disk, which must not cause one rewrite after another. */
  private Instant pausedUntil;

  private long copiedBytes;
  private Instant lastCopyProgress;

  /** The ids whose deletion began before this pass, and has keys left; empty until it is read. */
  private Optional<List<String>> unswept = Optional.empty();

  /** Empty if the replica has had no deletion. */
  private Optional<ReplicaErasure> erasure = Optional.empty();

  private final List<OldCheckpoint> olderCheckpoints = new ArrayList<>();
  private LogIndex applied = LogIndex.ZERO;

  /** The records of the WAL that must go. */
  private Optional<StoredEvents> oldRecords = Optional.empty();

  /** What {@code CLOSING_HANDLES} or {@code DELETING_FILES} waits for. */
  private BooleanSupplier condition = () -> true;

  private Optional<CompletableFuture<BooleanSupplier>> rewrite = Optional.empty();

  /**
   * @param isLogDue whether the log must go even if the replica has had no deletion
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

  /** Whether its last step has failed, for example because the replica can't be opened. */
  boolean isFailing() {
    return failure.isPresent();
  }

  boolean isRewriting() {
    return rewrite.isPresent();
  }

  /** Whether it has had anything to erase. */
  boolean hasErased() {
    return isLogDue || erasure.isPresent();
  }

  /** A sentence for the operator. */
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
   * Begins a step. Call {@link #advance} when the result has completed.
   *
   * @param mayRewrite false while another replica is rewritten, which takes as much space again
   */
  CompletableFuture<?> ask(Patience patience, boolean mayRewrite) {
    try {
      answer = act(patience, mayRewrite).toCompletableFuture();
    } catch (RuntimeException e) {
      answer = CompletableFuture.failedFuture(e);
    }
    return answer;
  }

  /** Ends the step, and returns whether it has reached the next state. */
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

  /** A replica that has failed may have lost writes, and then applies its deletions again. */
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
      // After a copy, the log may still have to bring payloads that the data no longer has.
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
   * @param next runs in {@link #advance}, so it may change fields
   */
  private static <T> CompletionStage<Supplier<State>> when(
      CompletionStage<T> question, Function<T, State> next) {
    return question.thenApply(value -> () -> next.apply(value));
  }

  /**
   * Returns whether an unfinished copy has files. A copy that goes on is left alone, because its
   * source has the same deadline, and ends it in time. One that stands still has lost its source.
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

  /** A large deletion hides its data at once, but removes the keys over many batches. */
  private State onUnswept(List<String> ids) {
    var left = unswept.orElse(ids).stream().filter(Set.copyOf(ids)::contains).toList();
    unswept = Optional.of(left);
    if (!left.isEmpty()) {
      // A writer that has failed to start resumes its deletions only with the next request.
      node.client().ask(new Describe(left.get(0)), TIMEOUT);
      return state;
    }
    // The peer is up to date, so it needs no copy. One that has had no bytes yet may still get
    // some.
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
   * Ends when the WAL has deleted each record that the peer had written. Under load, the peer must
   * discard its log several times, because one record may hold both old and newer entries.
   */
  private CompletionStage<Supplier<State>> discardLog(Patience patience) {
    var haveGone = oldRecords.flatMap(old -> peer.records().map(now -> now.first() > old.last()));
    if (haveGone.orElse(false)) {
      return enter(State.RELEASING_BATCHES);
    }
    var through = applied;
    // Another journal plugin does not show what it has deleted.
    var next = haveGone.isEmpty() ? State.RELEASING_BATCHES : state;
    CompletionStage<Boolean> isNeeded =
        patience == Patience.NONE
            ? CompletableFuture.completedStage(false)
            : peer.isNeededByOthers(through, patience == Patience.ALL_FOLLOWERS);
    return isNeeded.thenCompose(
        needed -> {
          if (needed) {
            return enter(State.DISCARDING_LOG);
          }
          peer.discardLog(through);
          return catchUp(next);
        });
  }

  /**
   * The retained batches have the deleted payloads too. Those for the archive are always awaited,
   * because dropping them would leave a gap in it.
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
    // A compaction keeps a value while an older read handle can see it.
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

  /** Durably records that the replica's deleted data has left all files of the node. */
  void end() {
    erasure.ifPresent(ReplicaErasure::end);
  }
}
