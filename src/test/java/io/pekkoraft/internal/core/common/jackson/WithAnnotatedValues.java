package io.pekkoraft.internal.core.common.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.internal.core.common.jackson.AnnotatedValues.Sample;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.SerializerWithStringManifest;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Provides values of generated types. {@code -Dvalues.seed} and {@code -Dvalues.count} select
 * others.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class WithAnnotatedValues {
  List<Sample> samples;
  ActorSystem system;
  Serialization serialization;

  /** Accepts a value and returns the way to read it, or throws to refuse the value. */
  interface Write {
    Callable<Object> accept(Object value) throws Exception;
  }

  @BeforeAll
  void generate(@TempDir Path directory) throws Exception {
    samples =
        AnnotatedValues.generate(
            Long.getLong("values.seed", 1), Integer.getInteger("values.count", 200), directory);
    var loader = samples.getFirst().value().getClass().getClassLoader();
    system = ActorSystem.create("values", ConfigFactory.load("in-memory.conf"), loader);
    serialization = SerializationExtension.get(system);
  }

  @AfterAll
  void stop() {
    TestKit.shutdownActorSystem(system);
  }

  /** Checks that exactly the values that survive the serializer are accepted. */
  void check(Write write) throws Exception {
    var own = CborValueSerializer.of(serialization);
    var refused = new ArrayList<Sample>();
    for (var sample : samples) {
      var survives = survives(own, sample.value());
      Callable<Object> read;
      try {
        read = write.accept(sample.value());
      } catch (Exception refusal) {
        assertThat(survives).as("%s%n%s", refusal, sample.source()).isFalse();
        refused.add(sample);
        continue;
      }
      assertThat(read.call()).as(sample.source()).isEqualTo(sample.value());
    }
    assertThat(refused).hasSizeBetween(samples.size() / 10, samples.size() * 2 / 3);
  }

  static boolean survives(SerializerWithStringManifest serializer, Object value) {
    try {
      return value.equals(
          serializer.fromBinary(serializer.toBinary(value), serializer.manifest(value)));
    } catch (Exception notSerializable) {
      return false;
    }
  }
}
