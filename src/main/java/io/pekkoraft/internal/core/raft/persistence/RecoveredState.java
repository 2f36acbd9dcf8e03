package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Compacted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.Completeness;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.GroupForced;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.GroupJoined;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.IncarnationMismatch;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LeasePromised;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LogTruncated;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.PeerCreated;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.TermStarted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.VoteCast;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import java.util.Optional;

/**
 * The persistent state of a peer, computed from the {@link PeerEvent}s in its journal. The peer's
 * persistence actor applies each event to this object, both when it replays the event and before it
 * persists a new event.
 *
 * <p>During the replay, this object also collects the log entries, until {@link #toRecovered} hands
 * them to the peer. After that, this object keeps no entries, but still validates new events and
 * determines which old events can be deleted.
 *
 * <p>The oldest events may have been deleted, as {@link EventRetention} allows. The first replayed
 * entry may then have any index, and the last {@link Compacted} event specifies where the log
 * begins.
 */
public final class RecoveredState {
  private Optional<PeerIdentity> identity = Optional.empty();
  private final EventRetention retention = new EventRetention();
  private Term term = Term.ZERO;
  private Optional<PeerId> votedFor = Optional.empty();
  private long leaseNanos;
  private Completeness completeness = Completeness.INITIAL;
  private Optional<SnapshotMeta> snapshot = Optional.empty();
  private Optional<LogIndex> newStart = Optional.empty();

  /** The position before the first entry of the log. */
  private LogPosition base = LogPosition.ORIGIN;

  private LogIndex last = LogIndex.ZERO;

  /** The entries that were replayed so far; null after {@link #toRecovered}. */
  private EntryList replayedEntries = new EntryList();

  /** The index of the first replayed entry after {@code base}. */
  private LogIndex first = LogIndex.of(1);

  /**
   * Applies the next event, which is either replayed or about to be persisted.
   *
   * @throws IllegalStateException if the event contradicts the current state
   */
  public void apply(PeerEvent event) {
    retention.countEvent();
    switch (event) {
      case PeerCreated created -> {
        check(identity.isEmpty(), event);
        identity = Optional.of(PeerIdentity.of(created.incarnation()));
      }
      case IncarnationMismatch incarnationMismatch -> {
        check(identity.isPresent() && !identity.get().hasGroup(), event);
        identity =
            identity.map(before -> before.mismatchReportedBy(incarnationMismatch.reportingGroup()));
      }
      case GroupJoined joined -> {
        check(identity.isPresent() && !identity.get().hasGroup(), event);
        identity =
            Optional.of(
                new PeerIdentity(
                    identity.get().incarnation(), joined.group(), joined.initialConfiguration()));
      }
      case GroupForced forced -> applyGroupForced(forced.identity());
      case PeerEvent.NewStartDue due -> newStart = Optional.of(due.index());
      case TermStarted started -> {
        check(started.term().isNewerThan(term), event);
        term = started.term();
        votedFor = Optional.empty();
      }
      case VoteCast vote -> {
        var canVote = votedFor.isEmpty() && vote.term().equals(term);
        check(canVote || vote.term().isNewerThan(term), event);
        term = vote.term();
        votedFor = Optional.of(vote.candidate());
      }
      case LeasePromised promised -> leaseNanos = promised.nanos();
      case EntriesAppended appended -> append(appended);
      case LogTruncated truncated -> truncate(truncated);
      case Compacted compacted -> compact(compacted);
      case Completeness recorded -> completeness = recorded;
    }
  }

