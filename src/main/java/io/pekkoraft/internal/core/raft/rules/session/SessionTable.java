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
 * The open client sessions of a group, which prevent a command from being applied twice (thesis
 * §6.3). For example, a client retries a command because the leader failed before replying, so the
 * log contains the command twice. The table recognizes the second copy by its session and sequence
 * number, and returns the reply that was cached when the first copy was applied.
 *
 * <p>The table is replicated state, and is stored in the same snapshot as the state machine's
 * state. All peers apply the same entries in the same order, so they expire the same sessions at
 * the same log index. This class is not thread-safe.
 *
 * <p><b>Time.</b> The timestamps that are passed to this class measure the elapsed time during
 * which the group had a leader, and are derived from the entry timestamps in the log. The table's
 * clock is the highest timestamp so far, so it never decreases.
 *
 * <p><b>Order.</b> The commands of a session are applied in the order of their sequence numbers. A
 * sequence number is skipped only if the client has abandoned that command by sending a higher
 * {@link SerialNumber#lowestUnanswered}. The skipped command is then never applied.
 *
 * <p><b>Expiry.</b> A session expires when its client has sent nothing for {@link
 * SessionLimits#expireAfter}. If there are too many sessions or cached replies, the least recently
 * used sessions expire. In practice, session ids are not reused, so later commands of an expired
 * session are rejected as expired.
 *
 * <p>The size of a reply depends on the serializers, which may change between two replays of the
 * log. That size must not decide whether a session expires, because the session's later commands
 * would then be applied in one replay and rejected in the other. If the cached replies exceed their
 * total size limit, the table therefore first discards the contents of replies. A reply without
 * content counts only with a fixed overhead, so the size limit causes sessions to expire only if
 * there are too many replies. For an exception to this rule, see {@link #setLegacyRules}.
 */
public final class SessionTable {
  /**
   * The placeholder limits of a new table. The leader's limits replace them when the first session
   * is opened.
   */
  private static final SessionLimits INITIAL_LIMITS = new SessionLimits(1, 1, 1, 1);

  /** The sessions, least recently used first: each {@code get} moves a session to the end. */
  private final Map<SessionId, Session> byLastUsed = new LinkedHashMap<>(16, 0.75f, true);

  private SessionLimits limits;
  private long clock;
  private long replyBytes;
  private boolean hasLegacyRules;

  /**
   * The command that is being applied because {@link #decide} returned {@code APPLY} for it, or
   * null if no command is being applied.
   */
  private SerialNumber applyingNumber;

  private Session applyingSession;

  public SessionTable() {
    this(0, INITIAL_LIMITS);
  }

  SessionTable(long clock, SessionLimits limits) {
    this.clock = clock;
    this.limits = limits;
  }

  /**
   * Returns the table's clock, which is the highest timestamp that has been passed to this table,
   * in milliseconds.
   */
  public long clock() {
    return clock;
  }

  public SessionLimits limits() {
    return limits;
  }

  /**
   * Sets whether the rules of release 0.3.0 of this library apply. They apply to the log entries
   * that a leader of release 0.3.0 accepted, so that a replay gives their original outcome. Under
   * those rules, sessions expire as soon as the cached replies exceed the size limit, and the
   * contents of the replies are not discarded first.
   */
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
   * opened, and the unused session eventually expires.
   *
   * @param limits the leader's limits, which apply to all sessions from now on
   * @param timestampMillis the time of the log entry
   */
  public void open(SessionId id, SessionLimits limits, long timestampMillis) {
    this.limits = limits;
    advance(timestampMillis);
    add(new Session(id, clock, new CachedReplies(1)));
    expireExcess();
  }

  /**
   * Decides whether a committed command must be applied to the state machine, is a duplicate, or
   * must be rejected. If the decision is {@link SessionDecision.Kind#APPLY}, the next call must be
   * {@link #applied} or {@link #notApplied}.
   *
   * @param timestampMillis the time of the log entry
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
          // This session exceeds the limit by itself, so discarding the replies of other sessions
          // would not free enough memory.
          applyingSession);
    }
    if (applyingSession.replies().bytes() > limits.maxTotalReplyBytes()) {
      // This session alone still exceeds the limit. Remove it now: expireExcess() would first
      // expire all other sessions, and then this one as well.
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

  /** Encodes the table for a snapshot (Raft paper §7). */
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
   * Records activity of the session's client, and discards the cached replies that the client no
   * longer needs. Returns the session, or null if the session is not open.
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
   * The result of {@link SessionTable#decide}, which specifies how to handle a committed command of
   * a session.
   *
   * @param reply the cached reply if {@code kind} is {@link Kind#ALREADY_APPLIED}, and otherwise
   *     empty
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

    /**
     * The possible decisions about a command. The command is passed to the state machine only for
     * {@link #APPLY}.
     */
    public enum Kind {
      /**
       * The command is new. The caller must apply it and then call {@link SessionTable#applied}, or
       * call {@link SessionTable#notApplied} if the command cannot be applied.
       */
      APPLY,
      /**
       * The command has been applied before. The caller must return the cached reply instead of
       * applying the command again. The reply is empty if the table has discarded its contents to
       * save memory, in which case the client receives an error instead of the result.
       */
      ALREADY_APPLIED,
      /**
       * The command is not applied, because it is a late copy. The client has reported through
       * {@link SerialNumber#lowestUnanswered} that it no longer waits for this command, so the
       * table keeps no reply for it.
       */
      REPLY_DISCARDED,
      /**
       * The command is not applied, because the session has too many commands in flight. The client
       * may send the command again when earlier commands have been answered.
       */
      TOO_FAR_AHEAD,
      /**
       * The command is not applied, because the preceding command of the session has neither been
       * applied nor been abandoned by the client. The client may send both commands again.
       */
      OUT_OF_ORDER,
      /**
       * The session has expired, was closed or never existed. The command is not applied now;
       * whether an earlier copy was applied is no longer known.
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

    /** Returns the time of the client's last request, in milliseconds on the table's clock. */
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
