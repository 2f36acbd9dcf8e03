package io.pekkoraft;

/**
 * Marks a type that Jackson serializes as CBOR. Use it for commands, queries, events, states, rows
 * of views (read models in the event store), and the values that a state machine publishes to its
 * subscribers. Implementing this interface is the simplest way to make a record serializable. To
 * use another serializer for a type, bind that serializer in {@code
 * pekko.actor.serialization-bindings} instead.
 *
 * <p>Only the outermost class needs to implement this interface. Its fields may hold records,
 * sealed interfaces, enums, {@code Optional}, collections, maps and PCollections, all without
 * annotations. The keys of a map may be strings, numbers, enums, UUIDs or times. A field that is
 * declared as {@code Set} or {@code Map} keeps its iteration order. The settings of Pekko's {@code
 * jackson-cbor} serializer apply, including its modules and migrations.
 *
 * <p>A command, query, event, state or row that would be read back as a different value is rejected
 * when it is written, and stored data in which a field appears to have been renamed is rejected
 * when it is read. Both errors name the field.
 */
public interface CborSerializable {}
