package io.pekkoraft.internal.store.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ChildJvm;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.store.BitFlips;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NativeMemoryTest {
  private static final long MIB = 1 << 20;

  @ParameterizedTest
  @CsvSource({
    "1024, 460, 110",
    "2048, 1536, 57",
    "2048, 1024, 256",
    "8192, 6144, 710",
    "8192, 4096, 1024"
  })
  @DisplayName("RocksDB gets a quarter of the heap's size, or what fits into the container")
  void fits(long limit, long heap, long expected) {
    var memory = new NativeMemory(limit * MIB, heap * MIB);
    var bytes = memory.bytesFor(heap * MIB / 4, true);

    assertThat(bytes / MIB).isEqualTo(expected);
    assertThat(memory.warning(bytes)).isEmpty();
  }

  @Test
  @DisplayName("if too little is left, each change that the warning names ends it")
  void tooLittle() {
    assertThat(new NativeMemory(1024 * MIB, 768 * MIB).warning(16 * MIB).orElseThrow())
        .endsWith("Raise the limit to 1159 MiB, or lower the heap with -Xmx633m.");
    assertThat(new NativeMemory(1159 * MIB, 768 * MIB).warning(16 * MIB)).isEmpty();
    assertThat(new NativeMemory(1024 * MIB, 633 * MIB).warning(16 * MIB)).isEmpty();
  }

  @Test
  @DisplayName("a configured budget stays, with a warning if it does not fit")
  void configured() {
    var memory = new NativeMemory(2048 * MIB, 1536 * MIB);

    assertThat(memory.bytesFor(384 * MIB, false)).isEqualTo(384 * MIB);
    assertThat(memory.warning(384 * MIB).orElseThrow()).contains("pekko-raft.memory-budget");
  }

  @Test
  @FullTier
  @DisplayName("a store in a JVM with a low limit opens with small buffers, and warns")
  void start(@TempDir Path directory) throws Exception {
    var process =
        ChildJvm.process(
                "-XX:MaxRAM=1g",
                "-Xmx768m",
                "-Dpekko-raft.data-dir=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
        .contains("limit of 1024 MiB is too low for a heap of 768 MiB");
    assertThat(Files.readString(BitFlips.files(directory, "OPTIONS.*").get(0)))
        .contains(" write_buffer_size=" + 4 * MIB);
  }

  public static void main(String[] arguments) {
    try {
      var store = NodeStore.get(ActorSystem.create(Behaviors.empty(), "app"));
      var replica = store.replica("g", PeerId.of("p1"));
      replica.attach().enqueue(Fence.INITIAL, Mutations.NONE); // It creates the database.
      replica.stored();
    } finally {
      Runtime.getRuntime().halt(0);
    }
  }
}
