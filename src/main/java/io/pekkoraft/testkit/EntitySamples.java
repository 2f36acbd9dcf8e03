package io.pekkoraft.testkit;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.sharding.RaftEntity;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.apache.pekko.persistence.typed.EventAdapter;
import org.apache.pekko.serialization.Serialization;
import scala.jdk.javaapi.CollectionConverters;

/** The forms in which {@link Evolution} records the events and states of an entity. */
record EntitySamples<Event, State>(RaftEntity<?, Event, State> entity)
    implements Evolution.Inputs<Event, State> {
  @Override
  public State apply(State state, Event event) {
    return entity.eventHandler().apply(state, event);
  }

  /** Writes the length of the adapter's manifest, the manifest, and the adapted event. */
  @Override
  public Bytes write(PekkoCommandCodec codec, Event event) {
    var manifest = entity.eventAdapter().manifest(event).getBytes(StandardCharsets.UTF_8);
    var payload = codec.encode(entity.eventAdapter().toJournal(event));
    var content = ByteBuffer.allocate(Integer.BYTES + manifest.length + payload.size());
    return Bytes.wrap(content.putInt(manifest.length).put(manifest).put(payload.buffer()).array());
  }

  @Override
  public List<Event> read(PekkoCommandCodec codec, Bytes content) {
    var buffer = content.buffer();
    var manifest = new byte[Objects.checkIndex(buffer.getInt(), content.size())];
    var payload = new byte[buffer.get(manifest).remaining()];
    buffer.get(payload);
    @SuppressWarnings("unchecked") // A class that the adapter does not accept is reported.
    var adapter = (EventAdapter<Event, Object>) entity.eventAdapter();
    return CollectionConverters.asJava(
        adapter
            .fromJournal(
                codec.decode(Bytes.wrap(payload)), new String(manifest, StandardCharsets.UTF_8))
            .events());
  }

  /** A null state is an empty file. */
  static <State> SnapshotFormat<State> states(
      RaftEntity<?, ?, State> entity, Serialization serialization) {
    var stored = SnapshotFormat.serialized(serialization);
    return new SnapshotFormat<>() {
      @Override
      public void write(State state, OutputStream out) throws IOException {
        if (state != null) {
          stored.write(entity.snapshotAdapter().toJournal(state), out);
        }
      }

      @Override
      public State read(InputStream in) throws IOException {
        var bytes = in.readAllBytes();
        return bytes.length == 0
            ? null
            : entity.snapshotAdapter().fromJournal(stored.read(new ByteArrayInputStream(bytes)));
      }
    };
  }
}
