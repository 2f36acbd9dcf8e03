package io.pekkoraft.tool.demo;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandContext;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.Effect;
import io.pekkoraft.Query;
import io.pekkoraft.QueryHandler;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.tool.demo.KeyValue.Versioned;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.OptionalLong;
import org.apache.pekko.serialization.Serialization;
import org.pcollections.TreePMap;

/**
 * A key-value store. The version of a key is the log index of its last write, so a version is never
 * used twice, even if a key is removed and created again.
 */
public final class KeyValue extends StateMachine<TreePMap<String, KeyValue.Versioned>> {

  /** A command that changes a key. */
  public sealed interface Write extends Command<Result>, CborSerializable {
    String key();
  }

  /**
   * Creates or replaces a key, if all {@code conditions} hold.
   *
   * @param value must not be modified afterwards
   */
  public record Put(String key, byte[] value, List<VersionCondition> conditions) implements Write {
    public Put {
      conditions = List.copyOf(conditions);
    }
  }

  /** Removes an existing key, if all {@code conditions} hold. */
  public record Remove(String key, List<VersionCondition> conditions) implements Write {
    public Remove {
      conditions = List.copyOf(conditions);
    }
  }

  /** Reads a key. */
  public record Get(String key) implements Query<Result>, CborSerializable {}

  /**
   * A write with an idempotency key; see {@link IdempotentKeyValue}.
   *
   * @param fingerprint the hash of {@code command}; used to detect a different request with the
   *     same idempotency key
   */
  public record IdempotentWrite(
      String idempotencyKey,
      String fingerprint,
      @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
          @JsonSubTypes({
            @JsonSubTypes.Type(value = Put.class, name = "put"),
            @JsonSubTypes.Type(value = Remove.class, name = "remove")
          })
          Write command)
      implements Write {
    @Override
    public String key() {
      return command.key();
    }
  }

  /** The result of a command or query. */
  public sealed interface Result extends CborSerializable {}

  /** The key was created. */
  public record Created(long version) implements Result {}

  /** The key has a new value. */
  public record Replaced(long version) implements Result {}

  /** The key was removed. */
  public record Removed() implements Result {}

  /** The key exists. The receiver must not modify the array {@code value}. */
  public record Found(byte[] value, long version) implements Result {}

  /** The key does not exist. Nothing was changed. */
  public record Missing() implements Result {}

  /**
   * A condition does not hold. Nothing was changed.
   *
   * @param version the version of the key; empty when the key does not exist
   */
  public record PreconditionFailed(OptionalLong version) implements Result {}

  /** The idempotency key was used for another request. Nothing was changed. */
  public record KeyReused() implements Result {}

  /** A value and its version, which is the log index of its write. */
  public record Versioned(byte[] value, long version) {}

  @Override
  public TreePMap<String, Versioned> emptyState() {
    return TreePMap.empty();
  }

  @Override
  public CommandHandler<TreePMap<String, Versioned>> commandHandler() {
    return newCommandHandlerBuilder()
        .onCommand(Put.class, this::put)
        .onCommand(Remove.class, this::remove)
        .build();
  }

  @Override
  public QueryHandler<TreePMap<String, Versioned>> queryHandler() {
    return newQueryHandlerBuilder().onQuery(Get.class, KeyValue::get).build();
  }

  Effect<Result, TreePMap<String, Versioned>> put(
      CommandContext context, TreePMap<String, Versioned> state, Put put) {
    var version = versionOf(state, put.key());
    if (!VersionCondition.allHold(put.conditions(), version)) {
      return Effect().reply(new PreconditionFailed(version));
    }
    var newVersion = context.index().value();
    return Effect()
        .persist(state.plus(put.key(), new Versioned(put.value(), newVersion)))
        .thenReply(version.isEmpty() ? new Created(newVersion) : new Replaced(newVersion));
  }

  Effect<Result, TreePMap<String, Versioned>> remove(
      CommandContext context, TreePMap<String, Versioned> state, Remove remove) {
    var version = versionOf(state, remove.key());
    if (version.isEmpty()) {
      return Effect().reply(new Missing());
    }
    if (!VersionCondition.allHold(remove.conditions(), version)) {
      return Effect().reply(new PreconditionFailed(version));
    }
    return Effect().persist(state.minus(remove.key())).thenReply(new Removed());
  }

  static Result get(TreePMap<String, Versioned> state, Get get) {
    var versioned = state.get(get.key());
    return versioned == null ? new Missing() : new Found(versioned.value(), versioned.version());
  }

  private static OptionalLong versionOf(TreePMap<String, Versioned> state, String key) {
    var versioned = state.get(key);
    return versioned == null ? OptionalLong.empty() : OptionalLong.of(versioned.version());
  }

  @Override
  public SnapshotFormat<TreePMap<String, Versioned>> snapshotFormat(Serialization serialization) {
    return new KeyValueFormat();
  }

  /**
   * Writes the keys one at a time, without a copy of the whole state in memory.
   *
   * <pre>
   *   snapshot := number of keys (4 bytes) item*
   *   item     := version (8) size of key (4) key (UTF-8) size of value (4) value
   * </pre>
   */
  static final class KeyValueFormat implements SnapshotFormat<TreePMap<String, Versioned>> {
    @Override
    public void write(TreePMap<String, Versioned> state, OutputStream out) throws IOException {
      var data = new DataOutputStream(out);
      data.writeInt(state.size());
      for (var entry : state.entrySet()) {
        data.writeLong(entry.getValue().version());
        writeSized(data, entry.getKey().getBytes(StandardCharsets.UTF_8));
        writeSized(data, entry.getValue().value());
      }
      data.flush();
    }

    @Override
    public OptionalLong digest(TreePMap<String, Versioned> state, long maxSize) throws IOException {
      return digestOfBytes(state, maxSize);
    }

    @Override
    public TreePMap<String, Versioned> read(InputStream in) throws IOException {
      var data = new DataInputStream(in);
      var state = TreePMap.<String, Versioned>empty();
      for (var left = data.readInt(); left > 0; left--) {
        var version = data.readLong();
        var key = new String(readSized(data), StandardCharsets.UTF_8);
        state = state.plus(key, new Versioned(readSized(data), version));
      }
      return state;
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
            "The snapshot is damaged: a key or value should have "
                + size
                + " bytes, but only "
                + bytes.length
                + " bytes could be read.");
      }
      return bytes;
    }
  }
}
