package io.pekkoraft.internal.core.raft.serialization;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.SerializerWithStringManifest;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class SharedCodecTest {
  record Named(String name) {}

  /** Gives each value a manifest of its own. */
  public static final class NameSerializer extends SerializerWithStringManifest {
    @Override
    public int identifier() {
      return 74_201;
    }

    @Override
    public String manifest(Object value) {
      return ((Named) value).name();
    }

    @Override
    public byte[] toBinary(Object value) {
      return new byte[0];
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) {
      return new Named(manifest);
    }
  }

  @Test
  @DisplayName("a peer and its handler actor can read many classes of commands at the same time")
  void concurrentReads() throws Exception {
    var kit =
        ActorTestKit.create(
            ConfigFactory.parseString(
                """
                pekko.actor.serializers.named = "%s"
                pekko.actor.serialization-bindings { "%s" = named }
                """
                    .formatted(NameSerializer.class.getName(), Named.class.getName())));
    try (var threads = Executors.newFixedThreadPool(4)) {
      var codec = new PekkoCommandCodec(SerializationExtension.get(kit.system()));
      var values = IntStream.range(0, 20).mapToObj(i -> new Named("name " + i)).toList();
      var payloads = values.stream().map(codec::encode).toList();
      Runnable reader =
          () -> {
            for (var i = 0; i < 100_000; i++) {
              assertThat(codec.decode(payloads.get(i % 20))).isEqualTo(values.get(i % 20));
            }
          };

      var readers =
          IntStream.range(0, 4).mapToObj(_ -> CompletableFuture.runAsync(reader, threads)).toList();

      for (var running : readers) {
        await(running);
      }
    } finally {
      kit.shutdownTestKit();
    }
  }
}
