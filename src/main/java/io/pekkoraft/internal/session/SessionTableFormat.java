package io.pekkoraft.internal.session;

import io.pekkoraft.Bytes;
import io.pekkoraft.SessionId;
import io.pekkoraft.SessionLimits;
import io.pekkoraft.internal.session.SessionTable.Session;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Locale;

/**
 * The binary format of the session table in a snapshot, on disk and on the wire. Every change of
 * the format needs a new format version. Below, {@code clock:8} is a field of 8 bytes, and {@code
 * session*} is any number of sessions. Times are in milliseconds. The least recently used session
 * comes first. Replies are ordered by sequence number, and a reply's offset is its sequence number
 * minus {@code lowest-unanswered}.
 *
 * <pre>
 *   table    version:1 clock:8 limits session-count:4 session*
 *   limits   expire-after:8 max-sessions:4 max-total-reply-size:8 max-in-flight:4
 *   session  id:8 last-used:8 lowest-unanswered:8 reply-count:4 reply*
 *   reply    offset:4 size:4 byte*
 * </pre>
 */
final class SessionTableFormat {
  private static final byte VERSION = 1;
  private static final int HEADER_BYTES = 1 + 8 + (8 + 4 + 8 + 4) + 4;
  private static final int SESSION_HEADER_BYTES = 8 + 8 + 8 + 4;
  private static final int REPLY_HEADER_BYTES = 4 + 4;

  private SessionTableFormat() {}

  static Bytes encode(SessionTable sessions) {
    var size = (long) HEADER_BYTES;
    for (var session : sessions.all()) {
      var replies = session.replies();
      size += SESSION_HEADER_BYTES + replies.bytes();
      // bytes() includes each reply's overhead in memory; replace it by the encoded overhead.
      size -= replies.count() * (long) (CachedReplies.OVERHEAD_BYTES - REPLY_HEADER_BYTES);
    }
    var out = ByteBuffer.allocate(Math.toIntExact(size));
    var limits = sessions.limits();
    out.put(VERSION).putLong(sessions.clock());
    out.putLong(limits.expireAfterMillis()).putInt(limits.maxSessions());
    out.putLong(limits.maxTotalReplyBytes()).putInt(limits.maxInFlight());
    out.putInt(sessions.size());
    for (var session : sessions.all()) {
      write(session, out);
    }
    return Bytes.wrap(out.array());
  }

  private static void write(Session session, ByteBuffer out) {
    var replies = session.replies();
    out.putLong(session.id().value()).putLong(session.lastUsed());
    out.putLong(replies.lowest()).putInt(replies.count());
    for (var sequence = replies.lowest(); sequence <= replies.highest(); sequence++) {
      var reply = replies.reply(sequence);
      if (reply != null) {
        out.putInt((int) (sequence - replies.lowest())).putInt(reply.size()).put(reply.buffer());
      }
    }
  }

  static SessionTable decode(Bytes encoded) {
    try {
      return read(encoded.buffer());
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException(
          "The session table is truncated or damaged: it has only " + encoded.size() + " bytes.",
          e);
    }
  }

  private static SessionTable read(ByteBuffer in) {
    var version = in.get();
    check(
        version == VERSION,
        "has the format version %s, but this peer supports only %s. If a newer version of Pekko"
            + " Raft wrote it, run this peer with that version",
        version,
        VERSION);
    var clock = in.getLong();
    check(clock >= 0, "has a negative clock: %s", clock);
    var limits = SessionLimitsFormat.read(in, SessionTableFormat::malformed);
    var sessions = new SessionTable(clock, limits);
    var count = in.getInt();
    check(
        count >= 0 && count <= limits.maxSessions(),
        "has an invalid number of sessions: %s (the limit is %s)",
        count,
        limits.maxSessions());
    var lastUsed = 0L;
    for (var i = 0; i < count; i++) {
      var session = readSession(in);
      check(!sessions.has(session.id()), "contains session %s twice", session.id());
      check(
          session.lastUsed() >= lastUsed && session.lastUsed() <= clock,
          "has session %s out of order: it was last used at %s ms, the previous session at %s ms,"
              + " and the table's clock is at %s ms",
          session.id(),
          session.lastUsed(),
          lastUsed,
          clock);
      lastUsed = session.lastUsed();
      sessions.add(session);
    }
    check(
        sessions.replyBytes() <= limits.maxTotalReplyBytes(),
        "has %s bytes of replies, more than its limit of %s",
        sessions.replyBytes(),
        limits.maxTotalReplyBytes());
    check(!in.hasRemaining(), "is followed by %s unexpected bytes", in.remaining());
    return sessions;
  }

  private static Session readSession(ByteBuffer in) {
    var id = SessionId.of(in.getLong());
    var lastUsed = in.getLong();
    var lowest = in.getLong();
    check(
        lowest >= 1 && lowest < Long.MAX_VALUE,
        "has an invalid lowest unanswered sequence number: %s",
        lowest);
    var replies = new CachedReplies(lowest);
    var count = in.getInt();
    check(count >= 0, "has an invalid number of replies: %s", count);
    var minOffset = 0;
    for (var i = 0; i < count; i++) {
      var offset = in.getInt();
      check(
          offset >= minOffset && offset < SessionLimits.MAX_IN_FLIGHT,
          "has a reply at an invalid offset: %s",
          offset);
      check(
          lowest < Long.MAX_VALUE - offset,
          "has a reply whose sequence number overflows at offset %s",
          offset);
      replies.put(lowest + offset, readReply(in));
      minOffset = offset + 1;
    }
    return new Session(id, lastUsed, replies);
  }

  private static Bytes readReply(ByteBuffer in) {
    var size = in.getInt();
    check(
        size >= 0 && size <= in.remaining(), "has a reply with an invalid size in bytes: %s", size);
    var reply = new byte[size];
    in.get(reply);
    return Bytes.wrap(reply);
  }

  private static void check(boolean isValid, String problem, Object... values) {
    if (!isValid) {
      throw malformed(String.format(Locale.ROOT, problem, values));
    }
  }

  private static IllegalArgumentException malformed(String problem) {
    return new IllegalArgumentException("The session table " + problem + ".");
  }
}
