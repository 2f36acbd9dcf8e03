package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.handler.HandlerActors;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.raft.feature.repair.LogRenewal;
import io.pekkoraft.internal.core.raft.identity.GroupFormation;
import io.pekkoraft.internal.core.raft.peer.ApplierView;
import io.pekkoraft.internal.core.raft.peer.Peer;
import io.pekkoraft.internal.core.raft.peer.PeerSetup;
import io.pekkoraft.internal.core.raft.peer.RaftEventLog;
import io.pekkoraft.internal.core.raft.peer.SnapshotWorkers;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.PeerDetails;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.RequestBatch;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ExportForBackup;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Loaded;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotLoaded;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotTaken;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Taken;
import io.pekkoraft.internal.core.raft.rules.apply.MachineVersion;
import io.pekkoraft.internal.core.raft.rules.diagnosis.PeerDiagnosis;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.pattern.StatusReply;

/**
 * The behavior of a peer from its start until it enters its first role, as a follower. Until then,
 * the peer answers status requests and rejects client requests.
 *
 * <p>The peer waits until its persistence actor has read the journal, and then tries to load its
 * snapshot, if it has one. Two further steps may be needed:
 *
 * <ul>
 *   <li>A peer that does not belong to a group yet bootstraps a new group or joins an existing
 *       group ({@link GroupFormation}).
 *   <li>The journal may record that the group must continue at a new, higher index (a <em>new
 *       start</em>), for example after a recovery from the loss of a quorum. The peer then replaces
 *       its log with a snapshot at that index ({@link LogRenewal}).
 * </ul>
 */
public final class Recovering extends AbstractBehavior<RaftMessage> {
  private static final String SOLE_VOTER =
      ". This peer is the only voter, so no other peer can repair or replace it. Restore a backup"
          + " (`pekko-raft backup restore`). Without one, stop the node: `pekko-raft recover --data"
          + " DIR --salvage-to NEW-DIR` shows what is left of the data, and copies it";

  private final TimerScheduler<RaftMessage> timers;
  private final PeerSetup setup;
  private final ActorRef<PeerPersistence.Command> persistence;
  private final SnapshotWorkers workers;
  private final HandlerActors handlers;
  private final long startedAtNanos;
  private final RaftEventLog peerEventLog;
  private Optional<ApplierView> applier = Optional.empty();
  private Optional<Recovered> recovered = Optional.empty();
  private Optional<GroupFormation> formation = Optional.empty();
  private Optional<LogRenewal> renewal = Optional.empty();
  private Optional<String> snapshotFailure = Optional.empty();

  private Recovering(
      ActorContext<RaftMessage> context, TimerScheduler<RaftMessage> timers, PeerSetup setup) {
    super(context);
    this.timers = timers;
    this.setup = setup;
    this.startedAtNanos = nanoTime();
    this.peerEventLog = new RaftEventLog(context, setup, () -> Term.ZERO);
    setup.environment().network().register(context.getSelf());
    try {
      this.persistence =
          setup.persistence().spawn(context, context.getSelf().narrow(), RaftDispatchers.PEERS_ID);
      this.workers = SnapshotWorkers.spawn(context, setup);
      var self = context.getSelf();
      this.handlers =
          HandlerActors.start(
              context,
              setup.group() + "/" + setup.id(),
              setup.handlerMode(),
              action -> self.tell(new SelfMessage.FromHandlers(action)));
      ApplierView.start(setup, handlers, started -> applier = Optional.of(started));
    } catch (RuntimeException e) {
      // Unregister the peer here, because no behavior exists yet whose PostStop handler would do
      // so.
      setup.environment().network().unregister();
      throw e;
    }
  }

