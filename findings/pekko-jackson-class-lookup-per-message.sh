#!/usr/bin/env bash
# Apache Pekko Serialization Jackson 1.7.0: the serializer looks up the class by its name for each message that it deserializes.
#
# Expected: the class of a manifest is looked up once and then cached, as Pekko's Serialization does for serializers with a class manifest.
# Seen: each deserialization calls DynamicAccess.getClassFor, which calls Class.forName. For a small record, a CPU profile showed about as much time in
# this lookup as in Jackson's own readValue.
#
# Output seen (Java 17):
#   class lookups for 1000 messages, jackson-cbor: 1000
#   class lookups for 1000 messages, a serializer with a class manifest: 1
# Exits with 1 when this output changes.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId>
  <artifactId>finding</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-serialization-jackson_2.13</artifactId>
      <version>1.7.0</version>
    </dependency>
  </dependencies>
</project>
POM

cat > Lookups.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.ActorSystemImpl;
import org.apache.pekko.actor.DynamicAccess;
import org.apache.pekko.actor.ReflectiveDynamicAccess;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.serialization.JSerializer;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializers;
import scala.Option;
import scala.reflect.ClassTag;
import scala.util.Try;

public class Lookups {
  private static final AtomicInteger LOOKUPS = new AtomicInteger();

  public record WithJackson(long value) {}

  public record WithClassManifest() {}

  public static class Plain extends JSerializer {
    public int identifier() { return 4711; }
    public boolean includeManifest() { return true; }
    public byte[] toBinary(Object message) { return new byte[0]; }
    public Object fromBinaryJava(byte[] bytes, Class<?> manifest) { return new WithClassManifest(); }
  }

  private static int lookups(Serialization serialization, Object message) {
    var serializer = serialization.findSerializerFor(message);
    var bytes = serializer.toBinary(message);
    var manifest = Serializers.manifestFor(serializer, message);
    LOOKUPS.set(0);
    for (var i = 0; i < 1000; i++) {
      serialization.deserialize(bytes, serializer.identifier(), manifest).get();
    }
    return LOOKUPS.get();
  }

  public static void main(String[] args) {
    var config =
        ConfigFactory.parseString(
            """
            pekko.loglevel = OFF
            pekko.actor.serializers.plain = "Lookups$Plain"
            pekko.actor.serialization-bindings { "Lookups$WithJackson" = jackson-cbor, "Lookups$WithClassManifest" = plain }
            """)
            .withFallback(ConfigFactory.load());
    // The subclass only counts the lookups of the two records.
    var system =
        new ActorSystemImpl(
            "lookups", config, Lookups.class.getClassLoader(), Option.empty(), Option.empty(), ActorSystemSetup.empty()) {
          @Override
          public DynamicAccess createDynamicAccess() {
            return new ReflectiveDynamicAccess(Lookups.class.getClassLoader()) {
              @Override
              public <T> Try<Class<? extends T>> getClassFor(String name, ClassTag<T> tag) {
                if (name.startsWith("Lookups$With")) {
                  LOOKUPS.incrementAndGet();
                }
                return super.getClassFor(name, tag);
              }
            };
          }
        };
    system.start();
    var serialization = SerializationExtension.get(system);
    var jackson = lookups(serialization, new WithJackson(1));
    var plain = lookups(serialization, new WithClassManifest());
    System.out.println("class lookups for 1000 messages, jackson-cbor: " + jackson);
    System.out.println("class lookups for 1000 messages, a serializer with a class manifest: " + plain);
    Runtime.getRuntime().halt(jackson == 1000 && plain == 1 ? 0 : 1);
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Lookups.java
timeout 120 java -cp "$(cat classpath):." Lookups
