package io.pekkoraft.internal.sharding;

import io.pekkoraft.internal.serialization.ManifestSerializer;
import io.pekkoraft.internal.sharding.GroupCommand.Delete;
import io.pekkoraft.internal.sharding.GroupCommand.GetVersion;
import io.pekkoraft.internal.sharding.GroupCommand.InitGroupCount;
import io.pekkoraft.internal.sharding.GroupCommand.ListSetAside;
import io.pekkoraft.internal.sharding.GroupCommand.LoadEntity;
import io.pekkoraft.internal.sharding.GroupCommand.Persist;
import io.pekkoraft.internal.sharding.GroupCommand.Replace;
import io.pekkoraft.internal.sharding.GroupCommand.SetAside;
import io.pekkoraft.internal.sharding.GroupCommand.Write;
import io.pekkoraft.internal.sharding.GroupCommand.WriteBatch;
import io.pekkoraft.internal.sharding.GroupResult.AllSetAside;
import io.pekkoraft.internal.sharding.GroupResult.BatchResults;
import io.pekkoraft.internal.sharding.GroupResult.CurrentVersion;
import io.pekkoraft.internal.sharding.GroupResult.EntityLoaded;
import io.pekkoraft.internal.sharding.GroupResult.Mismatch;
import io.pekkoraft.internal.sharding.GroupResult.Persisted;
import io.pekkoraft.internal.sharding.GroupResult.StoredGroupCount;
import io.pekkoraft.internal.util.PrintableText;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import java.io.IOException;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.actor.ExtendedActorSystem;

/**
 * Serializes the commands and results of entity groups. The format is compact, because every write
 * to an entity is kept in the Raft log, in memory and on disk. The format of a manifest never
 * changes: a record that changes gets a new manifest, and the old manifest stays readable. Below,
 * {@code epoch:8} is a field of 8 bytes, and {@code event*} is any number of events. {@code 0:1}
 * and {@code 1:1} are a tag of one byte with the value 0 or 1.
 *
 * <pre>
 *   persist            := id base epoch:8 events
 *   init-group-count   := groups:4
 *   get-version        := id
 *   load-entity        := id
 *   set-aside          := id base reason
 *   list-set-aside     :=
 *   replace            := id base epoch:8 state events
 *   delete             := id base
 *   write-batch        := count:4 (0:1 persist | 1:1 replace)*
 *   batch-results      := count:4 (0:1 persisted | 1:1 mismatch)*
 *   persisted          := version
 *   mismatch           := version
 *   stored-group-count := groups:4
 *   current-version    := version
 *   entity-loaded      := version state events reason
 *   all-set-aside      := count:4 (id reason)*
 *   version, base      := write-count:8 epoch:8
 *   events             := count:4 event*
 *   id, reason, state, event := size:4 byte* (a text is UTF-8)
 * </pre>
 */
final class GroupCommandSerializer extends ManifestSerializer {
  /** The maximum size in bytes of a {@link WriteBatch} command without its writes. */
  static final int MAX_BATCH_OVERHEAD = 32;

  /** The maximum size in bytes of a write in a batch without its entity id, state and events. */
  private static final int MAX_WRITE_OVERHEAD = 40;

  private static final int MAX_UTF_8_BYTES_PER_CHAR = 3;
  private static final int INITIAL_BUFFER_BYTES = 256;

  private static final Map<Class<?>, String> MANIFESTS =
      Map.ofEntries(
          Map.entry(Persist.class, "persist/1"),
          Map.entry(InitGroupCount.class, "init-group-count/1"),
          Map.entry(GetVersion.class, "get-version/1"),
          Map.entry(LoadEntity.class, "load-entity/1"),
          Map.entry(SetAside.class, "set-aside/1"),
          Map.entry(ListSetAside.class, "list-set-aside/1"),
          Map.entry(Replace.class, "replace/1"),
          Map.entry(Delete.class, "delete/1"),
          Map.entry(WriteBatch.class, "write-batch/1"),
          Map.entry(BatchResults.class, "batch-results/1"),
          Map.entry(Persisted.class, "persisted/1"),
          Map.entry(Mismatch.class, "mismatch/1"),
          Map.entry(StoredGroupCount.class, "stored-group-count/1"),
          Map.entry(CurrentVersion.class, "current-version/1"),
          Map.entry(EntityLoaded.class, "entity-loaded/1"),
          Map.entry(AllSetAside.class, "all-set-aside/1"));

  GroupCommandSerializer(ExtendedActorSystem system) {
    super(system, MANIFESTS);
  }

