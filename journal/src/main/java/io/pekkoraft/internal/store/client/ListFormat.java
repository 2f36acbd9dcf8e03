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
 * The wire format of a list of event store requests that one node sends to another, and of the
 * reply. The reply may consist of several <em>parts</em>, each with the outcomes of some of the
 * requests, which are identified by their position in the list. {@link RequestFormat} defines the
 * format of the individual requests and outcomes.
 *
 * <pre>
 * list := MARK group (position request)...
 * part := MARK (position outcome)...
 * </pre>
 */
final class ListFormat {
  /**
   * The first byte of a list and of a part of a reply. {@link MultipartCall}, which splits a large
   * message, starts its own messages with a different byte.
   */
  private static final int MARK = 1;

  private ListFormat() {}

  /**
   * One request of a received list, with its position in the sender's list.
   *
   * @param group the number of the event group (the Raft group that stores the requested data),
   *     which is the same for all entries of a list
   */
  record Entry(int group, int position, RequestSender sender, EventRequest<?> request) {}

  /**
   * Encodes the requests of a list. A request that cannot be sent, for example because it is too
   * large, is failed immediately and left out of the result.
   */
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
   * Decodes all requests of a list. The whole list is decoded before any request is executed, so
   * that a malformed list has no effect.
   *
   * @throws RuntimeException if the list is malformed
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

  /**
   * Decodes one part of a reply, and passes each outcome to its request in {@code list}. If the
   * part is malformed, all requests that have no outcome by that point get the outcome {@code
   * OutcomeUnknown}.
   */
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
      throw new IllegalArgumentException("The message is not a list of event store requests.");
    }
    return in;
  }
}
