package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.admin.StoredEvent;
import io.pekkoraft.internal.eventstore.EventPage;
import io.pekkoraft.internal.eventstore.EventRecord;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.pekko.util.ByteString;

public record StoredEventValue(
    long sequenceNr,
    long offset,
    Instant timestamp,
    int serializerId,
    String manifest,
    String adapterManifest,
    ByteString bytes,
    Set<String> tags)
    implements StoredEvent {

  public static List<StoredEvent> allOf(EventPage page) {
    return IntStream.range(0, page.events().size())
        .mapToObj(index -> of(page.events().get(index), page.offsets().get(index)))
        .toList();
  }

  private static StoredEvent of(EventRecord event, long offset) {
    var payload = event.payload();
    return new StoredEventValue(
        event.sequenceNr(),
        offset,
        Instant.ofEpochMilli(event.timestamp()),
        payload.serializerId(),
        payload.manifest(),
        event.adapterManifest(),
        ByteString.fromByteBuffer(payload.bytes().buffer()),
        event.tags());
  }
}