  /** An upper bound of the number of bytes that a write adds to a batch. */
  static long maxSizeInBatch(Write write) {
    long size = MAX_WRITE_OVERHEAD + MAX_UTF_8_BYTES_PER_CHAR * write.entityId().length();
    for (var event : write.events()) {
      size += Integer.BYTES + event.length;
    }
    return size + (write instanceof Replace replace ? replace.state().length : 0);
  }

  // Serialization.

  @Override
  protected byte[] write(Object object) {
    var out =
        new Output(object instanceof WriteBatch batch ? maxSize(batch) : INITIAL_BUFFER_BYTES);
    write(object, out);
    return out.toArray();
  }

  private static int maxSize(WriteBatch batch) {
    var size = (long) MAX_BATCH_OVERHEAD;
    for (var write : batch.writes()) {
      size += maxSizeInBatch(write);
    }
    return Math.toIntExact(size);
  }

  private static void write(Object object, Output out) {
    if (object instanceof Persist persist) {
      writeText(out, persist.entityId());
      write(out, persist.base());
      out.writeLong(persist.writerEpoch().value());
      writeEvents(out, persist.events());
    } else if (object instanceof InitGroupCount initGroupCount) {
      out.writeInt(initGroupCount.groups());
    } else if (object instanceof GetVersion getVersion) {
      writeText(out, getVersion.entityId());
    } else if (object instanceof LoadEntity loadEntity) {
      writeText(out, loadEntity.entityId());
    } else if (object instanceof SetAside setAside) {
      writeText(out, setAside.entityId());
      write(out, setAside.base());
      writeText(out, setAside.reason());
    } else if (object instanceof Replace replace) {
      writeText(out, replace.entityId());
      write(out, replace.base());
      out.writeLong(replace.writerEpoch().value());
      write(out, replace.state());
      writeEvents(out, replace.events());
    } else if (object instanceof Delete delete) {
      writeText(out, delete.entityId());
      write(out, delete.base());
    } else if (object instanceof WriteBatch batch) {
      out.writeInt(batch.writes().size());
      for (var each : batch.writes()) {
        out.writeBoolean(each instanceof Replace);
        write(each, out);
      }
    } else if (!(object instanceof ListSetAside)) {
      writeResult((GroupResult) object, out);
    }
  }

  private static void writeResult(GroupResult result, Output out) {
    if (result instanceof Persisted persisted) {
      write(out, persisted.current());
    } else if (result instanceof Mismatch mismatch) {
      write(out, mismatch.current());
    } else if (result instanceof BatchResults batch) {
      out.writeInt(batch.results().size());
      for (var each : batch.results()) {
        out.writeBoolean(each instanceof Mismatch);
        writeResult(each, out);
      }
    } else if (result instanceof StoredGroupCount storedGroupCount) {
      out.writeInt(storedGroupCount.groups());
    } else if (result instanceof CurrentVersion currentVersion) {
      write(out, currentVersion.version());
    } else if (result instanceof EntityLoaded entityLoaded) {
      write(out, entityLoaded.current());
      write(out, entityLoaded.state());
      writeEvents(out, entityLoaded.events());
      writeText(out, entityLoaded.setAsideReason());
    } else if (result instanceof AllSetAside all) {
      out.writeInt(all.reasons().size());
      for (var entry : all.reasons().entrySet()) {
        writeText(out, entry.getKey());
        writeText(out, entry.getValue());
      }
    }
  }

  private static void writeEvents(Output out, List<byte[]> events) {
    out.writeInt(events.size());
    for (var event : events) {
      write(out, event);
    }
  }

  private static void writeText(Output out, String text) {
    write(out, text.getBytes(StandardCharsets.UTF_8));
  }

  private static void write(Output out, EntityVersion version) {
    out.writeLong(version.number());
    out.writeLong(version.writerEpoch().value());
  }

