package io.pekkoraft.internal.core.raft.serialization;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Command;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.JSerializer;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** What the members compare about a command that the application's own serializer writes. */
class CustomSerializerShapeTest {
  interface Step {}

  record Named(String name) implements Step {}

  record Run(Step step) implements Command<Long> {}

  public static class FirstRelease extends JSerializer {
    @Override
    public int identifier() {
      return 4711;
    }

    @Override
    public boolean includeManifest() {
      return false;
    }

    @Override
    public byte[] toBinary(Object command) {
      return ((Named) ((Run) command).step()).name().getBytes(UTF_8);
    }

    @Override
    public Object fromBinaryJava(byte[] bytes, Class<?> manifest) {
      return new Run(new Named(new String(bytes, UTF_8)));
    }
  }

  public static class SecondRelease extends FirstRelease {
    @Override
    public Object fromBinaryJava(byte[] bytes, Class<?> manifest) {
      return bytes.length == 0 ? new Run(new Step() {}) : super.fromBinaryJava(bytes, manifest);
    }
  }

  private static final Run RUN = new Run(new Named("a"));

  @Test
  @DisplayName("the shape depends on the serializer's code, although the class is the same")
  void codeOfSerializer() {
    Function<PekkoCommandCodec, Long> shape =
        codec -> codec.shapeOf(codec.encode(RUN), _ -> true).orElseThrow();

    assertThat(with(FirstRelease.class, shape))
        .isEqualTo(with(FirstRelease.class, shape))
        .isNotEqualTo(with(SecondRelease.class, shape));
  }

  @Test
  @DisplayName("the implementations of an open type in the command are found")
  void openType() {
    var found = with(FirstRelease.class, codec -> codec.undeclaredTypesIn(RUN));

    assertThat(found).containsExactly(Named.class);
  }

  private static <T> T with(Class<?> serializer, Function<PekkoCommandCodec, T> body) {
    var settings =
        """
        pekko.actor.serializers.run = "%s"
        pekko.actor.serialization-bindings { "%s" = run }
        """
            .formatted(serializer.getName(), Run.class.getName());
    var kit = ActorTestKit.create(ConfigFactory.parseString(settings));
    try {
      return body.apply(new PekkoCommandCodec(SerializationExtension.get(kit.system())));
    } finally {
      kit.shutdownTestKit();
    }
  }
}
