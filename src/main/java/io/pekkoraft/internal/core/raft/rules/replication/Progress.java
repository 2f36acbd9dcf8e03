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
 * A leader's record of the replication to one follower ({@code nextIndex} and {@code matchIndex} in
 * Figure 2 of the Raft paper). It decides whether the leader may send entries to the follower, and
 * from which index. Replication is in one of three states:
 *
 * <ul>
 *   <li>{@code PROBE}: The leader does not know up to which index the two logs agree. It sends one
 *       message at a time, called a <em>probe</em>, to find out.
 *   <li>{@code REPLICATE}: The leader sends further entries without waiting for a reply, as far as
 *       the {@link InflightWindow} allows.
 *   <li>{@code SNAPSHOT}: The leader sends a snapshot, because it no longer has the entries that
 *       the follower needs.
 * </ul>
 *
 * Messages may be lost. To detect a loss, a heartbeat normally contains the position just before
 * {@code next}. If an earlier message was lost, the follower rejects the heartbeat, and the leader
 * starts probing again.
 *
 * <p>Replies may also arrive late. A reply normally repeats the round number of its request (see
 * {@link HeartbeatRounds}), which lets the leader recognize replies to messages from before the
 * current probe.
 */
public final class Progress {
  /**
   * The entries in flight count as bulk data if their total size is at least this many bytes. Data
   * of this size may occupy a slow link for a noticeable part of a heartbeat interval.
   */
  private static final int BULK_BYTES = 32 * 1024;

  private final InflightWindow window;
  private State state = State.PROBE;

  /** The last index up to which the follower's log is known to equal the leader's. */
  private LogIndex match = LogIndex.ZERO;

  /**
   * The index of the first entry of the next message, which is always higher than {@code match}. In
   * the state {@code REPLICATE}, the entries between {@code match} and {@code next} are in flight.
   */
  private LogIndex next;

  /**
   * True if a probe is in flight. Unless {@link #isProbeLarge} is set, {@link #heartbeat} clears
   * this flag, so that a lost probe is sent again.
   */
  private boolean isProbeSent;

  /** True if the entries of the probe in flight have a size of at least {@link #BULK_BYTES}. */
  private boolean isProbeLarge;

  /** The heartbeat round that the leader last started for a probe; see {@link #probeInRound}. */
  private long probeRound;

  /**
   * True if the leader sends only heartbeats and no entries to the follower, because the follower's
   * disk is nearly full.
   */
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
   * Returns true if the state is {@code REPLICATE} and the follower has acknowledged all entries
   * that the leader has sent to it. A heartbeat then gives no new information about the follower's
   * log.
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

  /**
   * Records that the leader has sent {@code batch}, whose first entry has the index {@link
   * #next()}.
   */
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
   * Handles an acknowledgement, which reports that the follower's log equals the leader's log
   * through {@code matched}. A late reply also advances {@code match}, but only a reply to the
   * probe's round or a later round changes the state from {@code PROBE} to {@code REPLICATE}.
   *
   * @param answeredRound the heartbeat round of the acknowledged message
   */
  public void accepted(LogIndex matched, long answeredRound) {
    if (hasBulkInFlight() && matched.equals(LogIndex.ZERO) && next.previous().isAfter(matched)) {
      // Ignore the reply to an out-of-band heartbeat (see hasBulkInFlight). Such a heartbeat has
      // index 0 as its previous position, which every log contains, so the reply says nothing about
      // the follower's log.
      return;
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
   * Handles a rejection, which reports that the follower's log does not contain the position that
   * precedes the entries of a message. The leader then normally lowers {@code next} and starts
   * probing. A late rejection is ignored if the follower has acknowledged that position in the
   * meantime, or if the leader has since started a new heartbeat round for a probe.
   *
   * @param previous the index that precedes the entries of the rejected message
   * @param hint the last position of the follower's log that could match the leader's log
   * @param answeredRound the heartbeat round of the rejected message
   * @return true if the caller should start a new heartbeat round for the probe (see {@link
   *     #probeInRound}) and send entries again
   */
  public boolean rejected(
      LogIndex previous, LogPosition hint, long answeredRound, RaftLog leaderLog) {
    if (state == State.SNAPSHOT) {
      return false;
    }
    if (probeRound <= answeredRound) {
      isProbeLarge = false; // A large probe no longer counts as bulk data in flight.
    }
    var wasSent = state == State.PROBE ? previous.equals(next.previous()) : next.isAfter(previous);
    // Never move back to entries that the follower has acknowledged. If the follower's disk has
    // lost such entries, the follower must ask the leader to repair its log (RepairRequest), for
    // which the leader creates a new Progress.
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
   * Sets the heartbeat round in which the next probe is sent. From then on, replies to earlier
   * rounds can neither complete nor restart probing. Otherwise, on a network that reorders
   * messages, each late reply could trigger a new probe, and the number of messages would keep
   * growing.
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

  /**
   * Enters the state {@code PROBE}, in which the leader searches for the position up to which its
   * log and the follower's log agree.
   */
  public void probe() {
    state = State.PROBE;
    isProbeSent = false;
    window.clear();
  }

  /**
   * Returns true if so many bytes are in flight to the follower that a heartbeat which is queued
   * behind them may arrive too late. The leader then sends an additional, <em>out-of-band</em>
   * heartbeat. That heartbeat has index 0 as its previous position, so the follower can accept it
   * even if it overtakes the entries in flight.
   */
  public boolean hasBulkInFlight() {
    return state == State.PROBE ? isProbeSent && isProbeLarge : window.bytes() >= BULK_BYTES;
  }

  /**
   * Allows the leader to send the probe again, because the previous probe may have been lost. The
   * leader calls this method, for example, before it sends a regular heartbeat.
   *
   * <p>A probe with at least {@link #BULK_BYTES} of entries is not repeated, because the copies
   * would saturate a slow link. The heartbeat then serves as the probe: it carries the same
   * previous position ({@code prevLogIndex} and {@code prevLogTerm}), which the follower accepts or
   * rejects.
   */
  public void heartbeat() {
    isProbeSent = isProbeSent && isProbeLarge;
  }
}
