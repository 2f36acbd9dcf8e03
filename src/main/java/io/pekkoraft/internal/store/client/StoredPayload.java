package io.pekkoraft.internal.store.client;

import org.apache.pekko.util.ByteString;

/**
 * An event, a snapshot or a durable state in its serialized form. {@code EntityReader.deserialize}
 * returns the object.
 */
public interface StoredPayload {
  /** The identifier of the Pekko serializer that has written {@link #bytes}. */
  int serializerId();

  /** The manifest of that serializer, often a class name. */
  String manifest();

  /** The output of the serializer. */
  ByteString bytes();
}
