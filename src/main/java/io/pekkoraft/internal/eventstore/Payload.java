package io.pekkoraft.internal.eventstore;

import io.pekkoraft.internal.common.util.Bytes;

/** A value as Pekko Serialization has written it. */
public record Payload(int serializerId, String manifest, Bytes bytes) {}
