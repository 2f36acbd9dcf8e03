package io.pekkoraft.testkit;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.serialization.jackson.JacksonObjectMapperFactory;

/**
 * A factory that shares Jackson's object mappers between simulated nodes. Without sharing, each
 * start of a node would create a new mapper, which would spend a long time analyzing the command
 * classes again.
 */
final class SharedMappers extends JacksonObjectMapperFactory {
  private final Map<String, ObjectMapper> mappers = new ConcurrentHashMap<>();

  @Override
  public ObjectMapper newObjectMapper(String bindingName, JsonFactory factory) {
    return mappers.computeIfAbsent(bindingName, name -> super.newObjectMapper(name, factory));
  }
}