  /**
   * Applies a {@code GroupForced} event, which makes this peer the only member of a new group.
   * Replaces the configuration in the snapshot's metadata, and replaces the configuration entries
   * of the log with {@code CLOCK} entries, which carry no command.
   */
  private void applyGroupForced(PeerIdentity forcedIdentity) {
    identity = Optional.of(forcedIdentity);
    snapshot =
        snapshot.map(meta ->
            new SnapshotMeta(
                meta.position(),
                ConfigurationFormat.encode(
                    forcedIdentity.group(),
                    new VersionedConfiguration(
                        meta.position().index(), forcedIdentity.initialConfiguration())),
                meta.length(),
                meta.checksum()));
    if (replayedEntries != null) {
      // Use CLOCK entries rather than NO_OP entries. The log may contain commands from release
      // 0.3.0 of this library, which must be applied by the rules of that release. These rules stay
      // in effect until the next NO_OP entry, which only later releases write (see
      // LogEntry.Kind.LEGACY_NO_OP). A NO_OP among those commands would switch to the current rules
      // too early, and could change their outcome.
      replayedEntries =
          replayedEntries.replace(
              LogEntry.Kind.CONFIGURATION, entry -> LogEntry.clock(entry.term()));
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
    if (replayedEntries != null) {
      replayedEntries.add(appended.entries());
    }
  }

  /**
   * Returns true if the index of the log's first entry is still unknown. This can be the case only
   * during a replay, because the oldest events may have been deleted.
   */
  private boolean isBeginningUnknown() {
    return replayedEntries != null && snapshot.isEmpty() && replayedEntries.isEmpty();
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
    if (replayedEntries != null) {
      var keptCount = index.value() - first.value() + 1;
      replayedEntries = replayedEntries.slice(0, (int) keptCount);
    }
  }

  private void compact(Compacted compacted) {
    var through = compacted.base().index();
    check(
        !term.isNewerThan(compacted.term())
            && through.isAtLeast(base.index())
            && (replayedEntries != null || through.isAtLeast(first.previous())),
        compacted);
    identity = Optional.of(compacted.identity());
    term = compacted.term();
    votedFor = compacted.votedFor();
    leaseNanos = compacted.leaseNanos();
    snapshot = Optional.of(compacted.snapshot());
    base = compacted.base();
    retention.compactedThrough(through);
    if (replayedEntries != null) {
      var compactedCount = Math.max(0, through.value() - first.value() + 1);
      var removedCount = Math.min(replayedEntries.size(), compactedCount);
      replayedEntries = replayedEntries.slice((int) removedCount, replayedEntries.size());
    }
    first =
        replayedEntries == null || replayedEntries.isEmpty()
            ? through.next()
            : first.max(through.next());
    last = last.max(through);
  }

  /** Skips the sequence numbers of events that were deleted, or that the journal has rejected. */
  void skipThrough(long sequenceNr) {
    retention.skipThrough(sequenceNr);
  }

  /**
   * Returns how many of the newest events, counted in sequence numbers, are needed to recover this
   * state.
   */
  long neededEvents() {
    return retention.neededEvents();
  }

  Completeness completeness() {
    return completeness;
  }

  /**
   * Returns the recovered state, including the log entries, as a message for the peer. May be
   * called only once.
   *
   * @param journalLoss a number that identifies the last loss of acknowledged writes that the
   *     journal has detected, or 0 if it has detected no loss
   */
  public Recovered toRecovered(long journalLoss) {
    if (replayedEntries == null) {
      throw new IllegalStateException(
          "The recovered entries can be taken only once, but toRecovered was called again.");
    }
    if (!first.equals(base.index().next())) {
      throw new IllegalStateException(
          "The beginning of this peer's journal is missing: its log entries start at index "
              + first
              + ", but should directly follow the log position "
              + base
              + ". Replace the peer");
    }
    var complete = new Completeness(true, journalLoss);
    if (identity.isEmpty()) {
      // A new peer has acknowledged nothing, so no earlier loss affects it.
      completeness = complete;
    }
    var recovered =
        new Recovered(
            term,
            votedFor,
            leaseNanos,
            snapshot,
            base,
            replayedEntries,
            identity,
            completeness.equals(complete),
            journalLoss,
            newStart.filter(it -> it.isAfter(base.index())));
    replayedEntries = null;
    return recovered;
  }

  private void check(boolean isConsistent, PeerEvent event) {
    if (!isConsistent) {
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
