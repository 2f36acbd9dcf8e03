package io.pekkoraft.internal.core.raft.rules.replication;

import io.pekkoraft.LogIndex;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus.State;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.core.common.values.RaftStatusValue.FollowerValue;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.RaftLog;

/**
 * A leader's record of the replication to one follower ({@code nextIndex} and {@code matchIndex} of
 * Figure 2).
 *
 * <p>In the state {@code PROBE}, the leader does not know where the two logs agree, and sends one
 * message at a time. In {@code REPLICATE}, it sends further entries without waiting for a reply. In
 * {@code SNAPSHOT}, it sends a snapshot, because it no longer has the entries that the follower
 * needs.
 *
 * <p>Messages may be lost. Each heartbeat names the position just before {@code next}. If an
 * earlier message was lost, the follower rejects the heartbeat, and the leader starts probing for
 * the position at which their logs agree.
 */
public final class Progress {
  /** Entries of this size may occupy a slow link for a noticeable part of a heartbeat interval. */
  private static final int BULK_BYTES = 32 * 1024;

  private final InflightWindow window;
  private State state = State.PROBE;

  /** The last index up to which the follower's log is known to equal the leader's. */
  private LogIndex match = LogIndex.ZERO;

  /**
   * The first index of the next message; always higher than {@code match}. In the state {@code
   * REPLICATE}, the entries between {@code match} and {@code next} are in flight.
   */
  private LogIndex next;

  /** Whether a probe is in flight. A heartbeat resets it, because the probe may have been lost. */
  private boolean isProbeSent;

  /** Whether the probe in flight has at least {@link #BULK_BYTES}. */
  private boolean isProbeLarge;

  /** The round of the last probe; see {@link #probeInRound}. */
  private long probeRound;

  /** Whether the follower gets only heartbeats, because its disk is full. */
  private boolean isPaused;

  /**
   * Creates the progress of a follower whose log is not known yet.
   *
   * @param next the first index to send; initially the leader's last index plus one
   */
  public Progress(LogIndex next, InternalLimits.Replication settings) {
    this.next = next;
    this.window = new InflightWindow(settings.maxInFlightMessages(), settings.maxInFlightBytes());
  }

  public FollowerStatus status() {
    return new FollowerValue(match, next, state);
  }

  public LogIndex match() {
    return match;
  }

  public LogIndex next() {
    return next;
  }

  /**
   * Whether the follower has acknowledged all entries that the leader has sent to it, so that a
   * heartbeat would give no new information about its log.
   */
  public boolean isUpToDate() {
    return state == State.REPLICATE && match.equals(next.previous());
  }

  public boolean isPaused() {
    return isPaused;
  }

  public void pause(boolean paused) {
    isPaused = paused;
  }

  /** Whether the leader may send entries to the follower now. */
  public boolean maySend() {
    if (isPaused) {
      return false;
    }
    return switch (state) {
      case PROBE -> !isProbeSent;
      case REPLICATE -> window.hasCapacity();
      case SNAPSHOT -> false;
    };
  }

  /** Records that the batch which begins at {@link #next()} was sent. */
  public void sent(EntryBatch batch) {
    if (state == State.PROBE) {
      isProbeLarge = isProbeSent && isProbeLarge || batch.packed().size() >= BULK_BYTES;
      isProbeSent = true;
    } else if (state == State.REPLICATE && !batch.isEmpty()) {
      next = next.plus(batch.size());
      window.sent(next.previous(), batch.packed().size());
    }
  }

  /**
   * Records that the follower's log equals the leader's through {@code matched}. A late reply also
   * advances {@code match}, but only a reply to the probe's round or a later round ends probing.
   */
  public void accepted(LogIndex matched, long answeredRound) {
    if (hasBulkInFlight() && matched.equals(LogIndex.ZERO) && next.previous().isAfter(matched)) {
      return; // The reply to an out-of-band heartbeat says nothing about the follower's log.
    }
    match = match.max(matched);
    next = next.max(match.next());
    window.acknowledged(match);
    if (state == State.PROBE && answeredRound >= probeRound) {
      isProbeSent = false;
      state = State.REPLICATE;
    }
    checkNextAfterMatch();
  }

  /**
   * Handles a rejection: the follower's log does not contain the position before the entries of a
   * message. A late rejection is ignored if the follower has acknowledged more since, or if the
   * leader has sent another probe since.
   *
   * @param previous the index before the entries of the rejected message
   * @param hint the last position of the follower's log that could match the leader's log
   * @param answeredRound the round of the rejected message
   * @return whether to send entries again, in a new round
   */
  public boolean rejected(
      LogIndex previous, LogPosition hint, long answeredRound, RaftLog leaderLog) {
    if (state == State.SNAPSHOT) {
      return false;
    }
    if (probeRound <= answeredRound) {
      isProbeLarge = false; // The probe is no longer on its way.
    }
    var wasSent = state == State.PROBE ? previous.equals(next.previous()) : next.isAfter(previous);
    // Entries that the follower has acknowledged are not sent again. If its disk has lost them,
    // the follower has to ask for a repair, which starts with a new Progress.
    if (answeredRound < probeRound || !wasSent || !previous.isAfter(match)) {
      return false;
    }
    // The follower's hint and the leader's search each skip whole terms that cannot match, so
    // probing takes one round trip for each conflicting term, not for each entry.
    var candidate = leaderLog.lastThatCouldMatch(hint).index();
    var beforeRejected = previous.previous();
    next = candidate.min(beforeRejected).max(match).next();
    state = State.PROBE;
    isProbeSent = false;
    window.clear();
    checkNextAfterMatch();
    return true;
  }

  private void checkNextAfterMatch() {
    Invariant.check(
        next.isAfter(match),
        "the next index %d must be after the match index %d",
        next.value(),
        match.value());
  }

  /**
   * Sets the round of the next probe; replies to earlier rounds no longer end or restart probing.
   * Otherwise, on a network that reorders messages, late replies could each trigger a new probe, so
   * that the number of messages would keep growing.
   */
  public void probeInRound(long newRound) {
    probeRound = newRound;
  }

  // Snapshots (§7).

  /**
   * Enters the state {@code SNAPSHOT}, because the leader has discarded the next entry that the
   * follower needs.
   */
  public void becomeSnapshot() {
    state = State.SNAPSHOT;
    window.clear();
  }

  public boolean isAwaitingSnapshot() {
    return state == State.SNAPSHOT;
  }

  /**
   * Records that the follower has installed a snapshot that includes the entries through {@code
   * index}.
   */
  public void installed(LogIndex index) {
    match = match.max(index);
    next = next.max(match.next());
    checkNextAfterMatch();
    probe();
  }

  /** Starts probing for the position at which the logs agree. */
  public void probe() {
    state = State.PROBE;
    isProbeSent = false;
    window.clear();
  }

  /** Whether so many bytes are in flight that a heartbeat behind them may arrive too late. */
  public boolean hasBulkInFlight() {
    return state == State.PROBE ? isProbeSent && isProbeLarge : window.bytes() >= BULK_BYTES;
  }

  /**
   * Called for each heartbeat. Allows another probe, because the last one may have been lost. A
   * large probe is not repeated, because its copies would fill a slow link; the heartbeat itself
   * then probes the same position.
   */
  public void heartbeat() {
    isProbeSent = isProbeSent && isProbeLarge;
  }
}
