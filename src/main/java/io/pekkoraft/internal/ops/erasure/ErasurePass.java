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
 * Removes all data that was deleted before the pass began from the files of this node. Its states
 * visit each place that may still have such data. Only at the end does it remove the marks that say
 * that an erasure is pending. So the node may crash anywhere, and then repeats the pass.
 *
 * <p>A replica that keeps failing, or a quarantine that stays, must not cost the other replicas
 * their deadline. So when that is near, the pass visits its states without them, removes the marks
 * of the others, and begins a further <em>round</em>. The node's erasure stays pending meanwhile.
 */
final class ErasurePass {
  private static final Logger LOG = LoggerFactory.getLogger(NodeErasure.class);

  /** In their order. The text is for the operator. */
  private enum State {
    /** See {@link ReplicaPass}. */
    ERASING_REPLICAS("It rewrites its files."),

    /** The files of the WAL still have the records that the peers have discarded. */
    REWRITING_WAL("It rewrites its WAL."),

    /** The position of the scrub is a key, which may be that of a deleted row. */
    SAVING_SCRUB_POSITION("It waits for its disk."),

    /** A checkpoint has links to the files that RocksDB has replaced. */
    ENDING_CHECKPOINTS("It waits for a backup, an export, or a copy to another node to end."),

    EMPTYING_QUARANTINE("It waits for its damaged replicas to be refilled.");

    private final String activity;

    State(String activity) {
      this.activity = activity;
    }
  }

  private final ErasingNode node;

  /** The marks of the replicas that were dropped before this pass. */
  private final List<String> dropped;

  private final Map<LocalPeer, ReplicaPass> replicas = new LinkedHashMap<>();
  private final List<OldCheckpoint> checkpoints = new ArrayList<>();

  private State state = State.ERASING_REPLICAS;
  private Instant roundBegan;

  /** What the state has begun, and waits for. */
  private Optional<CompletableFuture<?>> awaited = Optional.empty();

  ErasurePass(ErasingNode node) {
    this.node = node;
    this.roundBegan = node.now();
    this.dropped = node.store().dropped().marks();
    LocalPeer.allOf(node)
        .forEach(peer -> replicas.put(peer, new ReplicaPass(node, peer, !dropped.isEmpty())));
  }

  /**
   * Names the databases and unfinished copies of a node. A pass covers only those that the node had
   * when it began.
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

  /** A sentence for the operator that says what the pass does or waits for. */
  String activity(Patience patience) {
    return replicas.values().stream()
        .filter(it -> !it.isDone())
        .map(it -> it.activity(patience))
        .findFirst()
        .or(() -> checkpoints.stream().findFirst().map(it -> it.activity(patience)))
        .orElse(state.activity);
  }

  /**
   * @return {@code IDLE} if it waits, and should look again after a pause
   * @throws RuntimeException if the step has failed; it may be repeated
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

  /** Begins some work unless it runs already, and goes on when it has succeeded. */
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
    // A replica that has left the node meanwhile has left a mark for the next pass.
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

  /** The scrub deletes the files, but only when their group has a quorum of sound replicas. */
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

  /** The replicas that are done begin again, for the deletions that they have had meanwhile. */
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
      LOG.debug("A replica has failed, and keeps its mark for the next pass.", e);
    }
  }
}
