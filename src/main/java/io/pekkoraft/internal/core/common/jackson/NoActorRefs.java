package io.pekkoraft.internal.core.common.jackson;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.std.StdScalarDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.StdScalarSerializer;
import com.typesafe.config.Config;
import org.jspecify.annotations.NullMarked;

/**
 * A Jackson module that rejects actor references on a node without remoting. Pekko would write a
 * reference without a host, and every other node would read it as a reference to dead letters.
 */
@NullMarked
public final class NoActorRefs extends SimpleModule {
  private static final String REASON =
      "An ActorRef needs Pekko's remoting, which this node does not have. Reply with the result of"
          + " the command or with a notification instead, or add include"
          + " classpath(\"pekko-raft-node\") to the configuration of all nodes.";

  public NoActorRefs() {
    super(NoActorRefs.class.getName());
    reject(org.apache.pekko.actor.ActorRef.class);
    reject(org.apache.pekko.actor.typed.ActorRef.class);
  }

  /** Returns true if the configuration is that of a node without remoting. */
  public static boolean appliesTo(Config config) {
    return !config.getString("pekko-raft.node.tcp.port").isEmpty()
        && config.getString("pekko.actor.provider").equals("local");
  }

  /** Rejects the references in a value whose serializer does not have this module. */
  public static void requireNoneIn(Object value) {
    if (ActorRefSearch.findsIn(value)) {
      throw new IllegalArgumentException(REASON);
    }
  }

  private <T> void reject(Class<T> type) {
    addSerializer(
        type,
        new StdScalarSerializer<T>(type) {
          @Override
          public void serialize(T value, JsonGenerator out, SerializerProvider provider)
              throws JsonMappingException {
            throw JsonMappingException.from(provider, REASON);
          }
        });
    addDeserializer(
        type,
        new StdScalarDeserializer<T>(type) {
          @Override
          public T deserialize(JsonParser in, DeserializationContext context)
              throws JsonMappingException {
            throw JsonMappingException.from(context, REASON);
          }
        });
  }
}
