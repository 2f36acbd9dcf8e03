package io.pekkoraft.internal.core.raft.rules.session;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonFormat.Shape;
import io.pekkoraft.internal.core.common.settings.SessionLimits;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.CborFormat;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable.Session;
import io.pekkoraft.protocol.SessionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Encodes and decodes the {@link SessionTable} of client sessions for a snapshot. The same CBOR
 * format is used on disk and between nodes. Times are in milliseconds. The records are written as
 * arrays without field names, so that even the largest possible table stays below the 2 GiB limit
 * of a Java byte array.
 */
final class SessionTableFormat {
  private static final CborFormat<Table> FORMAT = new CborFormat<>("session table", 3, Table.class);

  /**
   * The stored form of the session table. The sessions are listed with the least recently used
   * session first.
   */
  @JsonFormat(shape = Shape.ARRAY)
  private record Table(long clock, StoredLimits limits, List<Row> sessions) {}

  /**
   * The stored form of one session.
   *
   * @param lowestUnanswered the lowest sequence number for which the client may still need a reply
   * @param replies the cached replies to the commands with consecutive sequence numbers, starting
   *     at {@code lowestUnanswered}
   */
  @JsonFormat(shape = Shape.ARRAY)
  private record Row(long id, long lastUsed, long lowestUnanswered, List<ByteBuffer> replies) {}

  private SessionTableFormat() {}

  static Bytes encode(SessionTable table) {
    var rows = new ArrayList<Row>();
    table.all().forEach(session -> rows.add(row(session)));
    return Bytes.wrap(
        FORMAT.encode(new Table(table.clock(), StoredLimits.of(table.limits()), rows)));
  }

  private static Row row(Session session) {
    var cached = session.replies();
    var replies = new ArrayList<ByteBuffer>();
    for (var sequence = cached.lowest(); sequence <= cached.highest(); sequence++) {
      replies.add(cached.reply(sequence).buffer());
    }
    return new Row(session.id().value(), session.lastUsed(), cached.lowest(), replies);
  }

  static SessionTable decode(Bytes encoded) {
    var table = FORMAT.decode(encoded.array(), encoded.offset(), encoded.size());
    var clock = table.clock();
    check(clock >= 0, "has a negative clock: %s", clock);
    var limits = table.limits().validated(FORMAT::malformed);
    var sessions = new SessionTable(clock, limits);
    var count = table.sessions().size();
    check(
        count <= limits.maxSessions(),
        "has an invalid number of sessions: %s (the limit is %s)",
        count,
        limits.maxSessions());
    var lastUsed = 0L;
    for (var row : table.sessions()) {
      var session = session(row);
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
    return sessions;
  }

  private static Session session(Row row) {
    var lowest = row.lowestUnanswered();
    check(
        lowest >= 1 && lowest < Long.MAX_VALUE,
        "has an invalid lowest unanswered sequence number: %s",
        lowest);
    var count = row.replies().size();
    check(
        count <= SessionLimits.MAX_IN_FLIGHT && count <= Long.MAX_VALUE - lowest,
        "has too many replies in one session (the first has sequence number %s): %s",
        lowest,
        count);
    var replies = new CachedReplies(lowest);
    row.replies().forEach(reply -> replies.add(Bytes.wrap(reply.array())));
    return new Session(SessionId.of(row.id()), row.lastUsed(), replies);
  }

  private static void check(boolean isValid, String problem, Object... values) {
    if (!isValid) {
      throw FORMAT.malformed(String.format(Locale.ROOT, problem, values));
    }
  }
}
