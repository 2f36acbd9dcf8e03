/**
 * Takes requests to the event store from any node to the writer at their group's leader, and
 * repeats them across elections. It serves the plugins for Pekko Persistence and the administration
 * of entities. Placement supplies the {@link
 * io.pekkoraft.internal.eventstore.client.EventTransport}.
 */
package io.pekkoraft.internal.eventstore.client;
