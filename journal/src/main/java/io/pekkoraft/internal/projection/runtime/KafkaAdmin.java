package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.store.client.PayloadCodec;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Queries the broker of a Kafka consumer through Kafka's {@code Admin} client, on behalf of {@link
 * KafkaCheck}. This class uses reflection, because Kafka is not a dependency of this library.
 *
 * <p>The methods block, and throw an {@link IllegalStateException} if the broker rejects a request
 * or does not respond in time.
 */
final class KafkaAdmin {
  private static final String TIMEOUT_MILLIS = "15000";

  private final ClassLoader loader;
  private final Class<?> api;
  private final String group;
  private final Object admin;

  private interface Reflection<T> {
    T run() throws ReflectiveOperationException, ExecutionException, InterruptedException;
  }

  /**
   * Creates an admin client with the connection properties of a consumer.
   *
   * @param settings the {@code ConsumerSettings} of Pekko's Kafka connector
   */
  KafkaAdmin(Object settings) {
    this.loader = settings.getClass().getClassLoader();
    this.api = ask(() -> type("clients.admin.Admin"));
    var enriched = (scala.concurrent.Future<?>) ask(() -> get(settings, "enriched"));
    var complete = CompletionStages.await(PayloadCodec.toJava(enriched));
    var properties =
        new HashMap<Object, Object>((Map<?, ?>) ask(() -> get(complete, "getProperties")));
    properties.put("request.timeout.ms", TIMEOUT_MILLIS);
    properties.put("default.api.timeout.ms", TIMEOUT_MILLIS);
    properties.remove("client.id"); // The client id must be unique within a JVM.
    this.group = String.valueOf(properties.get("group.id"));
    this.admin = ask(() -> api.getMethod("create", Map.class).invoke(null, properties));
  }

  /**
   * Returns a property of the given {@code ConsumerSettings}, or null if it is not set. This method
   * does not contact a broker.
   */
  static @Nullable String property(Object settings, String name) {
    return (String)
        ask(() ->
            settings.getClass().getMethod("getProperty", String.class).invoke(settings, name));
  }

  boolean hasCommittedOffsets() {
    return ask(() -> {
      var result = api.getMethod("listConsumerGroupOffsets", String.class).invoke(admin, group);
      return !awaitMap(result, "partitionsToOffsetAndMetadata").isEmpty();
    });
  }

  /**
   * Returns a string that identifies each topic, by topic name. With Kafka 3.1 or later, the string
   * contains the topic id, so it changes if a topic is deleted and created again.
   */
  Map<String, String> topics() {
    var topics = new HashMap<String, String>();
    ask(() -> awaitMap(api.getMethod("listTopics").invoke(admin), "namesToListings"))
        .forEach((name, listing) -> topics.put(name.toString(), listing.toString()));
    return topics;
  }

  /** Returns the end offset of a partition, which is the offset that its next record will have. */
  long endOf(String topic, int partition) {
    return offsetOf(topic, partition, "latest");
  }

  /** Returns the oldest offset of a partition that retention has not deleted. */
  long startOf(String topic, int partition) {
    return offsetOf(topic, partition, "earliest");
  }

  private long offsetOf(String topic, int partition, String which) {
    return ask(() -> {
      var key =
          type("common.TopicPartition")
              .getConstructor(String.class, int.class)
              .newInstance(topic, partition);
      var spec = type("clients.admin.OffsetSpec").getMethod(which).invoke(null);
      var result = api.getMethod("listOffsets", Map.class).invoke(admin, Map.of(key, spec));
      return (Long) get(awaitMap(result, "all").get(key), "offset");
    });
  }

  void close() {
    ask(() -> api.getMethod("close", Duration.class).invoke(admin, Duration.ZERO));
  }

  private Class<?> type(String name) throws ClassNotFoundException {
    return loader.loadClass("org.apache.kafka." + name);
  }

  private static Object get(Object owner, String accessor) throws ReflectiveOperationException {
    return owner.getClass().getMethod(accessor).invoke(owner);
  }

  private static Map<?, ?> awaitMap(Object result, String accessor)
      throws ReflectiveOperationException, ExecutionException, InterruptedException {
    return (Map<?, ?>) ((Future<?>) get(result, accessor)).get();
  }

  private static <T> T ask(Reflection<T> call) {
    try {
      return call.run();
    } catch (InvocationTargetException | ExecutionException e) {
      throw failure(e.getCause());
    } catch (ReflectiveOperationException e) {
      throw failure(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure(e);
    }
  }

  private static IllegalStateException failure(Throwable cause) {
    return new IllegalStateException(
        "Failed to check whether the Kafka consumer would skip records: " + cause, cause);
  }
}
