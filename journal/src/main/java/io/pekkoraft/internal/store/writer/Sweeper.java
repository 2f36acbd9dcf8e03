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
 * Removes the deleted events of one Raft group of the event store (the replicated journal) that
 * were retained for projections, once the projections have processed them or the retention time has
 * expired.
 *
 * <p>A deletion hides events from their entity at once. If their keys were also removed from the
 * database at once, a projection that is behind would miss the events. The keys of events that a
 * projection may still need therefore stay for a limited time, and the code calls such events
 * "held" or "held back". A <em>sweep</em> is a request that removes such keys for one persistence
 * id. A deletion is identified by its <em>offset</em>, which is its position in the order of all
 * writes.
 *
 * <p>A sweeper belongs to a {@link WriterSession}, which executes the group's requests on the
 * leader's node. The sweeper works in rounds, with a pause before each round. It becomes idle when
 * it finds that no events are retained. A round has these steps:
 *
 * <ol>
 *   <li>Ask all groups of the event store for the progress of their projections. A projection may
 *       read this group's events, but store its progress in another group.
 *   <li>Read a page of the persistence ids that have retained events.
 *   <li>Sweep the ids whose events need not be retained any longer, and continue with the next
 *       page.
 * </ol>
 *
 * Offsets are taken from the node's {@link HybridClock}. Each successful reply in step 1 advances
 * that clock to at least the highest offset that the replying node knows of. A sweep therefore gets
 * a higher offset than the writes with which the projections stored their progress. As a result, a
 * restore to a point in time never includes the sweep without those writes.
 */
final class Sweeper {
  private static final int IDS_PER_PAGE = 64;

  private enum Phase {
    /** No persistence id has deleted events whose keys are still stored. */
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

  /**
   * The offset of the last write that has left keys of deleted events in the store. That write is
   * normally a deletion, or a sweep that removed only some of the keys.
   */
  private long lastDeletion;

  /**
   * The value that {@link #lastDeletion} had when the latest successful read of the projections'
   * progress started. The events of deletions above this offset are retained, unless {@link
   * #expiredTo} covers them. A projection may have started between the read and such a deletion,
   * and would then need the events. See {@link DeletionHolds#knownTo}.
   */
  private long knownTo;

  /**
   * The offset up to which an erasure waits for deletions to be swept. An erasure removes the bytes
   * of deleted data from the files on disk, which it can do only after the keys have been swept.
   */
  private long awaitedTo;

  /**
   * The offset up to which deletions must be swept without waiting for projections, because an
   * operator has forced an erasure (see {@link #awaitedTo}).
   */
  private long forcedTo;

  private Round round = new Round();

  /**
   * The result of the last complete round: the offset up to which all deletions are swept, and the
   * projections for which events are still retained.
   */
  private Held held = new Held(0, List.of());

  /** The state and the findings of the current round. */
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

  /**
   * Records that the keys of deleted events are still stored after the write at {@code offset}, and
   * schedules a round if the sweeper is idle.
   */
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
   * Starts a round by reading the progress of the projections. If a new deletion has left keys in
   * the store since the last successful read started, the read must be linearizable, so that it
   * includes every projection that started before the deletion. Other rounds normally use stale
   * reads, which save each group a round trip to its followers.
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
   * Continues the round with the first page of persistence ids, once the progress of the
   * projections has been read.
   *
   * @param holds the progress of the projections, or empty if any of the event store's groups has
   *     not answered. In that case, the round sweeps only the deletions up to {@link #expiredTo}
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

  /**
   * Returns the offset up to which deletions no longer wait for projections, because their
   * retention time has expired or an operator has forced an erasure. The age of a deletion can be
   * computed from its offset, because an offset contains a time, and offsets keep advancing with
   * the time even after a clock was set back (see {@link HybridClock}).
   *
   * <p>While the group rejects writes because disks are nearly full, all deleted events are swept
   * without waiting for projections. Shortly after the node has started, no retention time expires,
   * because the projections need a chance to catch up after a long downtime.
   */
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
        // The outcome of the sweep is ignored, because the next round repeats a sweep that has
        // failed.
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

  /**
   * Records the result of the round, and schedules the next round if necessary. A sweep may remove
   * only the older deleted events of a persistence id, because a projection still needs the newer
   * ones. The sweeper does not check the outcome of a sweep. It therefore becomes idle only after a
   * round that has found no keys of deleted events, and during which no write has left such keys.
   */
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
