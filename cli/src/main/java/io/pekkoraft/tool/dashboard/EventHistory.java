package io.pekkoraft.tool.dashboard;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;

/**
 * Keeps the most recent Raft events of a group, such as role changes, as server-sent events with
 * consecutive ids. When a dashboard page reconnects, the browser sends the id of the last event
 * that it received, and {@link GroupObserver} replays the later events from this history.
 */
final class EventHistory {
  private final String idPrefix;
  private final int capacity;
  private final Deque<ServerSentEvent> events = new ArrayDeque<>();
  private long lastSequenceNumber;

  /**
   * Creates an empty history.
   *
   * @param idPrefix the prefix of all event ids, which distinguishes them from the ids that an
   *     earlier process has issued
   * @param capacity the maximum number of events that are kept
   */
  EventHistory(String idPrefix, int capacity) {
    this.idPrefix = idPrefix;
    this.capacity = capacity;
  }

  /**
   * Adds an event with the given data and the next id, and returns that event. If the history is
   * full, the oldest event is dropped.
   */
  ServerSentEvent add(String data) {
    lastSequenceNumber++;
    var event =
        ServerSentEvent.create(
            data,
            Optional.of("event"),
            Optional.of(idPrefix + "-" + lastSequenceNumber),
            OptionalInt.empty());
    events.addLast(event);
    if (events.size() > capacity) {
      events.removeFirst();
    }
    return event;
  }

  /**
   * The events that follow the last event that a page has received.
   *
   * @param events the later events that are still in the history
   * @param missed the number of later events that have already been dropped from the history
   */
  record Replay(List<ServerSentEvent> events, long missed) {}

  /**
   * Returns the events that follow the event with the given id. If the id is empty or was not
   * issued by this history, all kept events are returned.
   */
  Replay since(Optional<String> id) {
    var lastSeen =
        id.filter(known -> known.startsWith(idPrefix + "-"))
            .flatMap(this::sequenceNumberOf)
            .filter(number -> number >= 0 && number <= lastSequenceNumber);
    var all = List.copyOf(events);
    if (lastSeen.isEmpty()) {
      return new Replay(all, 0);
    }
    var unseen = lastSequenceNumber - lastSeen.get();
    var kept = (int) Math.min(unseen, all.size());
    return new Replay(all.subList(all.size() - kept, all.size()), unseen - kept);
  }

  private Optional<Long> sequenceNumberOf(String id) {
    try {
      return Optional.of(Long.parseLong(id.substring(idPrefix.length() + 1)));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }
}
