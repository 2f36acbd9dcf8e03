package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.SweepRequests.Held;
import io.pekkoraft.internal.store.SweepRequests.Holder;
import io.pekkoraft.internal.store.SweepRequests.ReadHeld;
import io.pekkoraft.internal.store.Workload;
import io.pekkoraft.internal.store.schema.HeldEvents;
import io.pekkoraft.internal.store.writer.WriterMessage.HeldFound;
import io.pekkoraft.internal.store.writer.WriterMessage.ProjectionsRead;
import io.pekkoraft.internal.store.writer.WriterMessage.ReadFailed;
import io.pekkoraft.internal.store.writer.WriterMessage.SweepDue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Removes the deleted events that a group has held back, as soon as the projections have processed
 * them or the wait has ended. It belongs to a {@link WriterSession}, and works in rounds:
 *
 * <pre>
 * IDLE ──▶ PAUSING ──▶ reads the projections ──▶ reads a page of held ids ──▶ sweeps them
 *  ▲          ▲                                          ▲                        │
 *  └──────────┴──────────────────────────────────────────┴────────────────────────┘
 * </pre>
 *
 * <p>The reply with the projections carries the logical clocks of their groups. So a sweep follows
 * the commits that have allowed it in the one order, and no restore has it without them.
 */
final class Sweeper {
  private static final int IDS_PER_PAGE = 64;

  private enum Phase {
    /** No id has deleted events with keys. */
    IDLE,
    PAUSING,
    IN_ROUND
  }

  private final WriterSession session;
  private final SweepSetup setup;
  private final HybridClock clock;
  private final LocalReplica replica;
  private final WriterMailbox mailbox;
  private final JobQueue jobs;
  private final LongSupplier lastBatch;

  private Phase phase = Phase.IDLE;

  /** The offset of the last write that has left deleted events with keys. */
  private long lastDeletion;

  /** See {@link DeletionHolds#knownTo}. */
  private long knownTo;

  /** The deletions up to this offset are awaited by an erasure. */
  private long awaitedTo;

  /** The deletions up to this offset are forced by an erasure. */
  private long forcedTo;

  private Round round = new Round();

  /** The result of the last complete round. */
  private Held held = new Held(0, List.of());

  /** What a round has found so far. */
  private final class Round {
    final long beganAt = lastDeletion;
    final long forced = forcedTo;
    final Map<String, Holder> holders = new TreeMap<>();
    DeletionHolds holds = DeletionHolds.UNKNOWN;
    long oldestDeletion = Long.MAX_VALUE;
    long keptIds;
    int openSweeps;
  }

  Sweeper(
      WriterSession session,
      WriterSetup setup,
      LocalReplica replica,
      WriterMailbox mailbox,
      JobQueue jobs,
      LongSupplier lastBatch) {
    this.session = session;
    this.setup = setup.sweeps();
    this.clock = setup.clock();
    this.replica = replica;
    this.mailbox = mailbox;
    this.jobs = jobs;
    this.lastBatch = lastBatch;
  }

  /** Call it when a write up to this offset has left deleted events with keys. */
  void heldBackAt(long offset) {
    lastDeletion = offset;
    if (phase == Phase.IDLE && !session.hasEnded()) {
      pause(setup.pauseAfter(0));
    }
  }

  Held answer(ReadHeld request) {
    var forced = request.isForced() ? request.awaitedTo() : 0;
    if (phase == Phase.PAUSING && (request.awaitedTo() > awaitedTo || forced > forcedTo)) {
      pause(Duration.ZERO);
    }
    awaitedTo = Math.max(awaitedTo, request.awaitedTo());
    forcedTo = Math.max(forcedTo, forced);
    return phase == Phase.IDLE ? new Held(Long.MAX_VALUE, List.of()) : held;
  }

  private void pause(Duration duration) {
    phase = Phase.PAUSING;
    mailbox.schedule(duration, new SweepDue(this));
  }

  /**
   * Only a new deletion needs a linearizable read of the projections. Other rounds use stale reads,
   * which save each group a round of messages to its followers.
   */
  void beginRound() {
    if (!session.hasEnded()) {
      phase = Phase.IN_ROUND;
      round = new Round();
      setup
          .survey()
          .read(
              /* mayBeStale= */ knownTo == lastDeletion,
              mailbox.pipe(
                  holds -> new ProjectionsRead(this, Optional.of(holds)),
                  silentGroup -> new ProjectionsRead(this, Optional.empty())));
    }
  }

  /**
   * @param holds empty if a group has not answered. Deletions expire all the same
   */
  void onProjectionsRead(Optional<DeletionHolds> holds) {
    if (holds.isPresent()) {
      knownTo = round.beganAt;
      round.holds = holds.get().within(knownTo, expiredTo());
    } else {
      round.holds = DeletionHolds.UNKNOWN.within(0, expiredTo());
    }
    readPage("");
  }

  /** Offsets advance with the time, also after a clock was set back: see {@link HybridClock}. */
  private long expiredTo() {
    if (replica.writeRefusal().isPresent()) {
      return Long.MAX_VALUE;
    } else if (setup.isStarting(clock.time().nanoTime())) {
      return forcedTo;
    }
    var expiryMicros = setup.expiry().toMillis() * 1000;
    return Math.max(forcedTo, Offsets.at(Offsets.microsOf(clock.now()) - expiryMicros));
  }

  private void readPage(String after) {
    if (!session.hasEnded()) {
      var holds = round.holds;
      replica.read(
          Workload.DELETION,
          lastBatch.getAsLong(),
          handle -> HeldEvents.find(handle, after, IDS_PER_PAGE, holds),
          mailbox.<List<HeldEvents.Found>>pipe(
              page -> new HeldFound(this, page), cause -> new ReadFailed(session, cause)));
    }
  }

  void onHeldFound(List<HeldEvents.Found> page) {
    if (session.hasEnded()) {
      return;
    }
    for (var found : page) {
      round.oldestDeletion = Math.min(round.oldestDeletion, found.deletion());
      if (found.isKept()) {
        count(found);
      } else {
        round.openSweeps++;
        // The next round repeats a sweep that fails.
        jobs.addOwn(
            new Sweep(found.id(), Optional.of(round.holds)),
            () -> {
              round.openSweeps--;
              goOnAfter(page);
            });
      }
    }
    goOnAfter(page);
  }

  private void count(HeldEvents.Found kept) {
    round.keptIds++;
    var ageMillis = (Offsets.microsOf(clock.now()) - Offsets.microsOf(kept.deletion())) / 1000;
    var since = clock.time().read().millis() - ageMillis;
    for (var projection : kept.holders()) {
      round.holders.merge(projection, new Holder(projection, kept.events(), since), Holder::plus);
    }
  }

  private void goOnAfter(List<HeldEvents.Found> page) {
    if (round.openSweeps > 0 || session.hasEnded()) {
      return;
    }
    if (page.size() == IDS_PER_PAGE) {
      readPage(page.get(page.size() - 1).id());
    } else {
      endRound();
    }
  }

  /** A sweep may have left later events, so only a round that finds nothing is the last. */
  private void endRound() {
    var sweptTo = Math.min(round.beganAt, round.oldestDeletion - 1);
    held = new Held(sweptTo, List.copyOf(round.holders.values()));
    if (round.oldestDeletion == Long.MAX_VALUE && lastDeletion == round.beganAt) {
      phase = Phase.IDLE;
    } else {
      pause(forcedTo > round.forced ? Duration.ZERO : setup.pauseAfter(round.keptIds));
    }
  }
}
