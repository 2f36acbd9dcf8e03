package io.pekkoraft.tool.dashboard;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.pekko.http.javadsl.model.sse.ServerSentEvent;

/**
 * The most recent events of a group with their ids, so that a page that reconnects gets the events
 * that it has missed.
 */
final class EventHistory {
  private final String idPrefix;
  private final int capacity;
  private final Deque<ServerSentEvent> events = new ArrayDeque<>();
  private long lastSequenceNumber;

  /**
   * @param idPrefix the prefix of all event ids; distinguishes them from the ids of an earlier
   *     process
   * @param capacity the maximum number of events that are kept
   */
  EventHistory(String idPrefix, int capacity) {
    this.idPrefix = idPrefix;
    this.capacity = capacity;
  }

  /** Adds an event with the next id. */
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
   * @param events the following events that are still kept
   * @param missed the number of following events that are no longer kept
   */
  record Replay(List<ServerSentEvent> events, long missed) {}

  /** The events after the one with this id; all kept events if the id is empty or unknown. */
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
