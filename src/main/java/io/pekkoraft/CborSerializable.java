package io.pekkoraft;

/**
 * Marks commands, queries, events, results and states that Jackson serializes as CBOR. This is the
 * simplest way to serialize a record. To use another serializer for a type, bind it in {@code
 * pekko.actor.serialization-bindings} instead of implementing this interface.
 */
public interface CborSerializable {}
