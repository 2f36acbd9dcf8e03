package io.pekkoraft;

/**
 * Marks commands, queries, events, published values, rows and states that Jackson serializes as
 * CBOR. This is the simplest way to serialize a record. To use another serializer for a type, bind
 * it in {@code pekko.actor.serialization-bindings} instead of implementing this interface.
 *
 * <p>Only the outermost class needs the marker. Its fields may hold records, sealed interfaces,
 * enums, {@code Optional}, collections, maps with simple keys, and PCollections, all without
 * annotations. Sets and maps keep their order. The settings of Pekko's {@code jackson-cbor} apply,
 * including its modules and migrations.
 */
public interface CborSerializable {}
