package io.pekkoraft.internal.store.client;

import org.apache.pekko.util.ByteString;

/**
 * An event, a snapshot or a durable state in the serialized form in which the event store holds it.
 * Use {@code EntityReader.deserialize} to obtain the application's object.
 */
public interface StoredPayload {
  /** Returns the identifier of the Pekko serializer that produced {@link #bytes}. */
  int serializerId();

  /** Returns the serializer's manifest for the value, which is often a class name. */
  String manifest();

  /** Returns the bytes that the serializer produced. */
  ByteString bytes();
}