  /** Creates the initial behavior of a peer. */
  public static Behavior<RaftMessage> create(PeerSetup setup) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new Recovering(context, timers, setup)));
  }

  @Override
  public Receive<RaftMessage> createReceive() {
    return newReceiveBuilder()
        .onMessage(Recovered.class, this::onRecovered)
        .onMessage(SelfMessage.FromHandlers.class, this::onFromHandlers)
        .onMessage(Loaded.class, this::onLoaded)
        .onMessage(NotLoaded.class, this::onNotLoaded)
        .onMessage(SelfMessage.ContinueApplying.class, next -> continueRenewal())
        .onMessage(Taken.class, this::onTaken)
        .onMessage(
            NotTaken.class,
            failure -> onFailed("new start", new SnapshotException(failure.reason())))
        .onMessage(PeerEnvelope.class, this::onEnvelope)
        .onMessage(SelfMessage.Stored.class, this::onStored)
        .onMessage(
            SelfMessage.PersistenceFailed.class,
            failure -> onFailed("persistence", failure.cause()))
        .onMessage(SelfMessage.RetryDiscovery.class, this::onRetryDiscovery)
        .onMessage(ClientMessage.TakeSnapshot.class, request -> refuseSnapshot(request.replyTo()))
        .onMessage(ExportForBackup.class, request -> refuseSnapshot(request.replyTo()))
        .onMessage(ClientMessage.Request.class, this::onRequest)
        .onMessage(RequestBatch.class, this::onRequestBatch)
        .onMessage(ClientMessage.GetStatus.class, this::onGetStatus)
        .onMessage(SelfMessage.Inspect.class, this::onInspect)
        .onMessage(ClientMessage.Explain.class, this::onExplain)
        .onMessage(ClientMessage.PrepareToStop.class, this::onPrepareToStop)
        .onMessage(
            SelfMessage.SnapshotBeforeStop.class,
            request -> {
              request.replyTo().tell(Done.done());
              return this;
            })
        .onAnyMessage(message -> this)
        .onSignal(
            ChildFailed.class, failure -> onFailed(failure.getRef().path().name(), failure.cause()))
        .onSignal(PostStop.class, stop -> onStop())
        .onSignal(PreRestart.class, restart -> onStop())
        .build();
  }

  private Behavior<RaftMessage> onFromHandlers(SelfMessage.FromHandlers result) {
    var wasStarting = applier.isEmpty();
    result.action().run();
    return wasStarting && applier.isPresent()
        ? recovered.map(this::onRecovered).orElse(this)
        : this;
  }

  private Behavior<RaftMessage> onRecovered(Recovered journal) {
    recovered = Optional.of(journal);
    if (applier.isEmpty()) {
      return this; // onFromHandlers continues when the state machine has started.
    }
    if (journal.identity().filter(PeerIdentity::hasGroup).isEmpty()) {
      peerEventLog.roleChanged(RaftStatus.Role.JOINING);
      formation =
          Optional.of(
              new GroupFormation(setup, journal.identity(), timers, persistence, peerEventLog));
      return this;
    }
    if (journal.snapshot().isEmpty()) {
      return startWith(Optional.empty());
    }
    workers.writer().tell(new SnapshotWriter.Load(journal.snapshot().get(), journal.isComplete()));
    return this;
  }

  private Behavior<RaftMessage> onLoaded(Loaded loaded) {
    return startWith(Optional.of(loaded));
  }

  private Behavior<RaftMessage> startWith(Optional<Loaded> state) {
    var journal = recovered.orElseThrow();
    if (journal.newStart().isEmpty()) {
      return becomeFollower(journal, state);
    }
    handlers
        .commands()
        .run(
            () -> new LogRenewal(setup, journal, state),
            created -> {
              renewal = Optional.of(created);
              continueRenewal();
            });
    return this;
  }

  private Behavior<RaftMessage> continueRenewal() {
    var current = renewal.orElseThrow();
    handlers
        .commands()
        .run(
            () -> advance(current),
            snapshot ->
                snapshot.ifPresentOrElse(
                    workers.writer()::tell,
                    () -> getContext().getSelf().tell(new SelfMessage.ContinueApplying())));
    return this;
  }

  private Optional<SnapshotWriter.Take> advance(LogRenewal current) {
    try {
      return current.advance();
    } catch (IllegalStateException e) {
      throw childFailure(setup.group(), setup.id(), "new start", e);
    }
  }

  private Behavior<RaftMessage> onTaken(Taken taken) {
    var event = renewal.orElseThrow().eventFor(taken.meta());
    recovered = Optional.of(renewal.get().journalWith(taken.meta()));
    persistence.tell(new PeerPersistence.Write(1, List.of(event)));
    return this;
  }

  private Behavior<RaftMessage> onNotLoaded(NotLoaded failure) {
    if (recovered.orElseThrow().newStart().isPresent()) {
      return onFailed("new start", new SnapshotException(failure.reason()));
    }
    snapshotFailure = Optional.of(failure.reason());
    return becomeFollower(recovered.orElseThrow(), Optional.empty());
  }

  private Behavior<RaftMessage> onEnvelope(PeerEnvelope envelope) {
    formation.ifPresent(it -> it.receive(envelope));
    return this;
  }

  private Behavior<RaftMessage> onRetryDiscovery(SelfMessage.RetryDiscovery retry) {
    formation.ifPresent(GroupFormation::retryDiscovery);
    return this;
  }

  private Behavior<RaftMessage> onStored(SelfMessage.Stored stored) {
    if (renewal.isPresent()) {
      renewal = Optional.empty();
      return onRecovered(recovered.orElseThrow());
    }
    return formation.orElseThrow().stored(stored).map(this::onJoined).orElse(this);
  }

  private Behavior<RaftMessage> onJoined(PeerIdentity identity) {
    var newStart = formation.orElseThrow().newStart();
    formation = Optional.empty();
    recovered = Optional.of(recovered.orElseThrow().with(identity, newStart));
    return startWith(Optional.empty());
  }

  private Behavior<RaftMessage> becomeFollower(Recovered journal, Optional<Loaded> state) {
    var self = getContext().getSelf();
    var memory = setup.environment().memory().open(() -> self.tell(new SelfMessage.Flush()));
    try {
      var peer =
          new Peer(
              getContext(),
              timers,
              setup,
              memory,
              persistence,
              workers,
              applier.orElseThrow(),
              journal,
              state);
      // Fail if this peer cannot load its snapshot and is the group's only voter, because no other
      // peer can then become the leader and send a snapshot. There are two exceptions. If the
      // journal may have lost acknowledged writes, the peer cannot be sure that it is the only
      // voter, because those writes may have added voters. If the snapshot needs a different
      // version of the state machine, only another release of the application can load it, and the
      // peer keeps running to report that to clients.
      if (snapshotFailure.filter(reason -> !MachineVersion.isMismatch(reason)).isPresent()
          && journal.isComplete()
          && peer.state().configuration().allVoters().equals(Set.of(setup.id()))) {
        // After a restart, the peer tries to load the snapshot again.
        return onFailed("recovery", new SnapshotException(snapshotFailure.get() + SOLE_VOTER));
      }
      snapshotFailure.ifPresent(peer.state()::loseSnapshot);
      return new RoleTransitions(peer, journal).start();
    } catch (RuntimeException e) {
      // Deregister the peer from the memory budget that all peers of the actor system share,
      // because no role exists yet that would do so when the peer stops.
      memory.close();
      throw e;
    }
  }

  private Behavior<RaftMessage> refuseSnapshot(ActorRef<StatusReply<LogPosition>> replyTo) {
    replyTo.tell(
        StatusReply.error(
            new ChangeRefused(
                ChangeRefused.Reason.NOT_READY,
                setup.id()
                    + " can't take a snapshot before it has read its journal and belongs to a"
                    + " group. Try again later.")));
    return this;
  }

  private Behavior<RaftMessage> onRequest(ClientMessage.Request<?> request) {
    request.replyTo().tell(StatusReply.error(new NotLeader(Optional.empty())));
    return this;
  }

  private Behavior<RaftMessage> onRequestBatch(RequestBatch batch) {
    batch.requests().take().forEach(this::onRequest);
    return this;
  }

  private Behavior<RaftMessage> onExplain(ClientMessage.Explain request) {
    var elapsed = Duration.ofNanos(nanoTime() - startedAtNanos);
    var activity =
        handlers.awaitsEarlierStart()
            ? "waiting for a handler from before its restart"
            : applier.isEmpty() ? "starting its state machine" : "reading its journal";
    request.replyTo().tell(PeerDiagnosis.whileRecovering(status(), activity, elapsed));
    return this;
  }

  private long nanoTime() {
    return setup.environment().nanoTime().getAsLong();
  }

  private Behavior<RaftMessage> onPrepareToStop(ClientMessage.PrepareToStop request) {
    request.replyTo().tell(Done.done());
    return this;
  }

  private Behavior<RaftMessage> onGetStatus(ClientMessage.GetStatus request) {
    request.replyTo().tell(status());
    return this;
  }

  private Behavior<RaftMessage> onInspect(SelfMessage.Inspect request) {
    request
        .replyTo()
        .tell(
            new PeerDetails(
                status(),
                Optional.empty(),
                Optional.empty(),
                LogIndex.of(1),
                List.of(),
                LogIndex.ZERO));
    return this;
  }

  private RaftStatus status() {
    return formation
        .map(it ->
            RaftStatusValue.joining(
                setup.id(), setup.group(), it.hasIncarnationMismatch(), it.problem()))
        .orElse(RaftStatusValue.recovering(setup.id(), setup.group()));
  }

  private Behavior<RaftMessage> onStop() {
    setup.environment().network().unregister();
    workers.cancellationFlag().cancel();
    handlers.cancel();
    return this;
  }

  private Behavior<RaftMessage> onFailed(String child, Throwable cause) {
    onStop(); // Clean up now, because PostStop arrives only after all other children have stopped.
    throw childFailure(setup.group(), setup.id(), child, cause);
  }

  /**
   * Creates the exception that stops a peer after a failure.
   *
   * @param child the name of the part that has failed, such as a child actor or a recovery step
   */
  static IllegalStateException childFailure(
      String group, PeerId id, String child, Throwable cause) {
    return new IllegalStateException(
        group
            + "/"
            + id
            + " stops, because its "
            + child
            + " failed: "
            + Objects.requireNonNullElse(cause.getMessage(), cause.toString()),
        cause);
  }
}