  private static void write(Output out, byte[] bytes) {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  /** A buffer that grows. A {@code DataOutputStream} would write each int byte by byte. */
  private static final class Output {
    private ByteBuffer buffer;

    private Output(int capacity) {
      buffer = ByteBuffer.allocate(capacity);
    }

    private void writeBoolean(boolean value) {
      reserve(1).put((byte) (value ? 1 : 0));
    }

    private void writeInt(int value) {
      reserve(Integer.BYTES).putInt(value);
    }

    private void writeLong(long value) {
      reserve(Long.BYTES).putLong(value);
    }

    private void write(byte[] bytes) {
      reserve(bytes.length).put(bytes);
    }

    private ByteBuffer reserve(int bytes) {
      if (buffer.remaining() < bytes) {
        buffer = ByteBuffer.allocate(2 * buffer.capacity() + bytes).put(buffer.flip());
      }
      return buffer;
    }

    private byte[] toArray() {
      return Arrays.copyOf(buffer.array(), buffer.position());
    }
  }

  // Deserialization.

  @Override
  protected Object read(byte[] bytes, String manifest) throws IOException {
    var in = ByteBuffer.wrap(bytes);
    var object = read(in, manifest);
    if (in.hasRemaining()) {
      throw new IOException(in.remaining() + " unexpected bytes follow the last field.");
    }
    return object;
  }

  private static Object read(ByteBuffer in, String manifest) throws IOException {
    return switch (manifest) {
      case "persist/1" -> readPersist(in);
      case "init-group-count/1" -> new InitGroupCount(in.getInt());
      case "get-version/1" -> new GetVersion(readText(in));
      case "load-entity/1" -> new LoadEntity(readText(in));
      case "persisted/1" -> new Persisted(readVersion(in));
      case "mismatch/1" -> new Mismatch(readVersion(in));
      case "stored-group-count/1" -> new StoredGroupCount(in.getInt());
      case "current-version/1" -> new CurrentVersion(readVersion(in));
      case "entity-loaded/1" ->
          new EntityLoaded(readVersion(in), readBytes(in), readEvents(in), readText(in));
      case "set-aside/1" -> new SetAside(readText(in), readVersion(in), readText(in));
      case "list-set-aside/1" -> new ListSetAside();
      case "replace/1" -> readReplace(in);
      case "write-batch/1" -> new WriteBatch(readWrites(in));
      case "batch-results/1" -> new BatchResults(readResults(in));
      case "delete/1" -> new Delete(readText(in), readVersion(in));
      case "all-set-aside/1" -> new AllSetAside(readReasons(in));
      default ->
          throw new NotSerializableException(
              "Unknown manifest \""
                  + PrintableText.line(manifest)
                  + "\". If a newer version of Pekko Raft wrote it, run this node with that"
                  + " version.");
    };
  }

  private static Persist readPersist(ByteBuffer in) throws IOException {
    return new Persist(readText(in), readVersion(in), readEpoch(in), readEvents(in));
  }

  private static Replace readReplace(ByteBuffer in) throws IOException {
    return new Replace(readText(in), readVersion(in), readEpoch(in), readBytes(in), readEvents(in));
  }

  private static List<Write> readWrites(ByteBuffer in) throws IOException {
    var writes = new ArrayList<Write>();
    for (var left = in.getInt(); left > 0; left--) {
      writes.add(readBoolean(in) ? readReplace(in) : readPersist(in));
    }
    return writes;
  }

  private static List<GroupResult> readResults(ByteBuffer in) throws IOException {
    var results = new ArrayList<GroupResult>();
    for (var left = in.getInt(); left > 0; left--) {
      results.add(readBoolean(in) ? new Mismatch(readVersion(in)) : new Persisted(readVersion(in)));
    }
    return results;
  }

  private static boolean readBoolean(ByteBuffer in) throws IOException {
    var value = in.get();
    if (value != 0 && value != 1) {
      throw new IOException(
          "The tag of an element of a batch must be 0 or 1, but is " + value + ".");
    }
    return value == 1;
  }

  private static List<byte[]> readEvents(ByteBuffer in) throws IOException {
    var count = in.getInt();
    if (count == 0) {
      return List.of();
    }
    var events = new ArrayList<byte[]>();
    for (var left = count; left > 0; left--) {
      events.add(readBytes(in));
    }
    return events;
  }

  private static SortedMap<String, String> readReasons(ByteBuffer in) throws IOException {
    var reasons = new TreeMap<String, String>();
    for (var left = in.getInt(); left > 0; left--) {
      reasons.put(readText(in), readText(in));
    }
    return reasons;
  }

  private static String readText(ByteBuffer in) throws IOException {
    return new String(readBytes(in), StandardCharsets.UTF_8);
  }

  private static EntityVersion readVersion(ByteBuffer in) {
    return new EntityVersion(in.getLong(), readEpoch(in));
  }

  private static WriterEpoch readEpoch(ByteBuffer in) {
    return new WriterEpoch(in.getLong());
  }

  private static byte[] readBytes(ByteBuffer in) throws IOException {
    var size = in.getInt();
    if (size < 0 || size > in.remaining()) {
      throw new IOException(
          "A field should have " + size + " bytes, but " + in.remaining() + " bytes remain.");
    }
    var bytes = new byte[size];
    in.get(bytes);
    return bytes;
  }
}
