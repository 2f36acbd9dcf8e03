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

/**
 * Writes and reads snapshots of all entities of a group.
 *
 * <pre>
 *   snapshot := number of groups (4 bytes) number of entities (4) entity*
 *               number of entities set aside (4) aside*
 *   entity   := version (8) writer epoch (8) id state number of events after the state (4) event*
 *   aside    := id reason
 *   id, reason, state, event := size (4) bytes (a text is UTF-8)
 * </pre>
 */
final class EntityTableFormat implements SnapshotFormat<EntityTable> {
  @Override
  public void write(EntityTable table, OutputStream out) throws IOException {
    var data = new DataOutputStream(out);
    data.writeInt(table.groups());
    data.writeInt(table.byId().size());
    for (var entry : table.all().entrySet()) {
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
    data.writeInt(table.setAside().size());
    for (var aside : table.setAside().entrySet()) {
      writeSized(data, aside.getKey().getBytes(StandardCharsets.UTF_8));
      writeSized(data, aside.getValue().getBytes(StandardCharsets.UTF_8));
    }
    data.flush();
  }

  @Override
  public EntityTable read(InputStream in) throws IOException {
    var data = new DataInputStream(in);
    var table = EntityTable.NONE.withGroups(data.readInt());
    for (var left = data.readInt(); left > 0; left--) {
      var version = new EntityVersion(data.readLong(), new WriterEpoch(data.readLong()));
      var id = readText(data);
      var state = readSized(data);
      var events = new ArrayList<byte[]>();
      for (var more = data.readInt(); more > 0; more--) {
        events.add(readSized(data));
      }
      table = table.with(id, StoredEntity.of(version, state, events));
    }
    for (var left = data.readInt(); left > 0; left--) {
      table = table.settingAside(readText(data), readText(data));
    }
    return table;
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
    // A sum, because the entities have no order.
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
