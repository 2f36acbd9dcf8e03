package io.pekkoraft.internal.core.raft.rules.session;

import io.pekkoraft.internal.core.common.settings.SessionLimits;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The open client sessions. They are replicated state, stored in the same snapshot as the state
 * machine's state (thesis §6.3). All peers make the same changes in the same order, so they expire
 * the same sessions at the same index. Not thread-safe.
 *
 * <p><b>Time.</b> The timestamps are the elapsed time in which the group had a leader, which
 * follows from the stamps in the log. The clock is the latest of them, and never decreases.
 *
 * <p><b>Order.</b> The commands of a session are applied in the order of their sequence numbers. A
 * number is skipped only when the client has given its command up, by a higher {@link
 * SerialNumber#lowestUnanswered}. That command is then never applied.
 *
 * <p><b>Expiry.</b> A session expires when its client has sent nothing for {@link
 * SessionLimits#expireAfter}. If there are too many sessions or cached replies, the least recently
 * used sessions expire. Session ids are never reused, so later commands of an expired session are
 * refused as expired.
 *
 * <p>The size of a reply depends on the serializers, which may change between two replays of the
 * log. That size must not decide whether a session expires, because its later commands would be
 * applied in one replay and refused in the other. So if the replies are too large, the table first
 * discards their contents, and sessions expire only if the number of replies is still too high.
 */
public final class SessionTable {
  /** A placeholder: the leader's limits replace it when the first session is opened. */
  private static final SessionLimits INITIAL_LIMITS = new SessionLimits(1, 1, 1, 1);

  /** The sessions, least recently used first: each lookup moves a session to the end. */
  private final Map<SessionId, Session> byLastUsed = new LinkedHashMap<>(16, 0.75f, true);

  private SessionLimits limits;
  private long clock;
  private long replyBytes;
  private boolean hasLegacyRules;

  /** The command for which {@link #decide} returned {@code APPLY}; null if there is none. */
  private SerialNumber applyingNumber;

  private Session applyingSession;

  public SessionTable() {
    this(0, INITIAL_LIMITS);
  }

  SessionTable(long clock, SessionLimits limits) {
    this.clock = clock;
    this.limits = limits;
  }

  /** The time of the latest session entry, in milliseconds. */
  public long clock() {
    return clock;
  }

  public SessionLimits limits() {
    return limits;
  }

  /** Sets whether the size of the replies expires sessions, as it did in release 0.3.0. */
  public void setLegacyRules(boolean inEffect) {
    hasLegacyRules = inEffect;
  }

  public int size() {
    return byLastUsed.size();
  }

  /** The size of all cached replies in bytes, overhead included. */
  public long replyBytes() {
    return replyBytes;
  }

  /**
   * Opens a session. If a client's request to open a session is committed twice, two sessions are
   * opened; the unused one expires.
   *
   * @param limits the leader's limits, which apply to all sessions from now on
   * @param timestampMillis the time of the entry
   */
  public void open(SessionId id, SessionLimits limits, long timestampMillis) {
    this.limits = limits;
    advance(timestampMillis);
    add(new Session(id, clock, new CachedReplies(1)));
    expireExcess();
  }

  /**
   * Decides whether a committed command is applied. If the decision is {@link
   * SessionDecision.Kind#APPLY}, the next call must be {@link #applied} or {@link #notApplied}.
   *
   * @param timestampMillis the time of the entry
   */
  public SessionDecision decide(SerialNumber number, long timestampMillis) {
    var session = touch(number.session(), number.lowestUnanswered(), timestampMillis);
    if (session == null) {
      return SessionDecision.EXPIRED;
    }
    var replies = session.replies();
    if (number.sequence() < replies.lowest()) {
      return SessionDecision.REPLY_DISCARDED;
    }
    var reply = replies.reply(number.sequence());
    if (reply != null) {
      return SessionDecision.alreadyApplied(reply);
    }
    if (number.sequence() - replies.lowest() >= limits.maxInFlight()) {
      return SessionDecision.TOO_FAR_AHEAD;
    }
    if (number.sequence() > replies.highest() + 1) {
      return SessionDecision.OUT_OF_ORDER;
    }
    applyingNumber = number;
    applyingSession = session;
    return SessionDecision.APPLY;
  }

  /**
   * Stores the reply to the command for which {@link #decide} returned {@code APPLY}.
   *
   * @param reply the serialized reply, or the serialized failure if the state machine threw. The
   *     bytes are not copied, so their whole backing array stays in memory and must not change
   * @throws IllegalStateException when {@code number} is not the command that is being applied
   */
  public void applied(SerialNumber number, Bytes reply) {
    if (!number.equals(applyingNumber)) {
      throw new IllegalStateException(
          "Can't store the reply to command " + number + ", because it is not being applied.");
    }
    replyBytes -= applyingSession.replies().bytes();
    applyingSession.replies().add(reply);
    replyBytes += applyingSession.replies().bytes();
    if (applyingSession.replies().bytes() > limits.maxTotalReplyBytes()) {
      discardReplyContents(
          applyingSession); // Discarding those of other sessions would not suffice.
    }
    if (applyingSession.replies().bytes() > limits.maxTotalReplyBytes()) {
      // This session alone exceeds the limit. Remove it now: expireExcess() would first expire all
      // other sessions, and then this one as well.
      remove(applyingSession);
    }
    applyingNumber = null;
    applyingSession = null;
    expireExcess();
  }

  /**
   * Records that the command for which {@link #decide} returned {@code APPLY} could not be applied.
   */
  public void notApplied() {
    applyingNumber = null;
    applyingSession = null;
  }

  /**
   * Keeps a session open while its client sends no commands, and discards the cached replies below
   * {@code entry.lowestUnanswered()}.
   *
   * @return whether the session is open
   */
  public boolean keepAlive(SessionEntry.KeepAlive entry, long timestampMillis) {
    return touch(entry.session(), entry.lowestUnanswered(), timestampMillis) != null;
  }

  /** Closes a session. Closing it again has no effect. */
  public void close(SessionId id, long timestampMillis) {
    advance(timestampMillis);
    var session = byLastUsed.get(id);
    if (session != null) {
      remove(session);
    }
  }

  /**
   * Advances the clock to {@code timestampMillis} and expires idle sessions. An earlier timestamp
   * leaves the clock unchanged.
   */
  public void advance(long timestampMillis) {
    requireNotApplying();
    clock = Math.max(clock, timestampMillis);
    while (!byLastUsed.isEmpty()
        && clock - leastRecentlyUsed().lastUsed() >= limits.expireAfterMillis()) {
      remove(leastRecentlyUsed());
    }
  }

  /**
   * Encodes the table for a snapshot (§7). Peers that have applied the same entries get the same
   * bytes.
   */
  public Bytes encode() {
    requireNotApplying();
    return SessionTableFormat.encode(this);
  }

  /**
   * Decodes the result of {@link #encode}. The bytes are copied.
   *
   * @throws IllegalArgumentException when the bytes are not a session table
   */
  public static SessionTable decode(Bytes encoded) {
    return SessionTableFormat.decode(encoded);
  }

  /** The sessions, least recently used first. */
  Collection<Session> all() {
    return Collections.unmodifiableCollection(byLastUsed.values());
  }

  boolean has(SessionId id) {
    return byLastUsed.containsKey(id);
  }

  void add(Session session) {
    if (has(session.id())) {
      throw new IllegalStateException(
          "Session " + session.id() + " is already open. Each session needs a new id.");
    }
    byLastUsed.put(session.id(), session);
    replyBytes += session.replies().bytes();
  }

  /**
   * Records a request of the session's client, and discards the replies that the client no longer
   * needs. Returns null if the session is not open.
   */
  private Session touch(SessionId id, long lowestUnanswered, long timestampMillis) {
    advance(timestampMillis);
    var session = byLastUsed.get(id);
    if (session != null) {
      session.setLastUsed(clock);
      replyBytes -= session.replies().bytes();
      session.replies().discardBelow(lowestUnanswered);
      replyBytes += session.replies().bytes();
    }
    return session;
  }

  private void discardReplyContents(Session session) {
    if (!hasLegacyRules) {
      replyBytes -= session.replies().bytes();
      session.replies().discardContents();
      replyBytes += session.replies().bytes();
    }
  }

  private void expireExcess() {
    if (replyBytes > limits.maxTotalReplyBytes()) {
      for (var session : byLastUsed.values()) {
        discardReplyContents(session);
        if (replyBytes <= limits.maxTotalReplyBytes()) {
          break;
        }
      }
    }
    while (size() > limits.maxSessions() || replyBytes > limits.maxTotalReplyBytes()) {
      remove(leastRecentlyUsed());
    }
  }

  private Session leastRecentlyUsed() {
    return byLastUsed.values().iterator().next();
  }

  private void remove(Session session) {
    byLastUsed.remove(session.id());
    replyBytes -= session.replies().bytes();
  }

  private void requireNotApplying() {
    if (applyingNumber != null) {
      throw new IllegalStateException(
          "Command " + applyingNumber + " is being applied. Call applied() or notApplied() first.");
    }
  }

  /**
   * The decision about a committed command of a session.
   *
   * @param reply the cached reply; empty unless {@code kind} is {@link Kind#ALREADY_APPLIED}
   */
  public record SessionDecision(Kind kind, Bytes reply) {
    static final SessionDecision APPLY = new SessionDecision(Kind.APPLY, Bytes.EMPTY);
    static final SessionDecision REPLY_DISCARDED =
        new SessionDecision(Kind.REPLY_DISCARDED, Bytes.EMPTY);
    static final SessionDecision TOO_FAR_AHEAD =
        new SessionDecision(Kind.TOO_FAR_AHEAD, Bytes.EMPTY);
    static final SessionDecision OUT_OF_ORDER = new SessionDecision(Kind.OUT_OF_ORDER, Bytes.EMPTY);
    static final SessionDecision EXPIRED = new SessionDecision(Kind.EXPIRED, Bytes.EMPTY);

    static SessionDecision alreadyApplied(Bytes reply) {
      return new SessionDecision(Kind.ALREADY_APPLIED, reply);
    }

    /** The possible decisions. Only {@link #APPLY} calls the state machine. */
    public enum Kind {
      /** The command is new: apply it, then call {@link SessionTable#applied}. */
      APPLY,
      /** The command was applied before; send the cached reply. */
      ALREADY_APPLIED,
      /** A late copy of a command whose reply the client no longer needs. */
      REPLY_DISCARDED,
      /**
       * The command is not applied, because the session has too many commands in flight. The client
       * may send the command again when earlier commands have been answered.
       */
      TOO_FAR_AHEAD,
      /**
       * The command is not applied, because its predecessor is not applied yet, and the client has
       * not given the predecessor up. The client may send both again.
       */
      OUT_OF_ORDER,
      /**
       * The session has expired or never existed. The command is not applied now; whether an
       * earlier copy was applied is no longer known.
       */
      EXPIRED
    }
  }

  static final class Session {
    private final SessionId id;
    private final CachedReplies replies;
    private long lastUsed;

    Session(SessionId id, long lastUsed, CachedReplies replies) {
      this.id = id;
      this.lastUsed = lastUsed;
      this.replies = replies;
    }

    SessionId id() {
      return id;
    }

    /** The table's clock at the client's last request, in milliseconds. */
    long lastUsed() {
      return lastUsed;
    }

    CachedReplies replies() {
      return replies;
    }

    void setLastUsed(long now) {
      lastUsed = now;
    }
  }
}
