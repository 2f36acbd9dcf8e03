package io.pekkoraft.internal.events;

import io.pekkoraft.Bytes;

/** A value as Pekko Serialization has written it. */
public record Payload(int serializerId, String manifest, Bytes bytes) {}
