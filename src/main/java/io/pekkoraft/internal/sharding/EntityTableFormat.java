package io.pekkoraft.internal.sharding;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import scala.collection.immutable.HashMap;

/**
 * Writes and reads snapshots of all entities of a group. Below, {@code size:4} is a field of 4
 * bytes, and {@code event*} is any number of events. An id and a reason are UTF-8 text.
 *
 * <pre>
 *   snapshot  := group-count:4 entity-count:4 entity* set-aside-count:4 set-aside*
 *   entity    := write-count:8 writer-epoch:8 id state event-count:4 event*
 *   set-aside := id reason
 *   id, reason, state, event := size:4 byte*
 * </pre>
 */
final class EntityTableFormat implements SnapshotFormat<EntityTable> {
  @Override
  public void write(EntityTable table, OutputStream out) throws IOException {
    var data = new DataOutputStream(out);
    data.writeInt(table.groups());
    var entities = table.all();
    data.writeInt(entities.size());
    for (var entry : entities.entrySet()) {
      data.writeLong(entry.getValue().version().number());
      data.writeLong(entry.getValue().version().writerEpoch().value());
      writeSized(data, entry.getKey().getBytes(StandardCharsets.UTF_8));
      writeSized(data, entry.getValue().state());
      var events = entry.getValue().events();
      data.writeInt(events.size());
      for (var event : events) {
        writeSized(data, event);
      }
    }
    data.writeInt(table.setAsideReasons().size());
    for (var setAside : table.setAsideReasons().entrySet()) {
      writeSized(data, setAside.getKey().getBytes(StandardCharsets.UTF_8));
      writeSized(data, setAside.getValue().getBytes(StandardCharsets.UTF_8));
    }
    data.flush();
  }

  @Override
  public EntityTable read(InputStream in) throws IOException {
    var data = new DataInputStream(in);
    var groups = data.readInt();
    var entities = new HashMap<String, StoredEntity>();
    for (var left = data.readInt(); left > 0; left--) {
      var version = new EntityVersion(data.readLong(), new WriterEpoch(data.readLong()));
      var id = readText(data);
      var state = readSized(data);
      var events = new ArrayList<byte[]>();
      for (var eventsLeft = data.readInt(); eventsLeft > 0; eventsLeft--) {
        events.add(readSized(data));
      }
      entities = entities.updated(id, StoredEntity.of(version, state, events));
    }
    var setAsideReasons = new TreeMap<String, String>();
    for (var left = data.readInt(); left > 0; left--) {
      setAsideReasons.put(readText(data), readText(data));
    }
    return new EntityTable(groups, entities, setAsideReasons);
  }

  @Override
  public EntityTable freeze(EntityTable table) {
    return table.freeze();
  }

  /**
   * A digest of the ids and versions of all entities. It also covers their states and events if
   * these have at most {@code maxSize} bytes in total.
   */
  @Override
  public OptionalLong digest(EntityTable table, long maxSize) {
    var size = 0L;
    for (var entity : table.all().values()) {
      size += entity.size();
    }
    // The hashes are summed, so that the digest does not depend on the order of iteration.
    var digest = (long) table.groups();
    for (var entry : table.all().entrySet()) {
      var entity = entry.getValue();
      var content = size <= maxSize ? entity.contentHash() : 0;
      digest += 31L * Objects.hash(entry.getKey(), entity.version()) * (2L * content + 1);
    }
    return OptionalLong.of(digest);
  }

  private static String readText(DataInputStream data) throws IOException {
    return new String(readSized(data), StandardCharsets.UTF_8);
  }

  private static void writeSized(DataOutputStream data, byte[] bytes) throws IOException {
    data.writeInt(bytes.length);
    data.write(bytes);
  }

  private static byte[] readSized(DataInputStream data) throws IOException {
    var size = data.readInt();
    var bytes = size < 0 ? new byte[0] : data.readNBytes(size);
    if (bytes.length != size) {
      throw new IOException(
          "The snapshot is incomplete or damaged: a field has "
              + bytes.length
              + " bytes instead of "
              + size
              + ".");
    }
    return bytes;
  }
}
