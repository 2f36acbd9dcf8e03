package io.pekkoraft.internal.storage;

import io.pekkoraft.LogEntry;
import io.pekkoraft.LogIndex;
import io.pekkoraft.LogPosition;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.VersionedConfiguration;
import io.pekkoraft.internal.log.EntryList;
import io.pekkoraft.internal.membership.ConfigurationFormat;
import io.pekkoraft.internal.membership.PeerIdentity;
import io.pekkoraft.internal.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.snapshot.SnapshotMeta;
import io.pekkoraft.internal.storage.StoreEvent.Compacted;
import io.pekkoraft.internal.storage.StoreEvent.EntriesAppended;
import io.pekkoraft.internal.storage.StoreEvent.GroupForced;
import io.pekkoraft.internal.storage.StoreEvent.GroupJoined;
import io.pekkoraft.internal.storage.StoreEvent.IncarnationMismatch;
import io.pekkoraft.internal.storage.StoreEvent.LeasePromised;
import io.pekkoraft.internal.storage.StoreEvent.LogTruncated;
import io.pekkoraft.internal.storage.StoreEvent.PeerCreated;
import io.pekkoraft.internal.storage.StoreEvent.TermStarted;
import io.pekkoraft.internal.storage.StoreEvent.VoteCast;
import java.util.Optional;

/**
 * The state that results from a journal's events. It contains the entries only until the peer has
 * taken them over.
 *
 * <p>The oldest events may have been deleted, as {@link EventRetention} allows. The first replayed
 * entries may then have any index, and a later {@link Compacted} event contains the position before
 * the log's first entry.
 */
final class RecoveredState {
  private Optional<PeerIdentity> identity = Optional.empty();
  private final EventRetention retention = new EventRetention();
  private Term term = Term.ZERO;
  private Optional<PeerId> votedFor = Optional.empty();
  private long leaseNanos;
  private Optional<SnapshotMeta> snapshot = Optional.empty();
  private LogPosition base = LogPosition.ORIGIN;
  private LogIndex last = LogIndex.ZERO;
  private EntryList recovering = new EntryList();

  /** The index of the first replayed entry after {@code base}. */
  private LogIndex first = LogIndex.of(1);

  /**
   * @throws IllegalStateException if the event contradicts the current state
   */
  void apply(StoreEvent event) {
    retention.countEvent();
    if (event instanceof PeerCreated created) {
      check(identity.isEmpty(), event);
      identity = Optional.of(PeerIdentity.of(created.incarnation()));
    } else if (event instanceof IncarnationMismatch incarnationMismatch) {
      check(identity.isPresent() && !identity.get().hasGroup(), event);
      identity = identity.map(before -> before.mismatchReportedBy(incarnationMismatch.by()));
    } else if (event instanceof GroupJoined joined) {
      check(identity.isPresent() && !identity.get().hasGroup(), event);
      identity =
          Optional.of(
              new PeerIdentity(identity.get().incarnation(), joined.group(), joined.founded()));
    } else if (event instanceof GroupForced forced) {
      force(forced.identity());
    } else if (event instanceof TermStarted started) {
      check(started.term().isNewerThan(term), event);
      term = started.term();
      votedFor = Optional.empty();
    } else if (event instanceof VoteCast vote) {
      var free = votedFor.isEmpty() && vote.term().equals(term);
      check(free || vote.term().isNewerThan(term), event);
      term = vote.term();
      votedFor = Optional.of(vote.candidate());
    } else if (event instanceof LeasePromised promised) {
      leaseNanos = promised.nanos();
    } else if (event instanceof EntriesAppended appended) {
      append(appended);
    } else if (event instanceof LogTruncated truncated) {
      truncate(truncated);
    } else if (event instanceof Compacted compacted) {
      compact(compacted);
    }
  }

  /**
   * Applies a {@code GroupForced} event: replaces the configuration in the snapshot, and turns the
   * configuration entries of the log into no-ops.
   */
  private void force(PeerIdentity forced) {
    identity = Optional.of(forced);
    snapshot =
        snapshot.map(
            meta ->
                new SnapshotMeta(
                    meta.position(),
                    ConfigurationFormat.encode(
                        forced.group(),
                        new VersionedConfiguration(meta.position().index(), forced.founded())),
                    meta.length(),
                    meta.checksum()));
    if (recovering != null) {
      recovering =
          recovering.replace(LogEntry.Kind.CONFIGURATION, entry -> LogEntry.noOp(entry.term()));
    }
  }

  private void append(EntriesAppended appended) {
    if (isBeginningUnknown()) {
      first = appended.first();
    } else {
      check(appended.first().equals(last.next()), appended);
    }
    last = appended.last();
    retention.appended(appended.first(), appended.last());
    if (recovering != null) {
      recovering.add(appended.entries());
    }
  }

  /**
   * Whether the index of the log's first entry is still unknown. True only during a replay, because
   * the oldest events may have been deleted.
   */
  private boolean isBeginningUnknown() {
    return recovering != null && snapshot.isEmpty() && recovering.isEmpty();
  }

  private void truncate(LogTruncated truncated) {
    if (isBeginningUnknown()) {
      return; // The events with the truncated entries were deleted from the journal.
    }
    check(last.isAtLeast(truncated.first()) && truncated.first().isAfter(base.index()), truncated);
    retention.truncatedFrom(truncated.first());
    keepThrough(truncated.first().previous());
  }

  private void keepThrough(LogIndex index) {
    last = index;
    first = first.min(index.next());
    if (recovering != null) {
      var kept = index.value() - first.value() + 1;
      recovering = recovering.slice(0, (int) kept);
    }
  }

  private void compact(Compacted compacted) {
    var through = compacted.base().index();
    check(
        !term.isNewerThan(compacted.term())
            && through.isAtLeast(base.index())
            && (recovering != null || through.isAtLeast(first.previous())),
        compacted);
    identity = Optional.of(compacted.identity());
    term = compacted.term();
    votedFor = compacted.votedFor();
    leaseNanos = compacted.lease();
    snapshot = Optional.of(compacted.snapshot());
    base = compacted.base();
    retention.compactedThrough(through);
    if (recovering != null) {
      var known = Math.max(0, through.value() - first.value() + 1);
      var gone = Math.min(recovering.size(), known);
      recovering = recovering.slice((int) gone, recovering.size());
    }
    first = recovering == null || recovering.isEmpty() ? through.next() : first.max(through.next());
    last = last.max(through);
  }

  /** The number of the newest events that are needed to recover this state. */
  long neededEvents() {
    return retention.neededEvents();
  }

  /** The recovered state for the peer, which takes over the entries. */
  Recovered toRecovered() {
    if (recovering == null) {
      throw new IllegalStateException(
          "The recovered entries can be taken only once, but toRecovered was called again.");
    }
    if (!first.equals(base.index().next())) {
      throw new IllegalStateException(
          "The first events of the journal are lost: its entries start at "
              + first
              + ", but should continue after "
              + base
              + ". Replace the peer");
    }
    var recovered = new Recovered(term, votedFor, leaseNanos, snapshot, base, recovering, identity);
    recovering = null;
    return recovered;
  }

  private void check(boolean follows, StoreEvent event) {
    if (!follows) {
      throw new IllegalStateException(
          "The event "
              + event
              + " contradicts the journal's state: term "
              + term
              + ", vote "
              + votedFor.map(PeerId::value).orElse("none")
              + ", last index "
              + last
              + ". If this happens again after the restart, replace the peer");
    }
  }
}
