package io.pekkoraft.internal.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.serialization.PekkoCommandCodec;
import io.pekkoraft.internal.sharding.GroupCommand.GetVersion;
import io.pekkoraft.internal.sharding.GroupCommand.InitGroupCount;
import io.pekkoraft.internal.sharding.GroupCommand.LoadEntity;
import io.pekkoraft.internal.sharding.GroupCommand.Persist;
import io.pekkoraft.internal.sharding.GroupCommand.Replace;
import io.pekkoraft.internal.sharding.GroupCommand.WriteBatch;
import io.pekkoraft.internal.sharding.GroupResult.CurrentVersion;
import io.pekkoraft.internal.sharding.GroupResult.EntityLoaded;
import io.pekkoraft.internal.sharding.GroupResult.Mismatch;
import io.pekkoraft.internal.sharding.GroupResult.Persisted;
import io.pekkoraft.internal.sharding.GroupResult.StoredGroupCount;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import java.io.NotSerializableException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.SerializerWithStringManifest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GroupCommandSerializerTest {
  private static final EntityVersion VERSION = new EntityVersion(258, new WriterEpoch(-2));
  private static final Persist PERSIST =
      new Persist("Ä", VERSION, new WriterEpoch(7), List.of(new byte[] {1, 2}, new byte[0]));
  private static final Replace REPLACE =
      new Replace("€", VERSION, new WriterEpoch(7), new byte[] {1}, List.of(new byte[] {2}));

  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("in-memory.conf"));
  private final Serialization serialization = SerializationExtension.get(kit.system());

  @AfterAll
  void shutdown() {
    kit.shutdownTestKit();
  }

  private SerializerWithStringManifest serializer(Object object) throws NotSerializableException {
    return (SerializerWithStringManifest) serialization.serializerFor(object.getClass());
  }

  @Test
  @DisplayName("serialized commands and results can be read back")
  void roundTrip() throws Exception {
    var entityLoaded = new EntityLoaded(VERSION, new byte[] {5}, List.of(new byte[] {6}), "why");
    for (var object :
        new Object[] {
          PERSIST,
          new InitGroupCount(16),
          new GetVersion("a"),
          new LoadEntity(""),
          new Persisted(VERSION),
          new Mismatch(VERSION),
          new StoredGroupCount(3),
          new CurrentVersion(EntityVersion.NONE),
          entityLoaded,
          new GroupCommand.SetAside("a", VERSION, "why"),
          new GroupCommand.ListSetAside(),
          REPLACE,
          new WriteBatch(List.of(PERSIST, REPLACE)),
          new GroupResult.BatchResults(List.of(new Mismatch(VERSION), new Persisted(VERSION))),
          new GroupCommand.Delete("a", VERSION),
          new GroupResult.AllSetAside(new TreeMap<>(Map.of("a", "why")))
        }) {
      var serializer = serializer(object);
      assertThat(serializer).isInstanceOf(GroupCommandSerializer.class);
      var read = serializer.fromBinary(serializer.toBinary(object), serializer.manifest(object));
      assertThat(read).usingRecursiveComparison().isEqualTo(object);
    }
  }

  @Test
  @DisplayName("the serialized form of Persist does not change, because it is stored on disk")
  void persistFormatIsUnchanged() throws Exception {
    var bytes =
        HexFormat.of()
            .parseHex(
                "00000002c384" // entity id
                    + "0000000000000102fffffffffffffffe" // base version
                    + "0000000000000007" // writer epoch
                    + "00000002" // number of events
                    + "000000020102" // first event
                    + "00000000"); // second event, which is empty
    var serializer = serializer(PERSIST);
    assertThat(serializer.identifier()).isEqualTo(47003);
    assertThat(serializer.manifest(PERSIST)).isEqualTo("persist/1");
    assertThat(serializer.toBinary(PERSIST)).isEqualTo(bytes);
    assertThat(serializer.fromBinary(bytes, "persist/1"))
        .usingRecursiveComparison()
        .isEqualTo(PERSIST);
  }

  @Test
  @DisplayName(
      "a batch is stored as the number of its writes, followed by the kind and the bytes of each"
          + " write")
  void batchFormatIsUnchanged() throws Exception {
    var serializer = serializer(PERSIST);
    var batch = new WriteBatch(List.of(PERSIST, REPLACE));
    var hex = HexFormat.of();
    assertThat(serializer.manifest(batch)).isEqualTo("write-batch/1");
    assertThat(hex.formatHex(serializer.toBinary(batch)))
        .isEqualTo(
            "00000002"
                + ("00" + hex.formatHex(serializer.toBinary(PERSIST)))
                + ("01" + hex.formatHex(serializer.toBinary(REPLACE))));
  }

  @Test
  @DisplayName("a serialized batch is not larger than its estimated size")
  void estimatesBatchSize() {
    var codec = new PekkoCommandCodec(serialization);
    var empty = codec.encode(new WriteBatch(List.of())).size();
    assertThat(empty).isLessThanOrEqualTo(GroupCommandSerializer.MAX_BATCH_OVERHEAD);
    for (var write : List.of(PERSIST, REPLACE)) {
      long added = codec.encode(new WriteBatch(List.of(write))).size() - empty;
      assertThat(added).isLessThanOrEqualTo(GroupCommandSerializer.maxSizeInBatch(write));
    }
  }

  @Test
  @DisplayName("truncated data, trailing bytes and data of a newer version are rejected")
  void rejectsMalformedData() throws Exception {
    var serializer = serializer(PERSIST);
    var bytes = serializer.toBinary(PERSIST);
    for (var size = 0; size < bytes.length; size++) {
      var truncated = Arrays.copyOf(bytes, size);
      assertThatThrownBy(() -> serializer.fromBinary(truncated, "persist/1"), "%s bytes", size)
          .isInstanceOf(NotSerializableException.class);
    }
    var longer = Arrays.copyOf(bytes, bytes.length + 1);
    assertThatThrownBy(() -> serializer.fromBinary(longer, "persist/1"))
        .isInstanceOf(NotSerializableException.class);
    assertThatThrownBy(() -> serializer.fromBinary(bytes, "persist/2"))
        .isInstanceOf(NotSerializableException.class)
        .hasMessageContaining("newer version");
  }
}
