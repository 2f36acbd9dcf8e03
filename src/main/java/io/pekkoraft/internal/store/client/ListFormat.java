package io.pekkoraft.internal.store.client;

import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.SizeLimit;
import io.pekkoraft.internal.store.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A list of requests between nodes, and the parts of its reply. {@link RequestFormat} has the
 * requests and outcomes.
 *
 * <pre>
 * list := MARK group (position request)...
 * part := MARK (position outcome)...
 * </pre>
 */
final class ListFormat {
  /** Tells a list or part from the messages of a {@link MultipartCall}. */
  private static final int MARK = 1;

  private ListFormat() {}

  /**
   * @param group its number, which is the same in all entries of a list
   */
  record Entry(int group, int position, RequestSender sender, EventRequest<?> request) {}

  /** Answers the requests that can't be sent, and leaves them out. */
  static ByteString writeRequests(
      RequestFormat format,
      int group,
      ListAttempt list,
      Function<EventRequest<?>, RequestSender> senderOf) {
    var out = new RecordOutput().number(MARK).number(group);
    for (var position = 0; position < list.size(); position++) {
      var request = list.request(position);
      try {
        SizeLimit.check(request);
        var entry = new RecordOutput().number(position);
        format.writeRequest(entry, senderOf.apply(request), request);
        out.append(entry);
      } catch (RuntimeException refusal) {
        list.answer(position, null, refusal);
      }
    }
    return out.toByteString();
  }

  /**
   * Reads a whole list, so that a malformed one has no effect.
   *
   * @throws RuntimeException if it is malformed
   */
  static List<Entry> readRequests(RequestFormat format, byte[] list) {
    var in = afterMark(list);
    var group = in.integer();
    var entries = new ArrayList<Entry>();
    var areSmallWrites = true;
    do {
      var position = in.integer();
      var received = format.readRequest(in);
      entries.add(new Entry(group, position, received.sender(), received.request()));
      areSmallWrites &= received.request().workload() == Workload.WRITE;
      if (entries.size() > (areSmallWrites ? CallQueue.MAX_LIST_CALLS : 1)) {
        throw new IllegalArgumentException(
            "A list has one request, or at most " + CallQueue.MAX_LIST_CALLS + " small writes.");
      }
    } while (in.hasMore());
    return entries;
  }

  static RecordOutput newPart() {
    return new RecordOutput().number(MARK);
  }

  static void writeOutcome(
      RequestFormat format,
      RecordOutput part,
      Entry entry,
      @Nullable Object result,
      @Nullable Throwable failure) {
    format.writeOutcome(part.number(entry.position()), entry.request(), result, failure);
  }

  /** Gives the requests their outcomes. A malformed part confirms nothing from its fault on. */
  static void readPart(RequestFormat format, byte[] part, ListAttempt list) {
    try {
      for (var in = afterMark(part); in.hasMore(); ) {
        var position = in.integer();
        format.readOutcome(
            in,
            list.request(position),
            (result, failure) -> list.answer(position, result, failure));
      }
    } catch (RuntimeException e) {
      list.failRest(new OutcomeUnknown("The reply of the leader is malformed: " + e));
    }
  }

  private static RecordInput afterMark(byte[] message) {
    var in = new RecordInput(message);
    if (in.number() != MARK) {
      throw new IllegalArgumentException("The message is no list of the event store.");
    }
    return in;
  }
}
